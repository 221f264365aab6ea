//! What a client requests first: the host's services and the API version.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::identity::terraform_logins;
use serde_json::{Value, json};

use super::{Access, PREFIX, Route, Subject, handler};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("GET", "/ping", Access::Open, Subject::Listed, handler!(ping))]
}

/// `/.well-known/terraform.json`. API URLs are relative, so that they are valid under every name of this host.
pub(super) async fn services(State(deps): State<Deps>) -> Json<Value> {
    let api = format!("{PREFIX}/");
    Json(json!({
        "login.v1": terraform_logins::discovery(&deps.public_url),
        "modules.v1": "/api/registry/v1/modules/",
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
