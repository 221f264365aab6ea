//! The file's JSON schema, derived from the request schemas of the API. It also drives reading and exporting.
//!
//! A property with a `default` takes it when omitted. `x-create` and `x-update` say which request has the property.
//! `x-word` is its key in version 2.

use plumbline_core::platform::limits::Limits;
use plumbline_core::targets::workspaces::option_table;
use serde_json::{Value, json};

use super::entry::{items, pairs, remove, text};
use super::kinds::{Kind, children, has};
use super::names;

pub(super) const VERSION: i64 = 2;
/// Marks a workspace whose environment no admin has confirmed. No request has this field.
pub(super) const GUESSED: &str = "environment_guessed";

/// The schema of the whole file.
pub(crate) fn document() -> Value {
    let mut root = object(sections(""), &["business_unit", "version"]);
    root["$schema"] = json!("https://json-schema.org/draft/2020-12/schema");
    root["title"] = json!("Plumbline setup");
    root["properties"]["business_unit"] =
        json!({ "type": "string", "description": "The slug of the business unit." });
    root["properties"]["version"] = json!({ "enum": [1, VERSION] });
    root["properties"]["name"] =
        json!({ "type": "string", "description": "Tells the files of one business unit apart." });
    root["patternProperties"] = json!({ "^x-": {} });
    root["properties"]["integrations"] = object(sections("integrations"), &[]);
    root
}

pub(super) fn of_kind(api: &Value, kind: &Kind) -> Value {
    let request = |route: &str, method: &str| {
        let body = &api["paths"][format!("/api/v1{route}")][method.to_lowercase()]["requestBody"];
        let schema = inline(api, &body["content"]["application/json"]["schema"]);
        if kind.section == "directory_rules" { schema["properties"]["set"]["items"].clone() } else { schema }
    };
    let (create, update) =
        (request(kind.collection, "POST"), request(kind.item, kind.update.unwrap_or_default()));
    let mut fields = json!({});
    for (name, field) in pairs(&update["properties"]).chain(pairs(&create["properties"])) {
        if !has(kind.without, names::in_api(name)) {
            fields[name] = field.clone();
            fields[name]["x-create"] = json!(create["properties"].get(name).is_some());
            fields[name]["x-update"] = json!(update["properties"].get(name).is_some());
        }
    }
    let mut required = Vec::from_iter(items(&create["required"]).iter().map(text));
    match kind.noun {
        "variable" => {
            required = vec!["key"];
            fields["value"]["default"] = Value::Null;
            fields["value"]["type"] = json!(["string", "array", "object"]);
            fields["secret"] = secret();
            fields["secret"]["x-create"] = json!(true);
            fields["secret"]["x-update"] = json!(true);
        }
        "workspace" => {
            for option in option_table::TABLE {
                fields[option.name]["default"] = (option.default)();
            }
            fields["variable_sets"] =
                json!({ "type": "array", "items": { "type": "string" }, "default": [] });
            let description = "Remove it to confirm the environment.";
            fields[GUESSED] = json!({ "type": "boolean", "default": false, "description": description });
        }
        "state consumers" => fields["workspaces"]["default"] = json!([]),
        "instance" | "directory rule" => required.push(kind.identity),
        _ => {}
    }
    for (name, word) in kind.words.split_whitespace().filter_map(|pair| pair.split_once('=')) {
        if let Some(field) = fields.get_mut(name) {
            field["x-word"] = word.into();
        }
    }
    let defaults: Value = serde_json::from_str(kind.defaults).expect("the defaults are JSON");
    for (name, default) in pairs(&defaults) {
        fields[name]["default"] = default.clone();
    }
    for (name, setting) in kind.integration.map(|integration| integration.fields).unwrap_or_default() {
        if !setting.is_secret() {
            fields[*name]["default"] = json!(setting.default_value(&Limits::default()));
        }
    }
    for name in kind.derived.split_whitespace().chain(required.iter().copied()) {
        remove(&mut fields[name], "default");
    }
    object(fields, &required)
}

pub(super) fn is_secret(field: &Value) -> bool {
    field["properties"].get("from_env").is_some()
}

pub(super) fn is_required(schema: &Value, name: &str) -> bool {
    items(&schema["required"]).iter().any(|one| one == name)
}

/// The file's fields of an API response, with defaults. A stored secret becomes a reference without a name.
pub(super) fn project(schema: &Value, view: &Value) -> Value {
    if is_secret(schema) {
        return if view["configured"] == true { json!({ "from_env": "" }) } else { Value::Null };
    }
    if view.is_null() {
        return schema["default"].clone();
    }
    if schema["properties"].is_null() {
        return view.clone();
    }
    let fields = pairs(&schema["properties"]).map(|(name, field)| {
        let value = view.get(names::in_api(name)).unwrap_or(&view[name]);
        (name.clone(), project(field, value))
    });
    Value::Object(fields.collect())
}

/// Leaves out nulls and defaults.
pub(super) fn shorten(schema: &Value, value: &Value) -> Value {
    if schema["properties"].is_null() || !value.is_object() {
        return value.clone();
    }
    let mut short = json!({});
    for (name, value) in pairs(value) {
        let field = &schema["properties"][name];
        if !value.is_null() && *value != field["default"] {
            short[name] = shorten(field, value);
        }
    }
    short
}

fn sections(parent: &str) -> Value {
    let mut all = json!({});
    for kind in children(parent) {
        let mut entry = kind.schema.clone();
        for field in entry["properties"].as_object_mut().into_iter().flat_map(|fields| fields.values_mut()) {
            if is_secret(field) {
                field["type"] = json!(["object", "null"]);
            }
        }
        add_words(kind, &mut entry);
        for (name, nested) in pairs(&sections(kind.section)) {
            entry["properties"][name] = nested.clone();
        }
        if kind.is_renamable() {
            entry["properties"]["renamed_from"] =
                json!({ "type": "string", "description": "The previous name." });
        }
        all[kind.section] =
            if kind.is_settings() { entry } else { json!({ "type": "array", "items": entry }) };
    }
    all
}

/// Lets a field have either of its keys.
fn add_words(kind: &Kind, entry: &mut Value) {
    let mut required = Vec::new();
    for (name, field) in pairs(&kind.schema["properties"]).filter(|(name, _)| kind.word(name) != *name) {
        entry["properties"][kind.word(name)] = field.clone();
        entry["properties"][name]["deprecated"] = json!(true);
        if is_required(entry, name) {
            entry["required"] =
                items(&entry["required"]).iter().filter(|one| *one != name).cloned().collect();
            required.push(json!({ "oneOf": [{ "required": [kind.word(name)] }, { "required": [name] }] }));
        }
    }
    if !required.is_empty() {
        entry["allOf"] = required.into();
    }
}

fn object(properties: Value, required: &[&str]) -> Value {
    json!({ "type": "object", "properties": properties, "required": required, "additionalProperties": false })
}

fn secret() -> Value {
    let name = json!({ "type": "string", "description": "The environment variable that holds the secret." });
    object(json!({ "from_env": name }), &["from_env"])
}

/// Resolves references and combinations, so that each schema has one `type`.
fn inline(api: &Value, schema: &Value) -> Value {
    if let Some(target) = schema["$ref"].as_str().and_then(|path| api.pointer(path.trim_start_matches('#'))) {
        return inline(api, target);
    }
    if let Some(choice) = items(&schema["oneOf"]).iter().find(|choice| choice["type"] != "null") {
        return inline(api, choice);
    }
    if schema["format"] == "password" {
        return secret();
    }
    if schema["properties"].is_object() || schema["allOf"].is_array() {
        return inline_object(api, schema);
    }
    let mut plain = json!({ "type": items(&schema["type"]).first().unwrap_or(&schema["type"]) });
    for (name, value) in pairs(schema) {
        if has("description enum minimum maximum", name) {
            plain[name] = value.clone();
        } else if has("items additionalProperties", name) && value.is_object() {
            plain[name] = inline(api, value);
        }
    }
    plain
}

fn inline_object(api: &Value, schema: &Value) -> Value {
    let parts = Vec::from_iter(items(&schema["allOf"]).iter().map(|part| inline(api, part)));
    let (mut fields, mut required) = (json!({}), Vec::new());
    for part in &parts {
        required.extend(items(&part["required"]).iter().map(text));
        pairs(&part["properties"]).for_each(|(name, field)| fields[name] = field.clone());
    }
    for (name, field) in pairs(&schema["properties"]) {
        let mut field = inline(api, field);
        if let Some(section) = names::target(names::in_file(name)).filter(|_| field["type"] != "object") {
            field["description"] = json!(format!("Refers to {section} by name."));
        }
        if is_required(schema, name) {
            required.push(names::in_file(name));
        } else if !is_secret(&field) {
            field["default"] = match text(&field["type"]) {
                "boolean" => json!(false),
                "array" => json!([]),
                "object" if field["additionalProperties"].is_object() => json!({}),
                _ => Value::Null,
            };
        }
        fields[names::in_file(name)] = field;
    }
    object(fields, &required)
}
