//! When two values are the same to Kubernetes, although they are written differently.

use serde_json::Value;

/// Fields whose values, or whose fields' values, are amounts like `500m` or `1Gi`.
const AMOUNTS: [&str; 14] = [
    "limits",
    "requests",
    "hard",
    "capacity",
    "min",
    "max",
    "default",
    "defaultRequest",
    "sizeLimit",
    "divisor",
    "storage",
    "averageValue",
    "overhead",
    "podFixed",
];

/// Whether a field holds amounts.
pub(super) fn is_amount(field: &str) -> bool {
    AMOUNTS.contains(&field)
}

/// Removes fields without a value, at every depth: the server does not keep them.
pub(super) fn without_nulls(value: Value) -> Value {
    match value {
        Value::Object(object) => Value::Object(
            object
                .into_iter()
                .filter(|(_, value)| !value.is_null())
                .map(|(key, value)| (key, without_nulls(value)))
                .collect(),
        ),
        Value::Array(items) => Value::Array(items.into_iter().map(without_nulls).collect()),
        value => value,
    }
}

/// Whether a value says nothing: the server leaves such fields out.
pub(super) fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(yes) => !yes,
        Value::Number(number) => number.as_f64() == Some(0.0),
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.values().all(is_empty),
    }
}

/// Whether the server would keep `given` as `kept`.
pub(super) fn is_same(given: &Value, kept: &Value, amount: bool) -> bool {
    match (given, kept) {
        (Value::Number(given), Value::Number(kept)) => given == kept || given.as_f64() == kept.as_f64(),
        _ if given == kept => true,
        (Value::String(_) | Value::Number(_), Value::String(_)) if amount => {
            amount_of(given).is_some_and(|given| Some(given) == amount_of(kept))
        }
        _ => false,
    }
}

/// An amount in billionths. `None` for what is none, or too large to compare.
fn amount_of(value: &Value) -> Option<i128> {
    let text = match value {
        Value::String(text) => text.clone(),
        Value::Number(number) => number.to_string(),
        _ => return None,
    };
    let end = text.find(|c: char| !c.is_ascii_digit() && !"+-.".contains(c)).unwrap_or(text.len());
    let (number, unit) = text.split_at(end);
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits: i128 = format!("{whole}{fraction}").parse().ok()?;
    let scale: i128 = match unit {
        "n" => 1,
        "u" => 1_000,
        "m" => 1_000_000,
        "" => 10i128.pow(9),
        "k" => 10i128.pow(12),
        "M" => 10i128.pow(15),
        "G" => 10i128.pow(18),
        "T" => 10i128.pow(21),
        "P" => 10i128.pow(24),
        "E" => 10i128.pow(27),
        "Ki" => 10i128.pow(9) << 10,
        "Mi" => 10i128.pow(9) << 20,
        "Gi" => 10i128.pow(9) << 30,
        "Ti" => 10i128.pow(9) << 40,
        "Pi" => 10i128.pow(9) << 50,
        "Ei" => 10i128.pow(9) << 60,
        _ => return None,
    };
    let places = u32::try_from(fraction.len()).ok()?;
    Some(digits.checked_mul(scale)? / 10i128.checked_pow(places)?)
}
