//! Service inputs from command-line arguments.

use anyhow::Context as _;
use serde_json::{Map, Value};

use crate::app::App;
use crate::commands::catalog::service::entries;

/// The inputs that `NAME=VALUE` pairs set. Each name in `unset` is null, which removes it in a merge patch.
pub(super) async fn parse(
    app: &App,
    service: &str,
    pairs: &[String],
    unset: &[String],
) -> anyhow::Result<Map<String, Value>> {
    let services = if pairs.is_empty() { Vec::new() } else { entries(app).await? };
    let service = services.into_iter().find(|entry| entry["name"] == service).unwrap_or_default();
    let mut inputs = Map::new();
    for pair in pairs {
        let (name, value) =
            pair.split_once('=').with_context(|| format!("invalid --input {pair:?}: expected NAME=VALUE"))?;
        let schema = name
            .split('.')
            .fold(&service["definition"]["inputs"], |schema, name| &schema["properties"][name]);
        place(&mut inputs, name, typed(schema, value));
    }
    for name in unset {
        place(&mut inputs, name, Value::Null);
    }
    Ok(inputs)
}

/// The inputs as `NAME=VALUE` pairs, with dotted names for nested objects.
pub(crate) fn pairs(inputs: &Map<String, Value>) -> Vec<String> {
    let pairs_of = |(name, value): (&String, &Value)| match value {
        Value::Object(inner) => pairs(inner).into_iter().map(|pair| format!("{name}.{pair}")).collect(),
        Value::String(text) => vec![format!("{name}={text}")],
        _ => vec![format!("{name}={value}")],
    };
    inputs.iter().flat_map(pairs_of).collect()
}

/// Parses the text as JSON, unless the schema expects a string there.
fn typed(schema: &Value, text: &str) -> Value {
    let Ok(value) = serde_json::from_str::<Value>(text) else { return text.into() };
    let has = |keyword: &str, word: &str| {
        schema[keyword] == word
            || schema[keyword].as_array().is_some_and(|words| words.iter().any(|it| it == word))
    };
    let is_accepted = match &value {
        Value::Null | Value::String(_) => true,
        Value::Bool(_) => has("type", "boolean"),
        Value::Number(number) => has("type", "number") || (has("type", "integer") && !number.is_f64()),
        Value::Array(_) => has("type", "array"),
        Value::Object(_) => has("type", "object"),
    };
    let is_text = has("enum", text) || has("const", text) || (has("type", "string") && !is_accepted);
    if is_text { text.into() } else { value }
}

/// `storage.size` is the field `size` of the object `storage`.
fn place(inputs: &mut Map<String, Value>, name: &str, value: Value) {
    match name.split_once('.') {
        Some((first, rest)) => {
            let inner = inputs.entry(first).or_insert_with(|| Value::Object(Map::new()));
            if let Value::Object(inner) = inner {
                place(inner, rest, value);
            }
        }
        None => {
            inputs.insert(name.to_owned(), value);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn names_with_dots_are_fields_of_objects() {
        let mut inputs = Map::new();
        place(&mut inputs, "replicas", json!(3));
        place(&mut inputs, "storage.size", json!("10Gi"));
        place(&mut inputs, "storage.fast", json!(true));
        assert_eq!(
            Value::Object(inputs),
            json!({ "replicas": 3, "storage": { "size": "10Gi", "fast": true } })
        );
    }
}
