//! What a change does to the attributes of one resource. Unchanged ones are left out.
//!
//! A long value loses its unchanged parts first. A difference that is still too large is marked as cut or counted.

mod display;
mod excerpts;
mod lines;
mod named_items;
pub(super) mod paths;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use excerpts::excerpts;
use lines::diff_lines;
use paths::{Step, Trail, numeric_order};
use serde_json::Value;

use super::changes::AttributeChange;
use super::redaction::{MASK, MASK_CHANGED};

/// Longest changed text that is stored with its unchanged parts.
const WHOLE_CHARS_MAX: usize = 1_000;

/// Longest stored value or line. An old and a new one fit into [`CHANGE_BYTES_MAX`].
const VALUE_BYTES_MAX: usize = 20_000;

/// Larger attributes only get the room that the others leave.
const SMALL_BYTES_MAX: usize = 2_500;

/// Precedes the full length of a text that was cut. Stored views and the console depend on it.
const CUT_MARK: &str = "… (cut: ";

/// Attributes of one change that are looked at before the most telling ones are chosen.
const FOUND_MAX: usize = 5_000;

/// Room for the attributes of one change, in bytes of JSON, roughly.
const CHANGE_BYTES_MAX: usize = 48 << 10;

/// The differences between two objects.
#[derive(Default)]
pub(super) struct Differences<'a> {
    /// Those that force a replacement first, then by path.
    pub(super) attributes: Vec<AttributeChange>,
    /// How many more there are.
    pub(super) left_out: u32,
    /// Which attributes of the resource itself differ, all of them.
    pub(super) changed: BTreeSet<&'a str>,
}

/// Compares what was with what will be. `change` is Terraform's object of that name, redacted.
pub(super) fn differences(change: &Value) -> Differences<'_> {
    let replace_paths = change.get("replace_paths").and_then(Value::as_array);
    let mut walk = Walk {
        trail: Trail::new(replace_paths.map(Vec::as_slice).unwrap_or_default()),
        found: Vec::new(),
        left_out: 0,
        changed: BTreeSet::new(),
        pairs_by_name: ["before", "after"]
            .into_iter()
            .any(|side| named_items::is_kubernetes_object(&change[side])),
        is_document: false,
    };
    walk.compare(change.get("before"), change.get("after"), change.get("after_unknown"));
    walk.finish()
}

/// The differences between two values of one field, and how many more there are. Paths are relative to the field.
pub(crate) fn value_differences(before: &Value, after: &Value) -> (Vec<AttributeChange>, u32) {
    let change = serde_json::json!({ "before": { "v": before }, "after": { "v": after } });
    let Differences { mut attributes, left_out, .. } = differences(&change);
    for attribute in &mut attributes {
        attribute.path.remove(0);
    }
    (attributes, left_out)
}

/// The first part of a long text, with a mark that it was cut and how long it was.
pub(super) fn cut(text: &str, chars_max: usize) -> String {
    match text.char_indices().nth(chars_max) {
        Some((at, _)) => format!("{}{CUT_MARK}{} characters)", &text[..at], text.chars().count()),
        None => text.to_owned(),
    }
}

fn cut_value(text: &str) -> String {
    cut(text, text[..text.floor_char_boundary(VALUE_BYTES_MAX)].chars().count())
}

/// A value as it is shown. Only scalars and small leftovers come here, and long texts are cut.
fn shown(value: &Value) -> Value {
    match value {
        Value::String(text) => Value::String(cut_value(text)),
        Value::Array(_) | Value::Object(_) => {
            let text = value.to_string();
            if text.len() > VALUE_BYTES_MAX { Value::String(cut_value(&text)) } else { value.clone() }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => value.clone(),
    }
}

struct Walk<'a> {
    trail: Trail<'a>,
    found: Vec<AttributeChange>,
    left_out: u32,
    changed: BTreeSet<&'a str>,
    pairs_by_name: bool,
    /// Inside a JSON document, an empty value is not the same as an absent one.
    is_document: bool,
}

impl<'a> Walk<'a> {
    fn compare(&mut self, before: Option<&'a Value>, after: Option<&'a Value>, unknown: Option<&'a Value>) {
        let set = |value: &&Value| !value.is_null();
        let (before, after) = (before.filter(set), after.filter(set));
        match (before, after, unknown) {
            (_, _, Some(Value::Bool(true))) => self.emit(before, None, true),
            (None, None, None | Some(Value::Bool(false) | Value::Null)) => {}
            (None | Some(Value::Object(_)), None | Some(Value::Object(_)), _) if !is_list(unknown) => {
                self.compare_objects([before, after, unknown]);
            }
            (None | Some(Value::Array(_)), None | Some(Value::Array(_)), _) => {
                self.compare_lists([before, after, unknown]);
            }
            (Some(before), Some(after), _) if before == after => {}
            (Some(Value::String(old)), Some(Value::String(new)), _) => self.compare_texts(old, new),
            (before, after, _) => self.emit(before, after, false),
        }
    }

    /// With `shows_empty`, a member that is added or removed is a difference even if nothing is set in it.
    fn compare_member(&mut self, [before, after, unknown]: [Option<&'a Value>; 3], shows_empty: bool) {
        let counts = (self.found.len(), self.left_out);
        self.compare(before, after, unknown);
        let differs = || if self.is_document { before != after } else { before.is_some() != after.is_some() };
        if shows_empty && counts == (self.found.len(), self.left_out) && differs() {
            // A stored `null` would be read back as an absent value.
            let [before, after] = [before, after].map(|side| side.filter(|value| !value.is_null()));
            self.emit(before, after, false);
        }
    }

    fn compare_objects(&mut self, sides: [Option<&'a Value>; 3]) {
        let sides = sides.map(|side| side.and_then(Value::as_object));
        for (at, side) in sides.into_iter().enumerate() {
            for name in side.into_iter().flat_map(|side| side.keys()) {
                if sides[..at].iter().flatten().any(|earlier| earlier.contains_key(name)) {
                    continue;
                }
                let [before, after, unknown] = sides.map(|side| side.and_then(|side| side.get(name)));
                self.trail.push(Step::Name(name));
                self.compare_member([before, after, unknown], self.is_document);
                self.trail.pop();
            }
        }
    }

    /// Items that both lists end with are the same items, so that one more at the front is one difference.
    fn compare_lists(&mut self, sides: [Option<&'a Value>; 3]) {
        let [before, after, unknown] =
            sides.map(|side| side.and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default());
        if self.pairs_by_name
            && unknown.is_empty()
            && let Some(pairs) = named_items::pair(before, after)
        {
            for (at, (name, before, after)) in pairs.into_iter().enumerate() {
                self.trail.push_named(at, name);
                let first = self.found.len();
                self.compare(before, after, None);
                // The paths of an added or removed item's other fields already have its name.
                if self.found.len() > first + 1 {
                    let name_path = format!("{}.name", self.trail);
                    let fields = self.found.split_off(first);
                    self.found.extend(fields.into_iter().filter(|field| field.path != name_path));
                }
                self.trail.pop();
            }
            return;
        }
        // An empty block can be all that changes, such as a firewall's `allow {}`.
        let shows_empty = self.is_document || sides[..2].iter().all(Option::is_some);
        let mut same = 0;
        if before.len() != after.len() && !unknown.iter().any(is_unknown) {
            let pairs = before.iter().rev().zip(after.iter().rev());
            same = pairs.take_while(|(before, after)| before == after).count();
        }
        let (before, after) = (&before[..before.len() - same], &after[..after.len() - same]);
        for at in 0..before.len().max(after.len()).max(unknown.len()) {
            self.trail.push(Step::At(at));
            self.compare_member([before, after, unknown].map(|side| side.get(at)), shows_empty);
            self.trail.pop();
        }
    }

    /// JSON inside a text is compared as JSON, and long texts line by line.
    fn compare_texts(&mut self, before: &str, after: &str) {
        if let (Some(before), Some(after)) = (exact_json_in(before), exact_json_in(after)) {
            let mut inner = Walk {
                trail: self.trail.below(),
                found: Vec::new(),
                left_out: 0,
                changed: BTreeSet::new(),
                pairs_by_name: false,
                is_document: true,
            };
            inner.compare(Some(&before), Some(&after), None);
            let Differences { attributes, left_out, .. } = inner.finish();
            if !attributes.is_empty() {
                self.remember_name();
                self.found.extend(attributes);
                self.left_out += left_out;
                return;
            }
        }
        if before.contains('\n') || after.contains('\n') {
            let lines = diff_lines(before, after);
            self.add(AttributeChange { lines, ..AttributeChange::default() });
        } else {
            let [shown_before, shown_after] =
                excerpts(before, after, WHOLE_CHARS_MAX).map(|text| cut_value(&text));
            self.add(AttributeChange {
                before: Some(shown_before.into()),
                after: Some(shown_after.into()),
                sensitive: [before, after].iter().any(|text| is_mask(text)),
                ..AttributeChange::default()
            });
        }
    }

    fn emit(&mut self, before: Option<&Value>, after: Option<&Value>, known_after_apply: bool) {
        let is_hidden = |value: Option<&Value>| value.and_then(Value::as_str).is_some_and(is_mask);
        self.add(AttributeChange {
            before: before.map(shown),
            after: after.map(shown),
            known_after_apply,
            sensitive: is_hidden(before) || is_hidden(after),
            ..AttributeChange::default()
        });
    }

    fn add(&mut self, change: AttributeChange) {
        self.remember_name();
        if self.found.len() < FOUND_MAX {
            let forces_replacement = self.trail.forces_replacement();
            self.found.push(AttributeChange { path: self.trail.to_string(), forces_replacement, ..change });
        } else {
            self.left_out += 1;
        }
    }

    fn remember_name(&mut self) {
        self.changed.extend(self.trail.first_name());
    }

    fn finish(self) -> Differences<'a> {
        let Self { mut found, mut left_out, changed, .. } = self;
        let order = |change: &AttributeChange| (!change.forces_replacement, numeric_order(&change.path));
        found.sort_by_cached_key(order);
        found.sort_by_cached_key(|change| (!change.forces_replacement, change.bytes() > SMALL_BYTES_MAX));
        let mut room = CHANGE_BYTES_MAX;
        found.retain(|change| {
            let rest = room.checked_sub(change.bytes());
            room = rest.unwrap_or(room);
            left_out += u32::from(rest.is_none());
            rest.is_some()
        });
        found.sort_by_cached_key(order);
        Differences { attributes: found, left_out, changed }
    }
}

fn is_list(value: Option<&Value>) -> bool {
    value.is_some_and(Value::is_array)
}

fn is_mask(text: &str) -> bool {
    text == MASK || text == MASK_CHANGED
}

/// Whether anything in a value is only known once it is applied.
fn is_unknown(unknown: &Value) -> bool {
    match unknown {
        Value::Bool(unknown) => *unknown,
        Value::Array(items) => items.iter().any(is_unknown),
        Value::Object(object) => object.values().any(is_unknown),
        Value::Null | Value::Number(_) | Value::String(_) => false,
    }
}

/// An object or a list that a text is the JSON of.
pub(super) fn json_in(text: &str) -> Option<Value> {
    text.trim_start().starts_with(['{', '[']).then(|| serde_json::from_str(text).ok()).flatten()
}

/// [`json_in`], unless parsing drops a repeated key or rounds a number. Such a document is compared as text.
fn exact_json_in(text: &str) -> Option<Value> {
    let parsed = json_in(text)?;
    let marks = |json: &str| {
        let numbers =
            json.split(|c: char| !c.is_ascii_digit()).filter(|digits| digits.len() > f64::DIGITS as usize);
        let mut numbers = Vec::from_iter(numbers.map(str::to_owned));
        numbers.sort();
        (json.matches(':').count(), numbers)
    };
    (marks(text) == marks(&parsed.to_string())).then_some(parsed)
}
