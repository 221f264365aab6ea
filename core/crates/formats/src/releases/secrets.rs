//! Secrets are compared and counted. Their values are shown nowhere.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::{GeneralPurpose, PAD, STANDARD};
use serde_json::{Map, Value, json};

use super::objects::{Object, ObjectKey, without_nulls};
use crate::plans::{MASK, MASK_CHANGED, is_secret_name};
use crate::text_files;
use crate::variables::helm::scalars;
use crate::yaml::{self, Dialect};

/// Shorter parts of a values file that cannot be parsed are not masked: they would hide line numbers in errors.
const UNPARSED_BYTES_MIN: usize = 3;

/// Base64 as the API server decodes it.
const LENIENT: GeneralPurpose =
    GeneralPurpose::new(&base64::alphabet::STANDARD, PAD.with_decode_allow_trailing_bits(true));

/// A Secret that the API server would reject, with an error that quotes its data. Never quotes a value itself.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{object} is invalid: {cause}")]
pub struct InvalidSecret {
    object: String,
    cause: String,
}

/// Checks the data of a Secret as the chart rendered it.
pub(super) fn check(secret: &Object) -> Result<(), InvalidSecret> {
    let invalid = |cause: String| {
        let template = secret.template.as_ref().map(|template| format!(" in {template}")).unwrap_or_default();
        Err(InvalidSecret { object: format!("{}{template}", secret.key), cause })
    };
    for field in ["data", "stringData"] {
        let entries = match secret.body.get(field) {
            None => continue,
            Some(Value::Object(entries)) => entries,
            Some(_) => {
                return invalid(format!("{field} is not a map; check its indentation in the template"));
            }
        };
        for (key, value) in entries {
            match value.as_str() {
                None => {
                    return invalid(format!("{field}.{key} is not a string; add `| quote` in the template"));
                }
                Some(text) if field == "data" && decoded(text).is_none() => {
                    return invalid(format!(
                        "data.{key} is not valid base64; add `| b64enc` in the template or use stringData"
                    ));
                }
                Some(_) => {}
            }
        }
    }
    Ok(())
}

fn decoded(text: &str) -> Option<Vec<u8>> {
    LENIENT.decode(text.replace(['\r', '\n'], "")).ok()
}

/// Every value of a Secret both in the clear and in base64, including values that are not valid.
pub(super) fn texts(body: &Value) -> Vec<String> {
    let (encoded, plain) = (scalars(&body["data"]), scalars(&body["stringData"]));
    let decoded = encoded.iter().filter_map(|text| String::from_utf8(decoded(text)?).ok());
    let other_forms: Vec<String> = decoded.chain(plain.iter().map(|text| STANDARD.encode(text))).collect();
    [encoded, plain, other_forms].concat()
}

/// The values in a values file that are under a key such as `password` or `token`. If the file cannot be parsed, which
/// does not mean that Helm cannot, everything that looks like a value.
pub fn likely_secrets(values_file: &[u8]) -> Vec<String> {
    let documents = yaml::Reader::new(Dialect::Helm).documents(values_file).and_then(|documents| {
        documents.iter().map(|document| document.to_helm_json(Dialect::Helm)).collect::<Result<Value, _>>()
    });
    let Ok(documents) = documents else { return unparsed_values(values_file) };
    let mut found = Vec::new();
    collect_by_key(&documents, &mut found);
    found
}

/// What follows the key on each line, both whole and split as a flow collection would be.
fn unparsed_values(file: &[u8]) -> Vec<String> {
    fn value(text: &str) -> &str {
        let text = text.split_once(": ").map_or(text, |(_, value)| value);
        let text = text.split_once(" #").map_or(text, |(value, _)| value).trim().trim_start_matches("- ");
        let text = text
            .strip_prefix('&')
            .and_then(|anchored| anchored.split_once(' '))
            .map_or(text, |(_, rest)| rest);
        text.trim_matches(['"', '\'', '*'])
    }
    let text = text_files::decode_lossy(file).replace('\0', "");
    let lines = text.lines().map(str::trim).filter(|line| !line.starts_with('#') && !line.ends_with(':'));
    let parts = lines.flat_map(|line| line.split([',', '[', ']', '{', '}']).chain([line])).map(value);
    let values: BTreeSet<&str> = parts.filter(|part| part.len() >= UNPARSED_BYTES_MIN).collect();
    values.into_iter().map(str::to_owned).collect()
}

fn collect_by_key(value: &Value, found: &mut Vec<String>) {
    value.as_array().into_iter().flatten().for_each(|item| collect_by_key(item, found));
    for (key, inner) in value.as_object().into_iter().flatten() {
        let key = key.to_ascii_lowercase();
        // These name a Secret, and an error about a missing Secret is useless without the name.
        let is_reference = key.starts_with("existing")
            || ["name", "ref", "pullsecrets"].iter().any(|end| key.ends_with(end));
        if is_secret_name(&key) && !is_reference {
            found.extend(scalars(inner));
        } else {
            collect_by_key(inner, found);
        }
    }
}

/// Writes the data of a Secret in the one way that the server keeps it.
pub(super) fn settle(key: &ObjectKey, body: &mut Value) {
    let Value::Object(body) = body else { return };
    if !key.is_secret() {
        return;
    }
    let plain = match body.remove("stringData") {
        Some(Value::Object(plain)) => plain,
        _ => Map::new(),
    };
    if let Some(Value::Object(data)) = body.get_mut("data") {
        for value in data.values_mut() {
            if let Value::String(text) = value {
                text.retain(|c| !c.is_whitespace());
            }
        }
    }
    if !plain.is_empty() {
        let data = body.entry("data").or_insert_with(|| Value::Object(Map::new()));
        if let Value::Object(data) = data {
            let encoded = |value: Value| match value {
                Value::String(text) => STANDARD.encode(text).into(),
                other => other,
            };
            data.extend(plain.into_iter().map(|(name, value)| (name, encoded(value))));
        }
    }
}

/// The body of an object, settled.
pub(super) fn settled(object: &Object) -> Value {
    let mut body = object.body.clone();
    settle(&object.key, &mut body);
    body
}

/// The values of a settled Secret, in the clear: what logs must not show.
pub(super) fn values(body: &Value) -> Vec<String> {
    let data = body.get("data").and_then(Value::as_object).into_iter().flat_map(Map::values);
    let decoded = data.filter_map(Value::as_str).filter_map(|text| STANDARD.decode(text).ok());
    decoded.filter_map(|bytes| String::from_utf8(bytes).ok()).collect()
}

/// A settled object as others may see it. Of a Secret everything is hidden that is not known to be harmless; `before` tells
/// which of it changes.
pub(super) fn masked(key: &ObjectKey, body: &Value, before: Option<&Value>) -> Value {
    if !key.is_secret() {
        return body.clone();
    }
    let hidden = |pointer: &str| {
        let fields = body.pointer(pointer)?.as_object()?;
        let earlier = |name: &String| before?.pointer(pointer)?.get(name);
        let mask = |(name, value): (&String, &Value)| {
            let is_changed = earlier(name).is_some_and(|earlier| earlier != value);
            (name.clone(), Value::from(if is_changed { MASK_CHANGED } else { MASK }))
        };
        Some(fields.iter().map(mask).collect::<Map<_, _>>())
    };
    without_nulls(json!({
        "apiVersion": body["apiVersion"],
        "kind": body["kind"],
        "type": body["type"],
        "immutable": body["immutable"],
        "metadata": {
            "name": body["metadata"]["name"],
            "namespace": body["metadata"]["namespace"],
            "labels": body["metadata"]["labels"],
            // `kubectl apply` keeps a copy of the data in one of them.
            "annotations": hidden("/metadata/annotations"),
        },
        "data": hidden("/data"),
    }))
}
