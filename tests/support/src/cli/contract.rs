//! Checks requests and responses against the OpenAPI document.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock, Mutex};

use jsonschema::Validator;
use serde_json::Value;

static DOCUMENT: LazyLock<Value> =
    LazyLock::new(|| include_str!("../../../../docs/openapi.json").parse().expect("JSON"));

/// Why a request body does not match its operation's schema in the OpenAPI document.
pub fn body_violation(method: &str, path: &str, body: &Value) -> Option<String> {
    /// By request schema. Compiling a validator reads every component of the document.
    static VALIDATORS: Mutex<BTreeMap<String, Arc<Validator>>> = Mutex::new(BTreeMap::new());
    let schema = operation(method, path)?["requestBody"]["content"]["application/json"].get("schema")?;
    let compile = || {
        let mut schema = schema.clone();
        schema["components"] = DOCUMENT["components"].clone();
        Arc::new(jsonschema::validator_for(&schema).expect("a valid schema"))
    };
    let validator = Arc::clone(VALIDATORS.lock().unwrap().entry(schema.to_string()).or_insert_with(compile));
    // The CLI leaves it to the server to report an argument that is missing.
    let error =
        validator.iter_errors(body).find(|error| !error.schema_path().as_str().ends_with("/required"))?;
    Some(format!("{}: {error}", error.instance_path()))
}

/// Whether this is the process's first response of its operation and status, and has a JSON schema.
pub fn is_first_response(method: &str, path: &str, status: u16) -> bool {
    static SEEN: Mutex<BTreeSet<(&str, u16)>> = Mutex::new(BTreeSet::new());
    let id = operation(method, path).and_then(|operation| operation["operationId"].as_str());
    id.is_some_and(|id| SEEN.lock().unwrap().insert((id, status)))
        && response_schema(method, path, status).is_some()
}

/// Panics if a response has a field that the document lacks, or a value of another type. It may omit fields.
#[track_caller]
pub fn assert_response(method: &str, path: &str, status: u16, body: &[u8]) {
    let Some((schema, body)) = response_schema(method, path, status).zip(serde_json::from_slice(body).ok())
    else {
        return;
    };
    let mut found = BTreeSet::new();
    compare(&[schema], &body, "", &mut found);
    assert!(found.is_empty(), "{method} {path} differs from docs/openapi.json: {found:?}");
}

fn operation(method: &str, path: &str) -> Option<&'static Value> {
    // Every request of a test comes here, so most templates are ruled out by their text before the first parameter.
    static TEMPLATES: LazyLock<Vec<(&str, &str, &Value)>> = LazyLock::new(|| {
        let paths = DOCUMENT["paths"].as_object().unwrap().iter();
        paths.map(|(path, item)| (path.split('{').next().unwrap(), path.as_str(), item)).collect()
    });
    let is_match = |template: &str| {
        let (mut parts, mut given) = (template.split('/'), path.split('/'));
        parts.all(|part| given.next().is_some_and(|given| part == given || part.starts_with('{')))
            && given.next().is_none()
    };
    let items = TEMPLATES.iter().filter(|(start, template, _)| path.starts_with(start) && is_match(template));
    items.min_by_key(|(_, template, _)| template.matches('{').count())?.2.get(method.to_lowercase())
}

fn response_schema(method: &str, path: &str, status: u16) -> Option<&'static Value> {
    operation(method, path)?["responses"][status.to_string()]["content"]["application/json"].get("schema")
}

/// A validator would accept any undeclared field, and compiling one for each response would take too long. A value fits if
/// any of the schemas and their alternatives allows it.
fn compare(schemas: &[&'static Value], value: &Value, at: &str, found: &mut BTreeSet<String>) {
    let mut parts = Vec::new();
    schemas.iter().for_each(|schema| resolve(schema, &mut parts));
    let names: &[&str] = match value {
        Value::Null => &["null"],
        Value::Bool(_) => &["boolean"],
        Value::Number(number) if number.is_f64() => &["number"],
        Value::Number(_) => &["number", "integer"],
        Value::String(_) => &["string"],
        Value::Array(_) => &["array"],
        Value::Object(_) => &["object"],
    };
    // The released schemas of an output's type and value say `object` for any JSON.
    let is_any = [".type", ".value"].iter().any(|field| at.ends_with(field))
        && parts.iter().all(|part| part["type"] == "object" && part.get("properties").is_none());
    if is_any || parts.iter().any(|part| part.get("type").is_none()) {
        return;
    }
    let is_named = |name: &Value| names.iter().any(|own| name == own);
    parts.retain(|part| {
        is_named(&part["type"]) || part["type"].as_array().is_some_and(|all| all.iter().any(is_named))
    });
    if parts.is_empty() {
        found.insert(format!("{at} has the type {}", names[0]));
        return;
    }
    let items =
        Vec::from_iter(parts.iter().filter_map(|part| part.get("items").filter(|items| items.is_object())));
    for item in value.as_array().into_iter().flatten().filter(|_| !items.is_empty()) {
        compare(&items, item, &format!("{at}[]"), found);
    }
    let is_open = parts
        .iter()
        .all(|part| part.get("properties").is_none() && part.get("additionalProperties").is_none());
    for (name, field) in value.as_object().into_iter().flatten().filter(|_| !is_open) {
        let schema = |part: &&'static Value| {
            part["properties"]
                .get(name)
                .or_else(|| part.get("additionalProperties").filter(|other| **other != false))
        };
        match Vec::from_iter(parts.iter().filter_map(schema)).as_slice() {
            [] => _ = found.insert(format!("{at}.{name} is not declared")),
            schemas => compare(schemas, field, &format!("{at}.{name}"), found),
        }
    }
}

/// Adds the schemas that a schema refers to or combines, or else itself.
fn resolve(schema: &'static Value, parts: &mut Vec<&'static Value>) {
    let combined = ["allOf", "oneOf", "anyOf"].into_iter().find_map(|keyword| schema[keyword].as_array());
    match (schema["$ref"].as_str(), combined) {
        (Some(reference), _) => resolve(DOCUMENT.pointer(&reference[1..]).expect("a component"), parts),
        (None, Some(all)) => all.iter().for_each(|one| resolve(one, parts)),
        (None, None) => parts.push(schema),
    }
}
