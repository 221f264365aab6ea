//! The functions of Terraform's language that configurations build paths with. Any other gives an unknown value.

use super::values::{Members, ROOT, UNKNOWN, Value};

const REPLACEMENTS_MAX: usize = 64;

pub(crate) fn call(name: &str, arguments: &[Value]) -> Value {
    match (name, arguments) {
        ("try", _) => first_success(arguments),
        ("lookup", [map, key, default @ ..]) => first_success(&[&[map.index(key)], default].concat()),
        ("coalesce", _) => Value::either(
            arguments.iter().flat_map(Value::options).filter(|one| !matches!(one, Value::Null)).cloned(),
        ),
        _ => Value::combine(arguments, |arguments| apply(name, arguments).unwrap_or_else(Value::unknown)),
    }
}

/// A value that is not wholly known may be an error, so the next one is also possible.
fn first_success(arguments: &[Value]) -> Value {
    let mut options = Vec::new();
    for argument in arguments {
        options.extend(argument.options().iter().filter(|one| !matches!(one, Value::Error)).cloned());
        let may_fail = |one: &Value| matches!(one, Value::Error | Value::Text(_)) && one.known().is_none();
        if !argument.options().iter().any(may_fail) {
            break;
        }
    }
    Value::either(options)
}

fn apply(name: &str, arguments: &[&Value]) -> Option<Value> {
    Some(match (name, arguments) {
        ("tostring" | "tolist" | "toset" | "tomap" | "distinct" | "pathexpand", [value]) => (*value).clone(),
        ("dirname", [path]) => Value::text(match path.as_text().rsplit_once('/') {
            Some((directory, name)) if name.contains(UNKNOWN) => format!("{directory}{UNKNOWN}"),
            Some(("", _)) => "/".to_owned(),
            Some((directory, _)) => directory.to_owned(),
            None => path.known().map(|_| ".".to_owned())?,
        }),
        ("basename", [path]) => {
            let name = path.as_text().trim_end_matches('/').rsplit('/').next()?;
            Value::text(Some(name).filter(|name| !name.contains([UNKNOWN, '\u{1}']))?)
        }
        ("format", [format, values @ ..]) => {
            let (mut pieces, mut values) = (format.known()?.split('%'), values.iter());
            let mut text = pieces.next()?.to_owned();
            for piece in pieces {
                let Some(rest) = piece.strip_prefix(['s', 'v', 'd']) else {
                    text.push(UNKNOWN);
                    break;
                };
                text.extend([values.next()?.as_text(), rest]);
            }
            Value::text(text)
        }
        ("join", [separator, Value::List(items)]) => Value::combine(items, |items| {
            Value::text(Vec::from_iter(items.iter().map(|item| item.as_text())).join(separator.as_text()))
        }),
        ("split", [separator, text]) => {
            let text = text.known().filter(|text| !text.contains(ROOT))?;
            let separator = separator.known().filter(|separator| !separator.is_empty())?;
            Value::list(text.split(separator).map(Value::text).collect())
        }
        ("replace", [text, old, new]) => {
            // Slashes around it make a regular expression.
            let old =
                old.known().filter(|old| !(old.len() > 1 && old.starts_with('/') && old.ends_with('/')))?;
            let text = text.known().filter(|text| text.matches(old).count() <= REPLACEMENTS_MAX)?;
            Value::text(text.replace(old, new.as_text()))
        }
        ("trimprefix", [text, prefix]) => {
            Value::text(text.known()?.strip_prefix(prefix.known()?).or(text.known())?)
        }
        ("trimsuffix", [text, suffix]) => {
            Value::text(text.known()?.strip_suffix(suffix.known()?).or(text.known())?)
        }
        ("trimspace", [text]) => Value::text(text.as_text().trim()),
        ("lower", [text]) => Value::text(text.as_text().to_lowercase()),
        ("upper", [text]) => Value::text(text.as_text().to_uppercase()),
        ("element", [Value::List(items), at]) => {
            items.get(at.known()?.parse::<usize>().ok()?.checked_rem(items.len())?)?.clone()
        }
        ("concat", lists) => {
            let mut all = Vec::new();
            for list in lists {
                let Value::List(items) = list else { return None };
                all.extend(items.iter().cloned());
            }
            Value::list(all)
        }
        ("contains", [Value::List(items), item]) => {
            let items: Vec<&str> = items.iter().map(Value::known).collect::<Option<_>>()?;
            Value::Bool(items.contains(&item.known()?))
        }
        ("merge", maps) => merge(maps),
        _ => return None,
    })
}

fn merge(maps: &[&Value]) -> Value {
    let (mut merged, mut is_open) = (Members::new(), false);
    for map in maps {
        if !matches!(map, Value::Map { is_open: false, .. } | Value::Null) {
            // An unknown member may replace any earlier one.
            merged.values_mut().for_each(|value| *value = Value::either([value.clone(), Value::unknown()]));
            is_open = true;
        }
        merged.extend(map.members().map(|(name, value)| (name.clone(), value.clone())));
    }
    Value::map(merged, is_open)
}
