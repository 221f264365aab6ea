//! Tells a client that the object it has just edited is managed by a setup file.

use axum::extract::{MatchedPath, Request, State};
use axum::http::{HeaderValue, Method};
use axum::middleware::Next;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::orchestration::setups::records;
use plumbline_core::platform::access::Ctx;

use super::kinds::{has, is_item};

/// The routes below a workspace that edit fields of its entry.
const WORKSPACE_PARTS: &str = "aws-profiles backend description execution-mode executor-profile upload-mode";

/// Middleware that puts the file's name in the response header `Plumbline-Setup-File`.
pub(crate) async fn announce_file(State(deps): State<Deps>, request: Request, next: Next) -> Response {
    let edit = edited_object(&request)
        .and_then(|id| Some((id.to_lowercase(), request.extensions().get::<Ctx>()?.clone())));
    let mut response = next.run(request).await;
    // The edit is committed, so a failed lookup must not fail the request.
    if let Some((id, ctx)) = edit.filter(|_| response.status().is_success())
        && let Ok(Some(file)) = records::find_file(&deps, &ctx, &id).await
        && let Ok(file) = HeaderValue::from_bytes(file.as_bytes())
    {
        response.headers_mut().insert("plumbline-setup-file", file);
    }
    response
}

fn edited_object(request: &Request) -> Option<&str> {
    if ![Method::PUT, Method::PATCH, Method::DELETE].contains(request.method()) {
        return None;
    }
    let route = request.extensions().get::<MatchedPath>()?.as_str().strip_prefix("/api/v1")?;
    let from_end = match route {
        "/teams/{id}/members/{user_id}" => 2,
        "/variable-sets/{id}/workspaces/{workspace_id}" => 0,
        _ if route.strip_prefix("/workspaces/{id}/").is_some_and(|part| has(WORKSPACE_PARTS, part)) => 1,
        _ if is_item(route) => route.rsplit('/').position(|part| part.starts_with('{')).unwrap_or(0),
        _ => return None,
    };
    request.uri().path().rsplit('/').nth(from_end)
}
