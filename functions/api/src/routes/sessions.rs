//! The caller's own sessions.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::formats::ids::SessionId;
use plumbline_core::identity::sessions::{self, SessionView};
use plumbline_core::platform::page::Page;

use crate::body::{PageQuery, Path, Query};
use crate::caller::Own;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_sessions, revoke_session]
}

/// List the caller's active sessions, newest first.
#[utoipa::path(get, path = "/sessions", tag = "auth", params(PageQuery),
    responses((status = 200, body = Page<SessionView>)))]
async fn list_sessions(
    State(deps): State<Deps>,
    Own(bearer): Own,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<SessionView>>, Problem> {
    Ok(Json(sessions::own::list(&deps, &bearer, query.page(&deps)).await?))
}

/// Revoke one of the caller's sessions and its tokens.
#[utoipa::path(delete, path = "/sessions/{id}", tag = "auth", params(("id" = Uuid, Path)), responses((status = 204)))]
async fn revoke_session(
    State(deps): State<Deps>,
    Own(bearer): Own,
    Path(id): Path<SessionId>,
) -> Result<StatusCode, Problem> {
    sessions::own::end(&deps, &bearer, id).await?;
    Ok(StatusCode::NO_CONTENT)
}
