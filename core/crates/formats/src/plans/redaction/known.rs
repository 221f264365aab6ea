//! Secrets that somebody knows, taken out of every text of a plan that has one in it, whatever the marks say.

use serde_json::{Map, Value};

use super::{MASK, MASK_CHANGED};
use crate::plans::format::Part;

/// A text without the known secrets in it; `None` if it has none.
pub type Scrub<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Words that we read: a secret may be such a word, and then the plan must stay what it is.
const WORDS: [&str; 4] = ["actions", "format_version", "mode", "type"];

/// Takes them out of texts, numbers and the keys of values.
pub(super) fn scrub(value: &mut Value, part: Part, clean: Scrub<'_>) {
    match value {
        Value::String(text) => {
            if let Some(cleaned) = clean(text) {
                *text = cleaned;
            }
        }
        Value::Number(number) => {
            if clean(&number.to_string()).is_some() {
                *value = MASK.into();
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| scrub(item, part, clean)),
        Value::Object(object) => {
            if part == Part::Change
                && let Some(mut after) = object.get_mut("after").map(Value::take)
            {
                mark_changes(object.get("before").unwrap_or(&Value::Null), &mut after, clean);
                object.insert("after".to_owned(), after);
            }
            for (name, inner) in object.iter_mut() {
                let is_word = WORDS.contains(&name.as_str())
                    && matches!(part.child(name), Part::Record | Part::Declaration)
                    && !inner.is_object();
                if !is_word {
                    scrub(inner, part.child(name), clean);
                }
            }
            if part.is_data() || part == Part::Shape {
                scrub_keys(object, clean);
            }
        }
        Value::Null | Value::Bool(_) => {}
    }
}

/// A value that changes only in a secret would otherwise look unchanged.
fn mark_changes(before: &Value, after: &mut Value, clean: Scrub<'_>) {
    let is_hidden_change = match (before, &mut *after) {
        (Value::Object(before), Value::Object(after)) => {
            let pairs = after.iter_mut().filter_map(|(name, after)| Some((before.get(name)?, after)));
            return pairs.for_each(|(before, after)| mark_changes(before, after, clean));
        }
        (Value::Array(before), Value::Array(after)) => {
            return before.iter().zip(after).for_each(|(before, after)| mark_changes(before, after, clean));
        }
        (Value::String(old), Value::String(new)) if old != new => {
            clean(old).is_some_and(|old| Some(old) == clean(new))
        }
        (Value::Number(old), Value::Number(new)) if old != new => {
            clean(&old.to_string()).and(clean(&new.to_string())).is_some()
        }
        _ => false,
    };
    if is_hidden_change {
        *after = MASK_CHANGED.into();
    }
}

fn scrub_keys(object: &mut Map<String, Value>, clean: Scrub<'_>) {
    let found = object.keys().filter_map(|name| Some((name.clone(), clean(name)?)));
    for (name, cleaned) in found.collect::<Vec<_>>() {
        if let Some(inner) = object.remove(&name) {
            object.insert(cleaned, inner);
        }
    }
}
