//! Removing objects, and what they own.
//!
//! Dependents go at once, whether the client asks for the foreground or the background; with `Orphan` they stay.

use std::sync::Arc;

use axum::Json;
use axum::response::{IntoResponse as _, Response};
use chrono::{SecondsFormat, Utc};
use serde_json::{Value, json};

use super::Request;
use super::reading::find;
use crate::failure::Failure;
use crate::kinds::NAMESPACES;
use crate::store::{Contents, Key, Store};
use crate::target::parse_body;

/// Removes the object that the path names.
pub(super) fn delete(store: &Store, request: &Request) -> Result<Response, Failure> {
    let options = options(request)?;
    store.with(|contents| {
        let object = Arc::clone(find(contents, request)?);
        delete_one(contents, request, &object, &options)
    })
}

/// Removes everything that the selectors choose.
pub(super) fn delete_collection(store: &Store, request: &Request) -> Result<Response, Failure> {
    let (options, selector) = (options(request)?, request.query.selector()?);
    if request.target.kind.is_namespaced && request.target.namespace.is_none() {
        return Err(Failure::method_not_allowed());
    }
    store.with(|contents| {
        let resource = request.target.kind.resource();
        let chosen = contents.list(&resource, request.target.namespace.as_deref());
        let chosen: Vec<Arc<Value>> = chosen
            .filter(|(_, object)| selector.matches(object))
            .map(|(_, object)| Arc::clone(object))
            .collect();
        for object in &chosen {
            delete_one(contents, request, object, &options)?;
        }
        Ok(Json(json!({ "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success" }))
            .into_response())
    })
}

/// They come in the body or in the query.
fn options(request: &Request) -> Result<Value, Failure> {
    let mut options = if request.body.is_empty() { json!({}) } else { parse_body(&request.body)? };
    if !options.is_object() {
        return Err(Failure::bad_request("the options for deleting are no object of JSON"));
    }
    if let Some(policy) = request.query.0.get("propagationPolicy") {
        options["propagationPolicy"] = json!(policy);
    }
    if request.query.is_dry_run() {
        options["dryRun"] = json!(["All"]);
    }
    Ok(options)
}

fn delete_one(
    contents: &mut Contents,
    request: &Request,
    object: &Value,
    options: &Value,
) -> Result<Response, Failure> {
    let (kind, metadata) = (&request.target.kind, &object["metadata"]);
    let name = metadata["name"].as_str().unwrap_or_default();
    let expected = &options["preconditions"];
    for field in ["uid", "resourceVersion"] {
        if !expected[field].is_null() && expected[field] != metadata[field] {
            let why = format!("the {field} in the precondition is not that of the object");
            return Err(Failure::conflict(kind, name, &why));
        }
    }
    let place = metadata["namespace"].as_str().unwrap_or_default().to_owned();
    let key = Key { resource: kind.resource(), namespace: place, name: name.to_owned() };
    let is_dry_run = options["dryRun"].as_array().is_some_and(|stages| !stages.is_empty());
    if is_dry_run {
        return Ok(success(request, metadata));
    }
    if metadata["finalizers"].as_array().is_some_and(|finalizers| !finalizers.is_empty()) {
        // Whoever set them removes them, and with the last one the object.
        let mut marked = object.clone();
        if marked["metadata"]["deletionTimestamp"].is_null() {
            marked["metadata"]["deletionTimestamp"] =
                json!(Utc::now().to_rfc3339_opts(SecondsFormat::Secs, true));
        }
        let kept = contents.put(key, marked)?;
        return Ok(Json(&*kept).into_response());
    }
    if options["propagationPolicy"] == "Orphan" {
        contents.remove(&key)?;
    } else {
        remove_with_dependents(contents, &key)?;
    }
    Ok(success(request, metadata))
}

fn success(request: &Request, metadata: &Value) -> Response {
    let kind = &request.target.kind;
    let details =
        json!({ "name": metadata["name"], "group": kind.group, "kind": kind.plural, "uid": metadata["uid"] });
    Json(json!({ "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "details": details }))
        .into_response()
}

/// Removes an object after all that it owns, and a namespace after all that is in it: whoever is killed in between leaves
/// an owner that can be removed again.
pub(crate) fn remove_with_dependents(contents: &mut Contents, key: &Key) -> std::io::Result<()> {
    let mut found = vec![key.clone()];
    let mut looked_at = 0;
    while let Some(owner) = found.get(looked_at).cloned() {
        looked_at += 1;
        let Some(object) = contents.get(&owner) else { continue };
        let uid = object["metadata"]["uid"].clone();
        let is_within = |key: &Key| owner.resource == NAMESPACES && key.namespace == owner.name;
        let is_owned = |object: &Value| {
            let owners = object["metadata"]["ownerReferences"].as_array();
            owners.is_some_and(|owners| owners.iter().any(|reference| reference["uid"] == uid))
        };
        let dependents = contents.all().filter(|(key, object)| is_within(key) || is_owned(object));
        let dependents: Vec<Key> = dependents.map(|(key, _)| key.clone()).collect();
        found.extend(dependents.into_iter().filter(|key| !found.contains(key)).collect::<Vec<_>>());
    }
    found.iter().rev().try_for_each(|key| contents.remove(key))
}
