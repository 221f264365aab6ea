//! Who looks at what right now.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::identity::presence::{self, PresenceView};
use plumbline_core::platform::page::Page;
use serde::Deserialize;

use crate::body::{Body, PageQuery, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_presence, report_presence]
}

/// The business unit that the caller is viewing.
#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct Ping {
    /// A business unit slug, or `all` for superadmins. Defaults to the request's business unit.
    #[serde(default)]
    bu_slug: Option<String>,
}

/// List users active in the last minute in the caller's business units. Superadmins see all users.
#[utoipa::path(get, path = "/presence", tag = "presence", params(PageQuery),
    responses((status = 200, body = Page<PresenceView>)))]
async fn list_presence(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<PresenceView>>, Problem> {
    Ok(Json(presence::service::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Report that the caller is active. Send this request every 30 seconds.
#[utoipa::path(post, path = "/presence", tag = "presence", request_body = Ping, responses((status = 204)))]
async fn report_presence(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(ping): Body<Ping>,
) -> Result<StatusCode, Problem> {
    presence::service::ping(&deps, &ctx, ping.bu_slug.as_deref()).await?;
    Ok(StatusCode::NO_CONTENT)
}
