//! What a person may ask for beside a size, and how that becomes values of the chart.

use jsonschema::{Draft, Validator};
use serde_json::{Map, Value};

use crate::formats::text::is_misspelling;

/// Most levels of objects in a schema.
const DEPTH_MAX: usize = 8;
/// The largest schema, in bytes of JSON.
const SCHEMA_BYTES_MAX: usize = 32 << 10;
/// Keywords that decide which values an instance gets.
const KEYWORDS: &str = "type default enum const required properties items format pattern minLength maxLength minimum maximum \
    exclusiveMinimum exclusiveMaximum multipleOf minItems maxItems uniqueItems";

/// What a person asked for, as the service's schema allows it.
#[derive(Clone, Debug, PartialEq)]
pub struct Inputs(Map<String, Value>);

impl Inputs {
    /// What was checked when it was stored.
    pub(crate) fn from_stored(value: Value) -> Self {
        match value {
            Value::Object(inputs) => Self(inputs),
            _ => Self(Map::new()),
        }
    }

    /// The inputs.
    pub(crate) fn as_map(&self) -> &Map<String, Value> {
        &self.0
    }
}

/// One value that a service's input schema offers.
#[derive(Debug)]
pub struct InputField<'a> {
    /// The dotted path, such as `storage.size`.
    pub path: String,
    /// The value's JSON Schema.
    pub schema: &'a Value,
    /// Whether every order must set it.
    pub is_required: bool,
}

/// The values that an input schema offers, including those of nested objects, sorted by path.
pub fn input_fields(schema: &Value) -> Vec<InputField<'_>> {
    let mut fields = Vec::new();
    for (name, child) in schema["properties"].as_object().into_iter().flatten() {
        let is_required =
            schema["required"].as_array().is_some_and(|names| names.iter().any(|it| it == name));
        if child["type"] == "object" {
            fields.extend(input_fields(child).into_iter().map(|field| InputField {
                path: format!("{name}.{}", field.path),
                schema: field.schema,
                is_required: is_required && field.is_required,
            }));
        } else {
            fields.push(InputField { path: name.clone(), schema: child, is_required });
        }
    }
    fields.sort_by(|a, b| a.path.cmp(&b.path));
    fields
}

/// Applies a JSON merge patch to the inputs that a user has set.
#[cfg(feature = "store")]
pub(crate) fn apply_patch(schema: &Value, inputs: &mut Map<String, Value>, patch: &Map<String, Value>) {
    for (name, value) in patch {
        let (child, current) = (&schema["properties"][name], inputs.remove(name));
        let patched = match value {
            // The removal of a misspelled input stays, so that the check reports it.
            Value::Null if current.is_some() || !child.is_null() || schema["type"] != "object" => continue,
            Value::Object(patch) => {
                let mut inner = current.as_ref().and_then(Value::as_object).cloned().unwrap_or_default();
                apply_patch(child, &mut inner, patch);
                if current.is_none() && inner.is_empty() && !patch.is_empty() {
                    continue;
                }
                Value::Object(inner)
            }
            _ => value.clone(),
        };
        inputs.insert(name.clone(), patched);
    }
}

/// Lays values over others: objects field by field, everything else as a whole.
pub(crate) fn merge(under: &mut Map<String, Value>, over: &Map<String, Value>) {
    for (name, value) in over {
        match (under.get_mut(name), value) {
            (Some(Value::Object(below)), Value::Object(above)) => merge(below, above),
            _ => {
                under.insert(name.clone(), value.clone());
            }
        }
    }
}

/// The schema of a service's inputs, or why it is none.
pub(super) fn validator(schema: &Value) -> Result<Validator, String> {
    if schema.to_string().len() > SCHEMA_BYTES_MAX {
        return Err("the schema is larger than 32 KiB".into());
    }
    check_closed(schema, "", DEPTH_MAX)?;
    compile(schema)
}

/// A default that its own schema rejects would fail every order.
pub(super) fn check_defaults(schema: &Value) -> Result<(), String> {
    for InputField { path, schema, .. } in input_fields(schema) {
        if !schema["default"].is_null() {
            let checked = compile(schema)?.validate(&schema["default"]);
            checked.map_err(|error| format!("has an invalid default for {path}: {error}"))?;
        }
    }
    Ok(())
}

/// JSON Schema ignores unknown keywords, so a misspelled one would silently drop a default or a limit.
pub(super) fn check_spelling(schema: &Value) -> Result<(), String> {
    for word in schema.as_object().into_iter().flat_map(Map::keys) {
        if let Some(known) = KEYWORDS.split(' ').find(|known| is_misspelling(word, known)) {
            return Err(format!("has the unknown keyword `{word}`; did you mean `{known}`?"));
        }
    }
    let properties = schema["properties"].as_object().into_iter().flat_map(Map::values);
    properties.chain(schema.get("items")).try_for_each(check_spelling)
}

fn compile(schema: &Value) -> Result<Validator, String> {
    jsonschema::options()
        .with_draft(Draft::Draft202012)
        .should_validate_formats(true)
        .build(schema)
        .map_err(|error| format!("is not a valid JSON Schema: {error}"))
}

/// What is not named must not get through: it would become a value of the chart that nobody meant to offer.
fn check_closed(schema: &Value, place: &str, depth: usize) -> Result<(), String> {
    let shown = if place.is_empty() { "the schema" } else { place };
    let Value::Object(schema) = schema else { return Err(format!("{shown} must be an object")) };
    if let Some(word) = ["$ref", "$dynamicRef", "allOf", "anyOf", "oneOf", "not", "if", "patternProperties"]
        .into_iter()
        .find(|word| schema.contains_key(*word))
    {
        return Err(format!("{shown} uses {word}, which is not supported in input schemas"));
    }
    let is_object = schema.get("type").and_then(Value::as_str) == Some("object");
    if !is_object {
        return if place.is_empty() { Err("the schema must specify type: object".into()) } else { Ok(()) };
    }
    if schema.get("additionalProperties") != Some(&Value::Bool(false)) {
        return Err(format!("{shown} must specify additionalProperties: false"));
    }
    if depth == 0 {
        return Err(format!("{shown} is nested too deeply"));
    }
    let Some(Value::Object(fields)) = schema.get("properties") else { return Ok(()) };
    for (name, field) in fields {
        let place = if place.is_empty() { name.clone() } else { format!("{place}.{name}") };
        check_closed(field, &place, depth - 1)?;
    }
    Ok(())
}
