//! What was hidden once, so that it is hidden wherever else the plan repeats it.

use std::collections::HashSet;
use std::mem;

use serde_json::Value;

use super::{MASK, MASK_CHANGED};
use crate::plans::format::Part;

/// Shorter texts are only hidden where they are marked: `root` or `443` are everywhere. In bytes.
pub(super) const REPEATED_BYTES_MIN: usize = 6;

/// Hidden texts and numbers. They hold secrets, so this has no `Debug`.
#[derive(Default)]
pub(super) struct Hidden {
    pub(super) texts: HashSet<String>,
    /// The keys of hidden objects.
    pub(super) keys: HashSet<String>,
    /// Those that are hidden everywhere, however short they are.
    everywhere: HashSet<String>,
}

impl Hidden {
    /// Puts the mask in a value's place and remembers the value.
    pub(super) fn mask(&mut self, value: &mut Value) {
        self.collect(mem::replace(value, MASK.into()));
    }

    /// Remembers every text, number and key in a value.
    pub(super) fn collect(&mut self, value: Value) {
        match value {
            Value::String(text) if text.is_empty() || text == MASK || text == MASK_CHANGED => {}
            Value::String(text) => {
                self.texts.insert(text);
            }
            Value::Number(number) => {
                self.texts.insert(number.to_string());
            }
            Value::Array(items) => items.into_iter().for_each(|item| self.collect(item)),
            Value::Object(object) => {
                for (key, inner) in object {
                    self.keys.insert(key);
                    self.collect(inner);
                }
            }
            Value::Null | Value::Bool(_) => {}
        }
    }

    /// Takes over what others remembered.
    pub(super) fn absorb(&mut self, other: Self) {
        self.texts.extend(other.texts);
        self.keys.extend(other.keys);
    }

    /// Has a value hidden wherever values stand, also if it is short.
    pub(super) fn mark_everywhere(&mut self, value: &Value) {
        let mut found = Self::default();
        found.collect(value.clone());
        self.everywhere.extend(found.texts);
    }

    /// Hides each remembered text and number in a value.
    pub(super) fn hide_parts(&self, value: &mut Value) {
        self.hide(value, 1);
    }

    /// Hides each remembered text in the values below a part of a plan. In literals, short texts are hidden too.
    pub(super) fn hide_repeats(&self, value: &mut Value, part: Part) {
        if self.texts.is_empty() {
            return;
        }
        match (part, value) {
            (Part::Literal, value) => self.hide(value, 1),
            (Part::Value, value) => self.hide(value, REPEATED_BYTES_MIN),
            (_, Value::Object(object)) => {
                object.iter_mut().for_each(|(name, inner)| self.hide_repeats(inner, part.child(name)));
            }
            (_, Value::Array(items)) => items.iter_mut().for_each(|item| self.hide_repeats(item, part)),
            (_, Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_)) => {}
        }
    }

    fn hide(&self, value: &mut Value, bytes_min: usize) {
        match value {
            Value::String(text) if self.has(text, bytes_min) => *value = MASK.into(),
            Value::Number(number) if self.has(&number.to_string(), bytes_min) => *value = MASK.into(),
            Value::Array(items) => items.iter_mut().for_each(|item| self.hide(item, bytes_min)),
            Value::Object(object) => object.values_mut().for_each(|inner| self.hide(inner, bytes_min)),
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
        }
    }

    fn has(&self, text: &str, bytes_min: usize) -> bool {
        text.len() >= bytes_min && self.texts.contains(text) || self.everywhere.contains(text)
    }
}
