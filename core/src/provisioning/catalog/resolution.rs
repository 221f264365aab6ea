//! Decides whether a size and inputs match a service, and which schema defaults complete them. Pure.
//!
//! Orders, updates, installations and the plan of a catalog all use it. A user's input wins over the catalog's values, and
//! those over a default. An instance keeps the default that it got, so that editing one changes no existing database.
//!
//! Defaults are stored apart from the user's inputs. Otherwise they would override a later size, and removing an input that
//! nobody set would hold every instance.

use jsonschema::Validator;
use serde_json::{Map, Value};

use super::inputs::validator;
use super::{Service, input_fields, merge};
use crate::targets::workspaces::InvalidField;

type Values = Map<String, Value>;

/// The inputs of an instance.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct InputLayers {
    /// What users have set.
    pub(crate) given: Values,
    pub(crate) defaults: Values,
}

impl InputLayers {
    /// What is installed and reported.
    pub(crate) fn merged(&self) -> Values {
        let mut all = self.defaults.clone();
        merge(&mut all, &self.given);
        all
    }
}

/// A service with its compiled schema.
pub(crate) struct Resolver<'a> {
    service: &'a Service,
    validator: Option<Result<Validator, String>>,
}

impl<'a> Resolver<'a> {
    pub(crate) fn of(service: &'a Service) -> Self {
        Self { service, validator: service.inputs.as_ref().map(validator) }
    }

    /// The given inputs with the defaults that apply now.
    pub(crate) fn resolve(&self, size: &str, inputs: &InputLayers) -> Result<InputLayers, InvalidField> {
        let service = self.service;
        let Some(offered) = service.sizes.get(size) else {
            let sizes = Vec::from_iter(service.sizes.keys().map(String::as_str));
            return Err(InvalidField::new("size", format!("must be one of {}", sizes.join(", "))));
        };
        let shared = service.helm.as_ref().map(|chart| &chart.values);
        let shared = shared.or(service.terraform.as_ref().map(|module| &module.values));
        let mut set = shared.cloned().unwrap_or_default();
        merge(&mut set, &offered.values);
        merge(&mut set, &inputs.given);
        let schema = service.inputs.as_ref().unwrap_or(&Value::Null);
        let defaults = defaults(schema, &inputs.given, &set, &inputs.defaults);
        let resolved = InputLayers { given: inputs.given.clone(), defaults };
        self.check(schema, &resolved).map_err(|why| InvalidField::new("inputs", why))?;
        Ok(resolved)
    }

    fn check(&self, schema: &Value, inputs: &InputLayers) -> Result<(), String> {
        if let Some(name) = find_unknown(schema, &inputs.given) {
            let valid = Vec::from_iter(input_fields(schema).into_iter().map(|field| field.path));
            return Err(match valid.as_slice() {
                [] => format!("unknown input {name:?}: this service accepts no inputs"),
                _ => format!("unknown input {name:?}; valid inputs: {}", valid.join(", ")),
            });
        }
        let Some(validator) = &self.validator else { return Ok(()) };
        if let Some(error) = validator.as_ref()?.iter_errors(&Value::Object(inputs.merged())).next() {
            let place = error.instance_path().to_string();
            return Err(if place.is_empty() { error.to_string() } else { format!("{place}: {error}") });
        }
        // A chart that passes an input to `tpl` would let it read every other value.
        if !self.service.secrets.is_empty() && inputs.given.values().any(|it| it.to_string().contains("{{")) {
            return Err("must not contain {{, because this service has generated secrets".into());
        }
        Ok(())
    }
}

/// The dotted path of an input that the schema does not offer.
pub(crate) fn find_unknown(schema: &Value, inputs: &Values) -> Option<String> {
    inputs.iter().find_map(|(name, value)| match (schema["properties"].get(name), value) {
        (None, _) => Some(name.clone()),
        (Some(child), Value::Object(inner)) if child["type"] == "object" => {
            find_unknown(child, inner).map(|path| format!("{name}.{path}"))
        }
        (Some(_), _) => None,
    })
}

/// The defaults of an object's properties. `set` has the catalog's values and `given`; `kept` has earlier defaults.
fn defaults(schema: &Value, given: &Values, set: &Values, kept: &Values) -> Values {
    let object = |value: Option<&Value>| value.and_then(Value::as_object).cloned().unwrap_or_default();
    let mut found = Values::new();
    for (name, child) in schema["properties"].as_object().into_iter().flatten() {
        if child["type"] != "object" {
            let default = kept.get(name).unwrap_or(&child["default"]);
            if !set.contains_key(name) && !default.is_null() {
                found.insert(name.clone(), default.clone());
            }
            continue;
        }
        let mut inner_kept = object(child.get("default"));
        merge(&mut inner_kept, &object(kept.get(name)));
        let inner = defaults(child, &object(given.get(name)), &object(set.get(name)), &inner_kept);
        // Defaults alone must not create an optional object that lacks a required property.
        let mut required = child["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
        if !inner.is_empty() && (given.contains_key(name) || required.all(|key| inner.contains_key(key))) {
            found.insert(name.clone(), Value::Object(inner));
        }
    }
    found
}
