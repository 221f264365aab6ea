//! What a person may ask for beside a size, and how that becomes values of the chart.

#[cfg(feature = "store")]
use jsonschema::{Draft, Validator};
use serde_json::{Map, Value};

#[cfg(feature = "store")]
use super::model::Service;
#[cfg(feature = "store")]
use crate::targets::workspaces::InvalidField;

/// Most levels of objects in a schema.
#[cfg(feature = "store")]
const DEPTH_MAX: usize = 8;
/// The largest schema, in bytes of JSON.
#[cfg(feature = "store")]
const SCHEMA_BYTES_MAX: usize = 32 << 10;

/// What a person asked for, as the service's schema allows it.
#[derive(Clone, Debug, PartialEq)]
pub struct Inputs(Map<String, Value>);

impl Inputs {
    /// What was checked when it was stored.
    pub fn from_stored(value: Value) -> Self {
        match value {
            Value::Object(inputs) => Self(inputs),
            _ => Self(Map::new()),
        }
    }

    /// The inputs.
    pub fn as_map(&self) -> &Map<String, Value> {
        &self.0
    }

    /// Checks what a person asks for. Without a schema there is nothing to ask for.
    #[cfg(feature = "store")]
    pub(crate) fn check(service: &Service, asked: Map<String, Value>) -> Result<Self, InvalidField> {
        let invalid = |why: String| Err(InvalidField::new("inputs", why));
        let Some(schema) = &service.inputs else {
            return match asked.keys().next() {
                None => Ok(Self(asked)),
                Some(name) => invalid(format!("unknown input {name:?}: this service accepts no inputs")),
            };
        };
        let schema = validator(schema).map_err(|why| InvalidField::new("inputs", why))?;
        let asked = Value::Object(asked);
        if let Some(error) = schema.iter_errors(&asked).next() {
            let place = error.instance_path().to_string();
            let place = if place.is_empty() { String::new() } else { format!("{place}: ") };
            return invalid(format!("{place}{error}"));
        }
        // A chart that passes an input to `tpl` would let it read every other value.
        if !service.secrets.is_empty() && asked.to_string().contains("{{") {
            return invalid("must not contain {{, because this service has generated secrets".into());
        }
        Ok(Self::from_stored(asked))
    }
}

/// Lays values over others: objects field by field, everything else as a whole.
pub fn merge(under: &mut Map<String, Value>, over: &Map<String, Value>) {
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
#[cfg(feature = "store")]
pub(super) fn validator(schema: &Value) -> Result<Validator, String> {
    if schema.to_string().len() > SCHEMA_BYTES_MAX {
        return Err("the schema is larger than 32 KiB".into());
    }
    check_closed(schema, "", DEPTH_MAX)?;
    jsonschema::options()
        .with_draft(Draft::Draft202012)
        .should_validate_formats(true)
        .build(schema)
        .map_err(|error| format!("is not a valid JSON Schema: {error}"))
}

/// What is not named must not get through: it would become a value of the chart that nobody meant to offer.
#[cfg(feature = "store")]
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
