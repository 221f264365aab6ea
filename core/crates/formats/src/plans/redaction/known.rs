//! Secrets that somebody knows, taken out of every text of a plan that has one in it, whatever the marks say.

use serde_json::{Map, Value};

use super::MASK;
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

fn scrub_keys(object: &mut Map<String, Value>, clean: Scrub<'_>) {
    let found = object.keys().filter_map(|name| Some((name.clone(), clean(name)?)));
    for (name, cleaned) in found.collect::<Vec<_>>() {
        if let Some(inner) = object.remove(&name) {
            object.insert(cleaned, inner);
        }
    }
}
