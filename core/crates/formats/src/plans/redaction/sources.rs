//! Finds the values that a run redacts in a state, in a plan and in secret variables.
//!
//! Sensitive attributes often hold ordinary values, such as a user name or a region. Redacting those everywhere would
//! make logs and plans unreadable, so only distinctive values are returned. Each of them is a single line.

use std::collections::{BTreeMap, BTreeSet};

use percent_encoding::percent_decode_str;
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;
use url::Url;

use super::repeats::REPEATED_BYTES_MIN;
use super::{names, sensitive_variables};
use crate::plans::diff::json_in;
use crate::protocol::Variable;
use crate::variables::environment::INPUT_PREFIX;
use crate::variables::{files, helm, ignored_files};

/// Shorter words and numbers count only under a name such as `password`.
const WORD_BYTES_MIN: usize = 12;
/// Shorter lines of a document are usually syntax, such as `enabled: true`.
const LINE_BYTES_MIN: usize = 20;

/// Words of Terraform's own output, and well-known defaults. Masking them would protect nothing.
const COMMON_WORDS: [&str; 17] = [
    "0.0.0.0/0",
    "admin",
    "administrator",
    "default",
    "disabled",
    "enabled",
    "false",
    "localhost",
    "none",
    "null",
    "password",
    "postgres",
    "root",
    "secret",
    "sensitive",
    "true",
    "user",
];

/// Whether a value is too common to be redacted, whatever its source.
pub fn is_common_word(value: &str) -> bool {
    COMMON_WORDS.contains(&value)
}

/// The values of the sensitive outputs and attributes of a state. `None` unless it is an unencrypted version 4 state.
pub fn secrets_in_state(json: &[u8]) -> Option<BTreeSet<String>> {
    let state: State<'_> = serde_json::from_slice(json).ok()?;
    if state.version != 4 || state.encrypted_data.is_some() {
        return None;
    }
    let mut found = Found::default();
    for (name, output) in state.outputs.iter().filter(|(_, output)| output.sensitive) {
        found.add_value(&serde_json::from_str(output.value.get()).ok()?, says_secret(name));
    }
    for instance in state.resources.iter().flat_map(|resource| &resource.instances) {
        let paths = instance.sensitive_attributes.as_deref().unwrap_or_default();
        if let Some(attributes) = instance.attributes.filter(|_| !paths.is_empty()) {
            let attributes: Value = serde_json::from_str(attributes.get()).ok()?;
            paths.iter().for_each(|path| found.add_at(&attributes, path, false));
        }
    }
    if !found.unnamed.is_empty() {
        state.resources.iter().for_each(|resource| found.remove_identifiers(resource));
    }
    found.named.append(&mut found.unnamed);
    Some(found.named)
}

/// The values of a plan's sensitive variables, and the sensitive values that its changes write.
pub fn secrets_in_plan(plan: &Value) -> BTreeSet<String> {
    let mut found = Found::default();
    for name in sensitive_variables(plan.pointer("/configuration/root_module")) {
        found.add_value(&plan["variables"][&name]["value"], says_secret(&name));
    }
    let resources = items(&plan["resource_changes"]);
    let outputs = plan["output_changes"].as_object().into_iter().flatten();
    let outputs = outputs.map(|(name, change)| (change, says_secret(name)));
    for (change, is_named) in resources.iter().map(|resource| (&resource["change"], false)).chain(outputs) {
        // The prior state has the values that do not change.
        if change["actions"][0] != "no-op" {
            found.add_marked(&change["after"], &change["after_sensitive"], is_named);
        }
    }
    if !found.unnamed.is_empty() {
        for resource in resources {
            found.remove_planned_identifiers(resource, &resource["change"]["after"]);
        }
        let mut modules = vec![&plan["prior_state"]["values"]["root_module"]];
        while let Some(module) = modules.pop() {
            modules.extend(items(&module["child_modules"]));
            for resource in items(&module["resources"]) {
                found.remove_planned_identifiers(resource, &resource["values"]);
            }
        }
    }
    found.named.append(&mut found.unnamed);
    found.named
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// The values by which secret variables can be recognized in a state, after the variables have changed.
pub fn secrets_in_variables<'a>(variables: impl IntoIterator<Item = &'a Variable>) -> BTreeSet<String> {
    let mut found = Found::default();
    let variables = ignored_files::expand(variables);
    for variable @ Variable { key, value, is_hcl, .. } in variables.iter().filter(|one| one.is_secret) {
        let is_expression =
            *is_hcl || key.starts_with(INPUT_PREFIX) && value.trim_start().starts_with(['[', '{']);
        let mut parts = if is_expression { helm::expression_parts(variable) } else { Vec::new() };
        if files::is_file(key) {
            parts.extend(files::decode(value).ok().and_then(|content| files::text(&content)));
        }
        for text in parts.iter().chain([value]) {
            found.add_text(text, true);
            text.lines().for_each(|line| found.add_line(line, true));
        }
    }
    found.named
}

#[derive(Deserialize)]
struct State<'a> {
    version: u64,
    encrypted_data: Option<serde::de::IgnoredAny>,
    #[serde(default, borrow)]
    outputs: BTreeMap<String, Output<'a>>,
    #[serde(default, borrow)]
    resources: Vec<Resource<'a>>,
}

#[derive(Deserialize)]
struct Output<'a> {
    #[serde(borrow)]
    value: &'a RawValue,
    #[serde(default)]
    sensitive: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Resource<'a> {
    module: String,
    #[serde(rename = "type")]
    kind: String,
    name: String,
    #[serde(borrow)]
    instances: Vec<Instance<'a>>,
}

#[derive(Deserialize)]
struct Instance<'a> {
    index_key: Option<Value>,
    #[serde(borrow)]
    attributes: Option<&'a RawValue>,
    sensitive_attributes: Option<Vec<Vec<PathStep>>>,
}

/// An attribute name, or an index as `{"value": …, "type": …}`.
#[derive(Deserialize)]
struct PathStep {
    value: Value,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Identifiers {
    id: Value,
    arn: Value,
}

/// Values by whether the name of their attribute, key or output says that they are secret.
#[derive(Default)]
struct Found {
    named: BTreeSet<String>,
    unnamed: BTreeSet<String>,
}

impl Found {
    fn add_at(&mut self, value: &Value, path: &[PathStep], is_named: bool) {
        let Some((step, rest)) = path.split_first() else { return self.add_value(value, is_named) };
        let (value, key) = (untyped(value), untyped(&step.value));
        let inner = match key {
            Value::String(name) => value.get(name),
            index => index.as_u64().and_then(|index| value.get(usize::try_from(index).ok()?)),
        };
        match inner {
            Some(inner) => self.add_at(inner, rest, key.as_str().map_or(is_named, says_secret)),
            // A set has no index: all of it counts.
            None if value.is_array() => self.add_value(value, is_named),
            None => {}
        }
    }

    fn add_marked(&mut self, value: &Value, mark: &Value, is_named: bool) {
        match mark {
            Value::Bool(true) => self.add_value(value, is_named),
            Value::Object(marks) => {
                marks.iter().for_each(|(name, mark)| self.add_marked(&value[name], mark, says_secret(name)));
            }
            Value::Array(marks) => {
                items(value).iter().zip(marks).for_each(|(item, mark)| self.add_marked(item, mark, is_named));
            }
            Value::Null | Value::Bool(false) | Value::Number(_) | Value::String(_) => {}
        }
    }

    fn add_value(&mut self, value: &Value, is_named: bool) {
        match untyped(value) {
            Value::String(text) => self.add_text(text, is_named),
            Value::Number(number) => self.add_line(&number.to_string(), is_named),
            Value::Array(items) => items.iter().for_each(|item| self.add_value(item, is_named)),
            Value::Object(members) => {
                members.iter().for_each(|(name, inner)| self.add_value(inner, says_secret(name)));
            }
            Value::Null | Value::Bool(_) => {}
        }
    }

    /// Terraform prints a JSON document member by member, and other text line by line.
    fn add_text(&mut self, text: &str, is_named: bool) {
        let text = text.trim();
        if let Some(document) = json_in(text) {
            // One secret makes a whole document sensitive, with its names and settings.
            let mut members = Self::default();
            members.add_value(&document, false);
            self.named.append(&mut members.named);
            return self.unnamed.extend(members.unnamed.into_iter().filter(|member| looks_generated(member)));
        }
        if !text.contains('\n') {
            return self.add_line(text, is_named);
        }
        for line in text.lines().map(str::trim) {
            if line.len() >= LINE_BYTES_MIN || !line.contains([' ', ':']) {
                self.add_line(line, false);
            }
            if let Some((_, value)) = line.split_once([':', '=']).filter(|(name, _)| says_secret(name.trim()))
            {
                self.add_line(value.trim_matches([' ', '"', '\'']), true);
            }
        }
    }

    fn add_line(&mut self, line: &str, is_named: bool) {
        let line = line.trim();
        if line.len() < REPEATED_BYTES_MIN || is_common_word(line) || !is_named && is_plain_word(line) {
            return;
        }
        if line.contains("://")
            && let Some(password) = Url::parse(line).ok().as_ref().and_then(Url::password)
        {
            self.add_line(&percent_decode_str(password).decode_utf8_lossy(), true);
        }
        let values = if is_named { &mut self.named } else { &mut self.unnamed };
        values.insert(line.to_owned());
    }

    /// Every log shows addresses and IDs. A sensitive copy of one, such as an SSM parameter, does not make it secret.
    fn remove_identifiers(&mut self, resource: &Resource<'_>) {
        let mut remove = |text: &str| self.remove_identifier(text);
        [&resource.module, &resource.kind, &resource.name].into_iter().for_each(|text| remove(text));
        for instance in &resource.instances {
            // The ID of a `random_string` is its result.
            let attributes = instance.attributes.filter(|_| !resource.kind.starts_with("random_"));
            let Identifiers { id, arn } = attributes
                .and_then(|attributes| serde_json::from_str(attributes.get()).ok())
                .unwrap_or_default();
            [&id, &arn]
                .into_iter()
                .chain(&instance.index_key)
                .filter_map(Value::as_str)
                .for_each(&mut remove);
        }
    }

    /// The same for a resource of a plan.
    fn remove_planned_identifiers(&mut self, resource: &Value, attributes: &Value) {
        let is_random = resource["type"].as_str().is_some_and(|kind| kind.starts_with("random_"));
        let ids = [&attributes["id"], &attributes["arn"]].into_iter().filter(|_| !is_random);
        let names = [&resource["address"], &resource["name"], &resource["index"]];
        ids.chain(names).filter_map(Value::as_str).for_each(|text| self.remove_identifier(text));
    }

    fn remove_identifier(&mut self, text: &str) {
        for part in text.split([':', '/']).chain(text.split(['.', '"'])).chain([text]) {
            self.unnamed.remove(part);
        }
    }
}

/// A state wraps a value of dynamic type in `{"value": …, "type": …}`.
fn untyped(value: &Value) -> &Value {
    let is_type =
        |kind: &Value| kind.is_array() || matches!(kind.as_str(), Some("string" | "number" | "bool"));
    match value.as_object() {
        Some(members) if members.len() == 2 && is_type(&value["type"]) => {
            members.get("value").unwrap_or(value)
        }
        _ => value,
    }
}

fn says_secret(name: &str) -> bool {
    names::is_credential(name) || ["pass", "pwd"].iter().any(|end| name.to_ascii_lowercase().ends_with(end))
}

fn looks_generated(text: &str) -> bool {
    text.len() >= 2 * WORD_BYTES_MIN
        || text.contains(|c: char| c.is_ascii_digit()) && text.contains(char::is_alphabetic)
}

fn is_plain_word(text: &str) -> bool {
    let bytes = text.as_bytes();
    bytes.len() < WORD_BYTES_MIN
        && (bytes.iter().all(u8::is_ascii_digit)
            || bytes.iter().all(u8::is_ascii_uppercase)
            || bytes[0].is_ascii_alphabetic() && bytes[1..].iter().all(u8::is_ascii_lowercase))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// The values of a resource whose attribute `name` is sensitive.
    fn of_attribute(name: &str, value: &Value) -> Vec<String> {
        let instance = json!({
            "index_key": "blue-team",
            "attributes": { "id": "vpc-0a1b2c3d", "arn": "arn:aws:ec2:eu-west-1:123456789012:vpc/x", name: value },
            "sensitive_attributes": [[{ "type": "get_attr", "value": name }]],
        });
        let resource = json!({ "type": "aws_vpc", "name": "orders_db", "instances": [instance] });
        let state = json!({ "version": 4, "resources": [resource] });
        secrets_in_state(state.to_string().as_bytes()).unwrap().into_iter().collect()
    }

    #[test]
    fn ordinary_values_and_identifiers_are_not_secrets() {
        let ordinary = json!([true, 5432, 86_400_000, "true", "admin", "orders", "Production", "", null]);
        let identifiers = json!(["vpc-0a1b2c3d", "eu-west-1", "123456789012", "orders_db", "blue-team"]);
        for value in [ordinary, identifiers] {
            assert_eq!(of_attribute("value", &value), [""; 0]);
        }
        assert_eq!(of_attribute("password", &json!(["postgres", "5432", "swordfish"])), ["swordfish"]);
        assert_eq!(of_attribute("value", &json!("hunter2")), ["hunter2"]);
    }

    #[test]
    fn documents_and_urls_are_split_into_their_secret_parts() {
        let document =
            json!({ "username": "orders", "password": "swordfish", "Version": "2012-10-17" }).to_string();
        assert_eq!(of_attribute("secret_string", &json!(document)), ["swordfish"]);
        let yaml = "auth:\n  enabled: true\n  password: \"marlin\"\nMIIEvQIBADANBgkq\n";
        assert_eq!(of_attribute("values", &json!(yaml)), ["MIIEvQIBADANBgkq", "marlin"]);
        let url = "postgres://app:p%40ssword@db/app";
        assert_eq!(of_attribute("url", &json!(url)), ["p@ssword", url]);
    }

    #[test]
    fn only_marked_paths_and_sensitive_outputs_count() {
        let input =
            json!({ "value": { "a": ["open-1", "closed-1"], "b": "open-2" }, "type": ["object", {}] });
        let path = json!([
            { "type": "get_attr", "value": "input" },
            { "type": "index", "value": { "value": "a", "type": "string" } },
            { "type": "index", "value": { "value": 1, "type": "number" } },
        ]);
        let state = json!({
            "version": 4,
            "outputs": { "a": { "value": "open-3" }, "b": { "value": { "c": "closed-2" }, "sensitive": true } },
            "resources": [{ "instances": [{ "attributes": { "input": input }, "sensitive_attributes": [path] }] }],
        });
        let found = secrets_in_state(state.to_string().as_bytes()).unwrap();
        assert_eq!(Vec::from_iter(found), ["closed-1", "closed-2"]);
        for unreadable in [r#"{"version": 3}"#, r#"{"version": 4, "encrypted_data": "x"}"#, "{"] {
            assert!(secrets_in_state(unreadable.as_bytes()).is_none(), "{unreadable}");
        }
    }

    #[test]
    fn a_plan_yields_its_sensitive_variables_and_marked_values_without_ordinary_ones() {
        let change = json!({
            "actions": ["create"],
            "after": { "a": ["open-1", "closed-1"], "b": ["admin", "orders", "orders_db", "eu-west-1"] },
            "after_sensitive": { "a": [false, true], "b": true, "unknown": true },
        });
        let region = json!({ "address": "data.aws_region.this", "values": { "id": "eu-west-1" } });
        let plan = json!({
            "variables": { "a": { "value": "open-2" }, "b": { "value": "closed-2" } },
            "configuration": { "root_module": { "variables": { "a": {}, "b": { "sensitive": true } } } },
            "resource_changes": [{ "address": "aws_vpc.orders_db", "change": change }],
            "output_changes": { "password": { "after": "swordfish", "after_sensitive": true } },
            "prior_state": { "values": { "root_module": { "child_modules": [{ "resources": [region] }] } } },
        });
        assert_eq!(Vec::from_iter(secrets_in_plan(&plan)), ["closed-1", "closed-2", "swordfish"]);
    }

    #[test]
    fn variables_are_split_into_lines_and_quoted_strings() {
        let variable = |value: &str, is_secret, is_hcl| Variable {
            key: "x".into(),
            value: value.into(),
            is_secret,
            is_hcl,
            warn_if_unused: false,
        };
        let variables = [
            variable("swordfish\nsecond line\n", true, false),
            variable(r#"["marlin", "true"]"#, true, true),
            variable("5432", true, false),
            variable("not-a-secret", false, false),
        ];
        let found = secrets_in_variables(&variables);
        assert_eq!(Vec::from_iter(found), [r#"["marlin", "true"]"#, "marlin", "second line", "swordfish"]);
    }
}
