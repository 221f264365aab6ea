//! The attributes in which two values differ, and how much of their paths may be shown.

use std::collections::{BTreeSet, HashSet};

use serde_json::Value;

use super::list;
use super::model::{ATTRIBUTES_MAX, PATH_BYTES_MAX};
use crate::plans::Scrub;
use crate::plans::diff::paths::{Step, Trail};

/// A way into a value.
pub(in crate::plans) type Path<'a> = Vec<Step<'a>>;

/// One attribute that differs. The values are not redacted.
pub(in crate::plans) struct Difference<'a> {
    pub(in crate::plans) path: Path<'a>,
    pub(super) before: &'a Value,
    /// `None` if it is known only after the apply.
    pub(super) after: Option<&'a Value>,
}

/// What Terraform's `change` object changes, ordered by path. `null` equals an empty value.
pub(in crate::plans) fn differences(change: &Value) -> Vec<Difference<'_>> {
    differences_from(&change["before"], change)
}

/// [`differences`] with another value in place of the change's `before`.
pub(super) fn differences_from<'a>(before: &'a Value, change: &'a Value) -> Vec<Difference<'a>> {
    let mut found = Vec::new();
    compare(&mut Vec::new(), [before, &change["after"], &change["after_unknown"]], &mut found);
    found
}

fn compare<'a>(path: &mut Path<'a>, sides: [&'a Value; 3], found: &mut Vec<Difference<'a>>) {
    let [before, after, unknown] = sides;
    // Most of a resource is unchanged, and this check allocates nothing.
    if before == after && !has_mark(unknown) {
        return;
    }
    let steps: Vec<Step<'a>> = if is_unknown(sides) {
        found.push(Difference { path: path.clone(), before, after: None });
        return;
    } else if [before, after].iter().all(|side| side.is_object() || side.is_null()) {
        let keys = sides.into_iter().filter_map(Value::as_object).flat_map(|object| object.keys());
        keys.map(String::as_str).collect::<BTreeSet<_>>().into_iter().map(Step::Name).collect()
    } else if before.is_array() && after.is_array() && list(before).len() == list(after).len() {
        (0..list(before).len()).map(Step::At).collect()
    } else {
        if before != after && !(is_unset(before) && is_unset(after)) {
            found.push(Difference { path: path.clone(), before, after: Some(after) });
        }
        return;
    };
    for step in steps {
        path.push(step);
        compare(path, sides.map(|side| enter(side, step)), found);
        path.pop();
    }
}

/// Providers write an unset attribute as `null` after a create, and as an empty value after a refresh.
fn is_unset(value: &Value) -> bool {
    value.is_null()
        || value.as_str().is_some_and(str::is_empty)
        || value.as_array().is_some_and(Vec::is_empty)
}

/// Whether any part of `after_unknown` or of sensitivity marks is set.
pub(in crate::plans) fn has_mark(marks: &Value) -> bool {
    match marks {
        Value::Object(members) => members.values().any(has_mark),
        Value::Array(items) => items.iter().any(has_mark),
        _ => *marks == true,
    }
}

/// Whether a value is unknown, or is a list whose only new items are. An unknown item moves within a set.
fn is_unknown([before, after, unknown]: [&Value; 3]) -> bool {
    let mut items = list(after).iter().zip(list(unknown));
    *unknown == true
        || (list(unknown).contains(&Value::Bool(true))
            && items.all(|(item, unknown)| *unknown == true || list(before).contains(item)))
}

fn enter<'a>(value: &'a Value, step: Step<'_>) -> &'a Value {
    match step {
        Step::Name(name) => &value[name],
        Step::At(at) => &value[at],
    }
}

/// Reads a path of `replace_paths` or `relevant_attributes`, up to a step into a set.
pub(super) fn parse(path: &Value) -> Path<'_> {
    let index = |step: &Value| usize::try_from(step.as_u64()?).ok().map(Step::At);
    list(path).iter().map_while(|step| step.as_str().map(Step::Name).or_else(|| index(step))).collect()
}

/// A set of paths.
#[derive(Default)]
pub(super) struct Paths<'a> {
    whole: HashSet<Path<'a>>,
    prefixes: HashSet<Path<'a>>,
}

impl<'a> FromIterator<Path<'a>> for Paths<'a> {
    fn from_iter<I: IntoIterator<Item = Path<'a>>>(paths: I) -> Self {
        let mut all = Self::default();
        for path in paths {
            all.insert(path);
        }
        all
    }
}

impl<'a> Paths<'a> {
    pub(super) fn insert(&mut self, path: Path<'a>) {
        self.prefixes.extend((0..path.len()).map(|length| path[..length].to_vec()));
        self.whole.insert(path);
    }

    /// Whether one of the paths is this path, contains it or is inside it.
    pub(super) fn overlaps(&self, path: &[Step<'a>]) -> bool {
        self.prefixes.contains(path) || (0..=path.len()).any(|length| self.whole.contains(&path[..length]))
    }
}

/// The first paths as text, without repetitions.
pub(super) fn describe(paths: &[Path<'_>], changes: &[&Value], scrub: Scrub<'_>) -> Vec<String> {
    let mut seen = HashSet::new();
    let texts =
        path_texts(paths, changes, scrub).filter(|text| !text.is_empty() && seen.insert(text.clone()));
    texts.take(ATTRIBUTES_MAX).collect()
}

/// Each path as text. Map keys can be secret, so a path ends at whatever one of `changes` marks as sensitive, and may be
/// empty.
pub(in crate::plans) fn path_texts<'a>(
    paths: &'a [Path<'a>],
    changes: &[&'a Value],
    scrub: Scrub<'a>,
) -> impl Iterator<Item = String> + use<'a> {
    let (mut marks, mut hidden_keys) = (Vec::new(), HashSet::new());
    for change in changes.iter().filter(|_| !paths.is_empty()) {
        for (side, mark) in [("before", "before_sensitive"), ("after", "after_sensitive")] {
            marks.push(&change[mark]);
            collect_hidden_keys(&change[side], &change[mark], &mut hidden_keys);
        }
    }
    // Providers copy maps without their marks, such as `tags` to `tags_all`. Old plan formats have no marks at all.
    let is_unmarked = marks.iter().all(|mark| mark.is_null());
    let is_secret = move |key: &str, depth: usize| {
        scrub(key).is_some() || (depth > 0 && (is_unmarked || hidden_keys.contains(key)))
    };
    paths.iter().map(move |path| visible_part(path, marks.clone(), &is_secret))
}

fn visible_part(
    path: &[Step<'_>],
    mut marks: Vec<&Value>,
    is_secret: impl Fn(&str, usize) -> bool,
) -> String {
    let (mut trail, mut text) = (Trail::new(&[]), String::new());
    for (depth, step) in path.iter().copied().enumerate() {
        // A mark that does not fit its value hides all of it.
        let is_open = |mark: &&Value| match (mark, step) {
            (Value::Null | Value::Bool(false), _) | (Value::Object(_), Step::Name(_)) => true,
            (Value::Array(items), Step::At(at)) => items.is_empty() || at < items.len(),
            _ => false,
        };
        trail.push(step);
        let longer = trail.to_string();
        let is_secret_key = matches!(step, Step::Name(key) if is_secret(key, depth));
        if !marks.iter().all(is_open) || is_secret_key || longer.len() > PATH_BYTES_MAX {
            break;
        }
        text = longer;
        marks = marks.into_iter().map(|mark| enter(mark, step)).collect();
    }
    text
}

fn collect_hidden_keys<'a>(value: &'a Value, mark: &Value, keys: &mut HashSet<&'a str>) {
    if !(mark.is_object() || mark.is_array() || *mark == true) {
        return;
    }
    let is_hidden = *mark == true;
    for (key, inner) in value.as_object().into_iter().flatten() {
        if is_hidden {
            keys.insert(key.as_str());
        }
        collect_hidden_keys(inner, if is_hidden { mark } else { &mark[key] }, keys);
    }
    for (at, item) in list(value).iter().enumerate() {
        collect_hidden_keys(item, if is_hidden { mark } else { &mark[at] }, keys);
    }
}
