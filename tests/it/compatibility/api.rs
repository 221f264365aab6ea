//! Every released operation, parameter, field, status and enum value is still in the OpenAPI document.
//!
//! Schema names count, because generated clients use them as type names. Descriptions and operation IDs do not.

use serde_json::{Value, json};

use super::surface::Surface;

#[test]
fn the_api_keeps_every_released_operation_and_field() {
    let current = surface(&serde_json::to_value(plumbline_api::openapi::document()).unwrap());
    current.assert_keeps_last_release("api.txt", "response Workspace.name");
}

#[test]
fn breaking_changes_are_reported_and_additions_are_not() {
    let document = |request: Value, response: Value| {
        let content = |schema| json!({ "content": { "application/json": { "schema": schema } } });
        let operation = json!({ "requestBody": content(request), "responses": { "200": content(response) } });
        surface(&json!({ "paths": { "/a": { "post": operation } } }))
    };
    let object =
        |required: &[&str], properties: Value| json!({ "required": required, "properties": properties });
    let (text, number) = (json!({ "type": "string" }), json!({ "type": "integer" }));
    let before = document(
        object(&["a"], json!({ "a": text, "b": { "enum": ["x", "y"] } })),
        object(&["c", "d"], json!({ "c": text, "d": text, "e": text, "f": text })),
    );
    let compatible = document(
        object(&[], json!({ "a": text, "b": { "enum": ["x", "y", "z"] }, "new": text })),
        object(&["c", "d", "e"], json!({ "c": text, "d": text, "e": text, "f": text, "new": text })),
    );
    let breaking = document(
        object(&["a", "b", "new"], json!({ "a": text, "b": { "enum": ["x"] }, "new": text })),
        object(&["c"], json!({ "c": { "type": ["string", "null"] }, "d": text, "f": number })),
    );
    assert_eq!(before.breaking_changes(&compatible), Vec::<String>::new());
    assert_eq!(
        before.breaking_changes(&breaking),
        [
            "POST /a 200.c: now nullable",
            "POST /a 200.d: lost always",
            "POST /a 200.e: removed",
            "POST /a 200.f: lost string",
            "POST /a body: now requires=b",
            "POST /a body: now requires=new",
            "POST /a body.b: lost =y",
        ]
    );
}

#[test]
fn a_referenced_response_equals_an_inline_one() {
    let busy = json!({
        "headers": { "Retry-After": {} },
        "content": { "application/problem+json": { "schema": { "type": "object" } } },
    });
    let document = |response: &Value| {
        let paths = json!({ "/a": { "get": { "responses": { "429": response } } } });
        surface(&json!({ "paths": paths, "components": { "responses": { "Busy": busy } } }))
    };
    let referenced = document(&json!({ "$ref": "#/components/responses/Busy" }));
    assert_eq!(document(&busy).breaking_changes(&referenced), Vec::<String>::new());
}

fn surface(document: &Value) -> Surface {
    let mut reader = Reader { document, surface: Surface::default() };
    for (path, operations) in entries(&document["paths"]) {
        for (method, operation) in entries(operations) {
            reader.operation(&format!("{} {path}", method.to_uppercase()), operation);
        }
    }
    reader.surface
}

#[derive(Clone, Copy, PartialEq)]
enum Side {
    Request,
    Response,
}

struct Reader<'a> {
    document: &'a Value,
    surface: Surface,
}

impl<'a> Reader<'a> {
    fn operation(&mut self, subject: &str, operation: &'a Value) {
        for parameter in items(&operation["parameters"]) {
            let name = format!("{}:{}", word(&parameter["in"]), word(&parameter["name"]));
            if parameter["required"] == true {
                self.surface.add(subject, format!("requires={name}"));
            }
            self.schema(&format!("{subject} {name}"), &parameter["schema"], Side::Request);
        }
        if operation["requestBody"]["required"] == true {
            self.surface.add(subject, "requires=body");
        }
        self.content(&format!("{subject} body"), &operation["requestBody"], Side::Request);
        for (status, response) in entries(&operation["responses"]) {
            let response = self.resolve(response).map_or(response, |(_, target)| target);
            self.surface.add(subject, status);
            for (header, _) in entries(&response["headers"]) {
                self.surface.add(subject, format!("{status}:{header}"));
            }
            // All errors have the same body, so they share a subject.
            let is_error = response["content"].get("application/problem+json").is_some();
            let body = if is_error { "errors".to_owned() } else { format!("{subject} {status}") };
            self.content(&body, response, Side::Response);
        }
    }

    fn content(&mut self, subject: &str, message: &'a Value, side: Side) {
        for (media_type, content) in entries(&message["content"]) {
            self.surface.add(subject, media_type);
            self.schema(subject, &content["schema"], side);
        }
    }

    fn schema(&mut self, subject: &str, schema: &'a Value, side: Side) {
        self.surface.facts(subject);
        if let Some((name, target)) = self.resolve(schema) {
            if ["properties", "allOf", "oneOf"].iter().all(|key| target.get(key).is_none()) {
                return self.schema(subject, target, side);
            }
            self.surface.add(subject, name);
            // An object without properties is recorded by its type, and may gain optional ones.
            if side == Side::Request && target["type"] == "object" {
                self.surface.add(subject, "object");
            }
            let named = format!("{} {name}", if side == Side::Request { "request" } else { "response" });
            if !self.surface.contains(&named) {
                self.schema(&named, target, side);
            }
            return;
        }
        // A request that fitted one `anyOf` alternative stays valid when others are added.
        let alternatives = items(&schema["anyOf"]).iter().filter(|_| side == Side::Request);
        for part in items(&schema["allOf"]).iter().chain(alternatives) {
            self.schema(subject, self.resolve(part).map_or(part, |(_, target)| target), side);
        }
        let variants = items(&schema["oneOf"]);
        let is_union = variants.iter().filter(|variant| variant["type"] != "null").count() > 1;
        for variant in variants {
            if is_union && variant["type"] != "null" {
                self.schema(&format!("{subject}({})", variant_name(variant)), variant, side);
            } else {
                self.schema(subject, variant, side);
            }
        }
        self.value(subject, schema, side);
        self.members(subject, schema, side);
    }

    fn value(&mut self, subject: &str, schema: &Value, side: Side) {
        let facts = self.surface.facts(subject);
        let types = items(&schema["type"]).iter().chain([&schema["type"]]).filter_map(Value::as_str);
        let (null, types): (Vec<_>, Vec<_>) = types.partition(|name| *name == "null");
        if !null.is_empty() {
            facts.insert(if side == Side::Request { "accepts-null" } else { "nullable" }.into());
        }
        facts.extend((!types.is_empty()).then(|| types.join("|")));
        facts.extend(schema.get("format").map(word));
        facts.extend(items(&schema["enum"]).iter().map(|value| format!("={}", word(value))));
        if side == Side::Request {
            facts.extend(schema.get("enum").map(|_| "requires=listed-value".into()));
            facts.extend((schema["additionalProperties"] == false).then(|| "requires=known-fields".into()));
        }
    }

    fn members(&mut self, subject: &str, schema: &'a Value, side: Side) {
        for (name, property) in entries(&schema["properties"]) {
            self.schema(&format!("{subject}.{name}"), property, side);
        }
        for name in items(&schema["required"]).iter().map(word) {
            match side {
                Side::Request => self.surface.add(subject, format!("requires={name}")),
                Side::Response => self.surface.add(&format!("{subject}.{name}"), "always"),
            }
        }
        for (key, suffix) in [("items", "[]"), ("additionalProperties", "{}")] {
            if schema[key].is_object() {
                self.schema(&format!("{subject}{suffix}"), &schema[key], side);
            }
        }
    }

    /// The name and definition of a referenced schema or response.
    fn resolve(&self, item: &'a Value) -> Option<(&'a str, &'a Value)> {
        let pointer = item["$ref"].as_str()?.strip_prefix('#')?;
        let target = self.document.pointer(pointer).unwrap_or_else(|| panic!("{pointer} is not defined"));
        Some((pointer.rsplit('/').next()?, target))
    }
}

/// Identifies a variant of a union regardless of its position: by its tag, or else its reference or type.
fn variant_name(variant: &Value) -> String {
    let tag = entries(&variant["properties"]).find_map(|(_, property)| property["enum"].get(0));
    word(tag.or(variant.get("$ref")).unwrap_or(&variant["type"]))
}

fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn items(array: &Value) -> &[Value] {
    array.as_array().map_or(&[], Vec::as_slice)
}

fn word(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
