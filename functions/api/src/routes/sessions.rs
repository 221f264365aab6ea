//! The caller's own sessions.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::formats::ids::SessionId;
use plumbline_core::identity::sessions::{self, SessionView};
use plumbline_core::platform::page::{Page, PageRequest};
use serde::Deserialize;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;
use uuid::Uuid;

use crate::body::{Path, Query};
use crate::caller::Own;
use crate::problem::Problem;

pub(super) fn routes() -> OpenApiRouter<Deps> {
    OpenApiRouter::new().routes(routes!(list_sessions)).routes(routes!(revoke_session))
}

#[derive(Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct ListQuery {
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// List the caller's active sessions, newest first.
#[utoipa::path(get, path = "/sessions", tag = "auth", params(ListQuery),
    responses((status = 200, body = Page<SessionView>)))]
async fn list_sessions(
    State(deps): State<Deps>,
    Own(bearer): Own,
    Query(query): Query<ListQuery>,
) -> Result<Json<Page<SessionView>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    Ok(Json(sessions::own::list(&deps, &bearer, page).await?))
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
