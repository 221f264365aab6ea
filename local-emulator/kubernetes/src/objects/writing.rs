//! Making and changing objects. Everything between reading the old object and keeping the new one happens under the lock.

use std::sync::Arc;

use axum::Json;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use chrono::{SecondsFormat, Utc};
use serde_json::{Value, json};

use super::Request;
use super::reading::find;
use crate::defaults;
use crate::failure::Failure;
use crate::kinds::NAMESPACES;
use crate::patches::{json, ownership, strategic};
use crate::rules::{self, check_shape};
use crate::store::{Contents, Key, Store};
use crate::target::parse_body;

/// Metadata that clients do not decide.
const SERVER_METADATA: [&str; 4] = ["uid", "creationTimestamp", "deletionTimestamp", "generation"];

/// Makes an object that is not there yet.
pub(super) fn create(store: &Store, request: &Request) -> Result<Response, Failure> {
    let mut object = parse_body(&request.body)?;
    check_shape(&object)?;
    complete_name(&mut object);
    let manager = request.query.manager(&request.headers);
    store.with(|contents| {
        object["metadata"]["managedFields"] = json!([]);
        ownership::note_update(&json!({}), &mut object, &manager);
        insert(contents, request, object)
    })
}

/// Replaces an object by what the client sent.
pub(super) fn replace(store: &Store, request: &Request) -> Result<Response, Failure> {
    let mut new = parse_body(&request.body)?;
    check_shape(&new)?;
    let manager = request.query.manager(&request.headers);
    store.with(|contents| {
        let old = Arc::clone(find(contents, request)?);
        new["metadata"]["managedFields"] = old["metadata"]["managedFields"].clone();
        ownership::note_update(&old, &mut new, &manager);
        update(contents, request, &old, new)
    })
}

/// Changes an object by a patch of one of four kinds. Applying makes an object that is not there.
pub(super) fn patch(store: &Store, request: &Request) -> Result<Response, Failure> {
    let content_type = request.headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let content_type = content_type.unwrap_or_default().split(';').next().unwrap_or_default().trim();
    let patch = parse_body(&request.body)?;
    let manager = request.query.manager(&request.headers);
    store.with(|contents| {
        if content_type == "application/apply-patch+yaml" {
            check_shape(&patch)?;
            return apply(contents, request, &patch, &manager);
        }
        let old = Arc::clone(find(contents, request)?);
        let mut new = Value::clone(&old);
        match content_type {
            "application/json-patch+json" => {
                json::operate(&mut new, &patch).map_err(Failure::bad_request)?;
            }
            "application/merge-patch+json" => json_patch::merge(&mut new, &patch),
            "application/strategic-merge-patch+json" => strategic::merge(&mut new, &patch),
            other => return Err(Failure::unsupported_media(other)),
        }
        check_shape(&new)?;
        new["metadata"]["managedFields"] = old["metadata"]["managedFields"].clone();
        ownership::note_update(&old, &mut new, &manager);
        update(contents, request, &old, new)
    })
}

fn apply(
    contents: &mut Contents,
    request: &Request,
    configuration: &Value,
    manager: &str,
) -> Result<Response, Failure> {
    let (kind, is_forced) = (&request.target.kind, request.query.is_set("force"));
    let name = request.target.name.as_deref().unwrap_or_default();
    let old = contents.get(&request.target.key(name)).cloned();
    let live = old.as_deref().cloned().unwrap_or_else(|| json!({ "metadata": { "name": name } }));
    let applied = ownership::apply(&live, configuration, manager, is_forced)
        .map_err(|owned| Failure::owned_by_others(kind, name, &owned))?;
    match old {
        Some(old) => update(contents, request, &old, applied),
        None => insert(contents, request, applied),
    }
}

fn insert(contents: &mut Contents, request: &Request, mut object: Value) -> Result<Response, Failure> {
    let kind = &request.target.kind;
    check_address(request, &mut object)?;
    let name = object["metadata"]["name"].as_str().unwrap_or_default().to_owned();
    let key = request.target.key(&name);
    if kind.is_namespaced {
        check_namespace(contents, &key.namespace)?;
    }
    if contents.get(&key).is_some() {
        return Err(Failure::already_exists(kind, &name));
    }
    if let Some(members) = object.as_object_mut() {
        members.remove("status");
    }
    defaults::fill(&kind.kind, &mut object);
    rules::check(kind, None, &object)?;
    begin(&mut object);
    keep(contents, request, key, object, StatusCode::CREATED)
}

fn update(
    contents: &mut Contents,
    request: &Request,
    old: &Value,
    mut new: Value,
) -> Result<Response, Failure> {
    let kind = &request.target.kind;
    let name = request.target.name.as_deref().unwrap_or_default();
    check_address(request, &mut new)?;
    let expected = &new["metadata"]["resourceVersion"];
    if !expected.is_null() && expected != "" && *expected != old["metadata"]["resourceVersion"] {
        let why =
            "the object has been modified; please apply your changes to the latest version and try again";
        return Err(Failure::conflict(kind, name, why));
    }
    if request.target.subresource.is_some() {
        let status = new["status"].take();
        new = old.clone();
        new["status"] = status;
    } else {
        new["status"] = old["status"].clone();
        defaults::fill(&kind.kind, &mut new);
        for field in SERVER_METADATA {
            new["metadata"][field] = old["metadata"][field].clone();
        }
        rules::check(kind, Some(old), &new)?;
    }
    new["metadata"]["resourceVersion"] = old["metadata"]["resourceVersion"].clone();
    drop_absent(&mut new);
    if new == *old {
        return Ok(Json(new).into_response());
    }
    if is_another_specification(old, &new) {
        new["metadata"]["generation"] = json!(old["metadata"]["generation"].as_i64().unwrap_or(0) + 1);
    }
    let key = request.target.key(name);
    let was_last_finalizer = !new["metadata"]["deletionTimestamp"].is_null()
        && new["metadata"]["finalizers"].as_array().is_none_or(Vec::is_empty);
    if was_last_finalizer && !request.query.is_dry_run() {
        super::remove_with_dependents(contents, &key)?;
        return Ok(Json(new).into_response());
    }
    keep(contents, request, key, new, StatusCode::OK)
}

fn keep(
    contents: &mut Contents,
    request: &Request,
    key: Key,
    object: Value,
    code: StatusCode,
) -> Result<Response, Failure> {
    if request.query.is_dry_run() {
        return Ok((code, Json(object)).into_response());
    }
    let kept = contents.put(key, object)?;
    Ok((code, Json(&*kept)).into_response())
}

/// The object must be of the kind and at the place that the path names.
fn check_address(request: &Request, object: &mut Value) -> Result<(), Failure> {
    let kind = &request.target.kind;
    for (field, expected) in [("apiVersion", kind.api_version()), ("kind", kind.kind.clone())] {
        match &object[field] {
            Value::Null => object[field] = json!(expected),
            given if *given == expected => {}
            given => {
                let message = format!("the object's {field} is {given}, and the path is for {expected}");
                return Err(Failure::bad_request(message));
            }
        }
    }
    let places = [("name", &request.target.name), ("namespace", &request.target.namespace)];
    for (field, expected) in places {
        let Some(expected) = expected else { continue };
        match object["metadata"][field].as_str() {
            None | Some("") => object["metadata"][field] = json!(expected),
            Some(given) if given == expected => {}
            Some(given) => {
                let message = format!(
                    "the {field} of the object ({given}) does not match that of the request ({expected})"
                );
                return Err(Failure::bad_request(message));
            }
        }
    }
    Ok(())
}

fn check_namespace(contents: &Contents, namespace: &str) -> Result<(), Failure> {
    let key = namespace_key(namespace);
    if contents.get(&key).is_some() {
        return Ok(());
    }
    let kind = crate::target::find_kind(contents, |kind| kind.resource() == NAMESPACES);
    Err(Failure::not_found(&kind.expect("namespaces are built in"), namespace))
}

fn namespace_key(name: &str) -> Key {
    Key { resource: NAMESPACES.to_owned(), namespace: String::new(), name: name.to_owned() }
}

/// Makes the namespace if it is not there.
pub(crate) fn ensure_namespace(contents: &mut Contents, name: &str) -> std::io::Result<()> {
    let key = namespace_key(name);
    if contents.get(&key).is_some() {
        return Ok(());
    }
    let mut object = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name } });
    defaults::fill("Namespace", &mut object);
    begin(&mut object);
    contents.put(key, object).map(drop)
}

/// What a new object gets.
pub(crate) fn begin(object: &mut Value) {
    let random = rand::random::<[u16; 8]>().map(|word| format!("{word:04x}"));
    let [a, b, c, d, e, f, g, h] = &random;
    let metadata = &mut object["metadata"];
    metadata["uid"] = json!(format!("{a}{b}-{c}-{d}-{e}-{f}{g}{h}"));
    metadata["creationTimestamp"] = json!(Utc::now().to_rfc3339_opts(SecondsFormat::Secs, true));
    metadata["generation"] = json!(1);
}

fn complete_name(object: &mut Value) {
    let metadata = &mut object["metadata"];
    if let (None, Some(start)) = (metadata["name"].as_str(), metadata["generateName"].as_str()) {
        metadata["name"] = json!(format!("{start}{:05x}", rand::random::<u32>() & 0xf_ffff));
    }
}

fn drop_absent(object: &mut Value) {
    if object["status"].is_null() {
        object.as_object_mut().and_then(|members| members.remove("status"));
    }
    if let Some(metadata) = object["metadata"].as_object_mut() {
        metadata.retain(|_, value| !value.is_null());
    }
}

fn is_another_specification(old: &Value, new: &Value) -> bool {
    let specification = |object: &Value| {
        let members = object.as_object().into_iter().flatten();
        let members = members.filter(|(name, _)| !matches!(name.as_str(), "metadata" | "status"));
        members.map(|(name, value)| (name.clone(), value.clone())).collect::<Vec<_>>()
    };
    specification(old) != specification(new)
}
