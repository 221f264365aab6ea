//! What a client requests first: the host's services and the API version.

use axum::Json;
use axum::http::StatusCode;
use serde_json::{Value, json};

use super::{Access, PREFIX, Route, Subject, handler};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("GET", "/ping", Access::Open, Subject::Listed, handler!(ping))]
}

/// `/.well-known/terraform.json`. Its URLs are relative, so that it is valid under every name of this host.
pub(super) async fn services() -> Json<Value> {
    let api = format!("{PREFIX}/");
    Json(json!({
        "state.v2": api,
        "tfe.v2": api,
        "tfe.v2.1": api,
        "tfe.v2.2": api,
    }))
}

/// Clients read only the headers.
async fn ping() -> StatusCode {
    StatusCode::NO_CONTENT
}
