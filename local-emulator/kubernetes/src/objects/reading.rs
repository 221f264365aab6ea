//! Getting one object and listing many, page by page.

use std::sync::Arc;

use axum::Json;
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};

use super::Request;
use crate::failure::Failure;
use crate::store::{Contents, Key, Store};
use crate::table;

const META: &str = "meta.k8s.io/v1";

/// One object, or a table with one line.
pub(super) fn get(store: &Store, request: &Request) -> Result<Response, Failure> {
    let object = store.with(|contents| find(contents, request).cloned())?;
    if table::is_wanted(&request.headers) {
        return Ok(Json(table::of(&request.target.kind, &[object], json!({}))).into_response());
    }
    Ok(Json(&*object).into_response())
}

/// The object that the path names.
pub(super) fn find<'a>(contents: &'a Contents, request: &Request) -> Result<&'a Arc<Value>, Failure> {
    let name = request.target.name.as_deref().unwrap_or_default();
    contents.get(&request.target.key(name)).ok_or_else(|| Failure::not_found(&request.target.kind, name))
}

/// What the selectors choose. A page that is not the last one names where the next begins; what changed in between is seen.
pub(super) fn list(store: &Store, request: &Request) -> Result<Response, Failure> {
    let (kind, selector) = (&request.target.kind, request.query.selector()?);
    let after = match request.query.text("continue") {
        "" => None,
        token => Some(read_token(token).ok_or_else(Failure::expired)?),
    };
    let limit = request.query.number("limit").filter(|limit| *limit > 0).unwrap_or(u64::MAX);
    let (mut items, mut next) = (Vec::new(), None);
    let revision = store.with(|contents| {
        let resource = kind.resource();
        let chosen = contents.list(&resource, request.target.namespace.as_deref()).filter(|(key, object)| {
            after.as_ref().is_none_or(|after| *key > after) && selector.matches(object)
        });
        let mut last = None;
        for (key, object) in chosen {
            if items.len() as u64 == limit {
                next = last.map(write_token);
                break;
            }
            items.push(Arc::clone(object));
            last = Some(key);
        }
        contents.revision()
    });
    let metadata = json!({ "resourceVersion": revision.to_string(), "continue": next.unwrap_or_default() });
    if table::is_wanted(&request.headers) {
        return Ok(Json(table::of(kind, &items, metadata)).into_response());
    }
    if wants_metadata(&request.headers) {
        let bare = |item: &Arc<Value>| json!({ "kind": "PartialObjectMetadata", "apiVersion": META, "metadata": item["metadata"] });
        let items: Vec<Value> = items.iter().map(bare).collect();
        let list = json!({
            "kind": "PartialObjectMetadataList", "apiVersion": META, "metadata": metadata, "items": items,
        });
        return Ok(Json(list).into_response());
    }
    let items: Vec<&Value> = items.iter().map(|item| &**item).collect();
    let list_kind = format!("{}List", kind.kind);
    Ok(Json(
        json!({ "kind": list_kind, "apiVersion": kind.api_version(), "metadata": metadata, "items": items }),
    )
    .into_response())
}

/// Whether the client asks for names and labels alone.
fn wants_metadata(headers: &HeaderMap) -> bool {
    let accept = headers.get(header::ACCEPT).and_then(|accept| accept.to_str().ok());
    accept.is_some_and(|accept| accept.contains("as=PartialObjectMetadataList"))
}

fn write_token(key: &Key) -> String {
    URL_SAFE_NO_PAD.encode(json!(key).to_string())
}

fn read_token(token: &str) -> Option<Key> {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(token).ok()?).ok()
}
