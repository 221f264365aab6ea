//! Compares the inputs of an instance. The API reports them with their defaults, and updates them with a merge patch.

use serde_json::Value;

use super::entry::pairs;

/// The file's inputs, with `null` for each input that a user has set and the file omits. `None` if nothing changes.
pub(super) fn patch(wanted: &Value, given: &Value, effective: &Value) -> Option<Value> {
    let mut patch = wanted.clone();
    unset_omitted(&mut patch, given);
    (!is_contained(&patch, effective)).then_some(patch)
}

fn unset_omitted(patch: &mut Value, given: &Value) {
    let Value::Object(fields) = patch else { return };
    for (name, value) in pairs(given) {
        unset_omitted(fields.entry(name.clone()).or_insert(Value::Null), value);
    }
}

fn is_contained(part: &Value, whole: &Value) -> bool {
    if part.is_object() && whole.is_object() {
        return pairs(part).all(|(name, value)| is_contained(value, &whole[name]));
    }
    part == whole
}
