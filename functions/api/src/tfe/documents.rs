//! JSON:API responses.

use axum::body::Body;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::requests::Paging;

const MEDIA_TYPE: &str = "application/vnd.api+json";

/// A resource object.
#[derive(Clone, Debug, Serialize)]
pub struct Resource {
    #[serde(rename = "type")]
    kind: &'static str,
    id: String,
    attributes: Value,
    #[serde(skip_serializing_if = "Map::is_empty")]
    relationships: Map<String, Value>,
}

impl Resource {
    /// `attributes` is an object with kebab-case keys.
    pub fn new(kind: &'static str, id: impl Into<String>, attributes: Value) -> Self {
        Self { kind, id: id.into(), attributes, relationships: Map::new() }
    }

    /// Adds a to-one relationship.
    #[must_use]
    pub fn related(mut self, name: &str, kind: &str, id: impl Into<String>) -> Self {
        let id: String = id.into();
        self.relationships.insert(name.into(), json!({ "data": { "type": kind, "id": id } }));
        self
    }

    /// Adds a to-many relationship.
    #[must_use]
    pub(crate) fn related_to_all(mut self, name: &str, resources: &[Self]) -> Self {
        let data: Vec<Value> =
            resources.iter().map(|one| json!({ "type": one.kind, "id": one.id })).collect();
        self.relationships.insert(name.into(), json!({ "data": data }));
        self
    }
}

/// A response with one resource or a list.
#[derive(Clone, Debug)]
pub struct Document {
    status: StatusCode,
    body: Value,
}

impl Document {
    pub fn one(resource: Resource) -> Self {
        Self { status: StatusCode::OK, body: json!({ "data": resource }) }
    }

    /// A whole list as a single page.
    pub fn all(resources: Vec<Resource>) -> Self {
        let total = resources.len();
        Self::page(resources, Paging { number: 1, size: total.max(1) }, total)
    }

    /// The resources of one page, out of `total`.
    pub fn page(resources: Vec<Resource>, paging: Paging, total: usize) -> Self {
        let (number, pages) = (paging.number, total.div_ceil(paging.size).max(1));
        let pagination = json!({
            "current-page": number,
            "page-size": paging.size,
            "prev-page": (number > 1).then(|| number - 1),
            "next-page": (number < pages).then(|| number + 1),
            "total-pages": pages,
            "total-count": total,
        });
        Self {
            status: StatusCode::OK,
            body: json!({ "data": resources, "meta": { "pagination": pagination } }),
        }
    }

    #[must_use]
    pub(crate) fn including(mut self, resources: Vec<Resource>) -> Self {
        if !resources.is_empty() {
            self.body["included"] = json!(resources);
        }
        self
    }

    /// Responds with status 201.
    #[must_use]
    pub fn created(self) -> Self {
        Self { status: StatusCode::CREATED, ..self }
    }
}

impl IntoResponse for Document {
    fn into_response(self) -> Response {
        (self.status, [(header::CONTENT_TYPE, MEDIA_TYPE)], self.body.to_string()).into_response()
    }
}

/// Rewrites a problem document as JSON:API errors, with the slug as `code`. Other responses pass unchanged.
pub(super) async fn convert_problem(response: Response) -> Response {
    if response.headers().get(header::CONTENT_TYPE).is_none_or(|kind| kind != "application/problem+json") {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    let bytes = axum::body::to_bytes(body, usize::MAX).await.unwrap_or_default();
    let problem: Value = serde_json::from_slice(&bytes).unwrap_or_default();
    let error = json!({
        "status": parts.status.as_str(),
        "code": problem["type"].as_str().and_then(|kind| kind.rsplit(':').next()),
        "title": problem["title"],
        "detail": problem["detail"].as_str().unwrap_or_default(),
    });
    parts.headers.remove(header::CONTENT_LENGTH);
    parts.headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(MEDIA_TYPE));
    Response::from_parts(parts, Body::from(json!({ "errors": [error] }).to_string()))
}
