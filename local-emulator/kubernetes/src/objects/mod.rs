//! The verbs: what each method does to objects.

mod deleting;
mod reading;
mod watching;
mod writing;

use axum::body::Bytes;
use axum::http::{HeaderMap, Method};
use axum::response::Response;

use crate::failure::Failure;
use crate::routes::Cluster;
use crate::target::{Query, Target};

pub(crate) use deleting::remove_with_dependents;
pub(crate) use writing::{begin, ensure_namespace};

/// One request to a resource or an object.
pub(crate) struct Request {
    pub target: Target,
    pub query: Query,
    pub headers: HeaderMap,
    pub body: Bytes,
}

/// Does what the method says.
pub(crate) fn answer(cluster: &Cluster, method: &Method, request: &Request) -> Result<Response, Failure> {
    let store = &cluster.store;
    match (method, request.target.name.is_some()) {
        (&Method::GET, _) if request.query.is_set("watch") => watching::watch(cluster, request),
        (&Method::GET, true) => reading::get(store, request),
        (&Method::GET, false) => reading::list(store, request),
        (&Method::POST, false) => writing::create(store, request),
        (&Method::PUT, true) => writing::replace(store, request),
        (&Method::PATCH, true) => writing::patch(store, request),
        (&Method::DELETE, true) => deleting::delete(store, request),
        (&Method::DELETE, false) => deleting::delete_collection(store, request),
        _ => Err(Failure::method_not_allowed()),
    }
}
