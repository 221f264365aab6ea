//! Marks, laid over the values that they belong to.

use std::mem;

use serde_json::Value;

use super::repeats::Hidden;
use super::{MASK, MASK_CHANGED};

/// What a mark says about its value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Verdict {
    /// Nothing in it is sensitive.
    Open,
    /// Some of it is: look inside.
    Inside,
    /// All of it is.
    Hidden,
}

fn judge(value: &Value, mark: Option<&Value>) -> Verdict {
    match (value, mark) {
        (_, None | Some(Value::Null | Value::Bool(false))) => Verdict::Open,
        (Value::Null, Some(Value::Object(_) | Value::Array(_))) => Verdict::Open,
        (_, Some(mark)) if !has_mark(mark) => Verdict::Open,
        (Value::Object(_), Some(Value::Object(_))) => Verdict::Inside,
        (Value::Array(values), Some(Value::Array(marks))) if values.len() == marks.len() => Verdict::Inside,
        // `true`, or a mark that does not fit.
        _ => Verdict::Hidden,
    }
}

/// Whether anything below is marked. Unmarked parts are left out or empty.
fn has_mark(mark: &Value) -> bool {
    match mark {
        Value::Bool(marked) => *marked,
        Value::Object(marks) => marks.values().any(has_mark),
        Value::Array(marks) => marks.iter().any(has_mark),
        Value::Null => false,
        Value::Number(_) | Value::String(_) => true,
    }
}

/// Hides what is marked in one value.
pub(super) fn redact(value: &mut Value, mark: &Value, hidden: &mut Hidden) {
    match (judge(value, Some(mark)), value, mark) {
        (Verdict::Open, ..) => {}
        (Verdict::Inside, Value::Object(values), Value::Object(marks)) => {
            for (name, mark) in marks {
                if let Some(value) = values.get_mut(name) {
                    redact(value, mark, hidden);
                }
            }
        }
        (Verdict::Inside, Value::Array(values), Value::Array(marks)) => {
            values.iter_mut().zip(marks).for_each(|(value, mark)| redact(value, mark, hidden));
        }
        (Verdict::Inside | Verdict::Hidden, value, _) => hidden.mask(value),
    }
}

/// Empties the parts of `after_unknown` that describe a masked value, because they repeat its keys.
pub(super) fn drop_masked_keys(unknown: &mut Value, after: &Value) {
    let is_masked = *after == MASK || *after == MASK_CHANGED;
    match unknown {
        Value::Object(members) if is_masked => members.clear(),
        Value::Array(items) if is_masked => items.clear(),
        Value::Object(members) => {
            let nested = members.iter_mut().filter(|(_, inner)| !inner.is_boolean());
            nested.for_each(|(name, inner)| drop_masked_keys(inner, &after[name]));
        }
        Value::Array(items) => {
            items.iter_mut().enumerate().for_each(|(at, item)| drop_masked_keys(item, &after[at]));
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// Hides what is marked before or after a change, and says where a hidden value changes.
pub(super) fn redact_pair(
    before: &mut Value,
    after: &mut Value,
    marks: [Option<&Value>; 2],
    hidden: &mut Hidden,
) {
    let verdicts = [judge(before, marks[0]), judge(after, marks[1])];
    if verdicts == [Verdict::Open; 2] {
        return;
    }
    if verdicts.contains(&Verdict::Hidden) {
        return hide_pair(before, after, marks, hidden);
    }
    match (before, after) {
        (Value::Object(before), Value::Object(after)) => {
            let marks = marks.map(|mark| mark.and_then(Value::as_object));
            for name in marks.into_iter().flatten().flat_map(|marks| marks.keys()) {
                let inner = marks.map(|marks| marks.and_then(|marks| marks.get(name)));
                redact_either(before.get_mut(name), after.get_mut(name), inner, hidden);
            }
        }
        (Value::Array(before), Value::Array(after)) => {
            for at in 0..before.len().max(after.len()) {
                let inner = marks.map(|marks| marks.and_then(|marks| marks.get(at)));
                redact_either(before.get_mut(at), after.get_mut(at), inner, hidden);
            }
        }
        (before, after) => {
            redact_either(Some(before), None, marks, hidden);
            redact_either(None, Some(after), marks, hidden);
        }
    }
}

/// The same for a value that may be missing on one side.
fn redact_either(
    before: Option<&mut Value>,
    after: Option<&mut Value>,
    marks: [Option<&Value>; 2],
    hidden: &mut Hidden,
) {
    match (before, after, marks) {
        (Some(before), Some(after), marks) => redact_pair(before, after, marks, hidden),
        (Some(value), None, [Some(mark), _]) | (None, Some(value), [_, Some(mark)]) => {
            redact(value, mark, hidden);
        }
        _ => {}
    }
}

/// At least one of the two is hidden as a whole.
fn hide_pair(before: &mut Value, after: &mut Value, marks: [Option<&Value>; 2], hidden: &mut Hidden) {
    let is_same = before == after;
    let is_hidden = [judge(before, marks[0]), judge(after, marks[1])].map(|it| it == Verdict::Hidden);
    if is_same || is_hidden == [true; 2] {
        if is_hidden != [true; 2] {
            // It loses or gains its mark: other parts of the plan show it with the mark of one side alone.
            hidden.mark_everywhere(before);
        }
        hidden.mask(before);
        hidden.mask(after);
        if !is_same {
            *after = MASK_CHANGED.into();
        }
        return;
    }
    let (secret, open, mark) =
        if is_hidden[0] { (before, after, marks[1]) } else { (after, before, marks[0]) };
    if let Some(mark) = mark {
        redact(open, mark, hidden);
    }
    // What was part of the secret stays secret.
    let mut parts = Hidden::default();
    parts.collect(mem::replace(secret, MASK.into()));
    parts.hide_parts(open);
    hidden.absorb(parts);
}
