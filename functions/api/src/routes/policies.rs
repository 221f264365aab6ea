//! Policies of a business unit, and trying them. They are evaluated elsewhere: by short tasks and by executors.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::policies::{
    NewPolicy, Policy, PolicyChange, PolicyVersion, PolicyVersionSource, PolicyWithSource, TestPolicies,
    VerifyPolicy, service, trials,
};
use plumbline_core::formats::ids::PolicyId;
use plumbline_core::platform::page::{Page, PageRequest};
use serde::Deserialize;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;
use uuid::Uuid;

use super::workspaces::TaskAccepted;
use crate::body::{Body, Path, Query};
use crate::caller::Caller;
use crate::etag::{self, IfMatch};
use crate::idempotency::{Created, Once, OnceByPath};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> OpenApiRouter<Deps> {
    OpenApiRouter::new()
        .routes(routes!(list, create))
        .routes(routes!(test))
        .routes(routes!(verify))
        .routes(routes!(get, update, delete))
        .routes(routes!(versions))
        .routes(routes!(version))
        .routes(routes!(restore))
}

/// Which page.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListPolicies {
    /// Rows per page.
    limit: Option<i64>,
    /// `next_cursor` of the page before.
    cursor: Option<Uuid>,
}

/// Policies without their texts, newest first.
#[utoipa::path(get, path = "/policies", tag = "policies", params(ListPolicies),
    responses((status = 200, body = Page<Policy>, description = "One page")))]
async fn list(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListPolicies>,
) -> Result<Json<Page<Policy>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    Ok(Json(service::list(&deps, &ctx, page).await?))
}

/// Saves a policy. Runs evaluate it when `check` says `passed`: a task looks at it first, which takes a moment.
#[utoipa::path(post, path = "/policies", tag = "policies", request_body = NewPolicy,
    params(("Idempotency-Key" = Option<String>, Header, description = "Makes a repetition answer what the first did.")),
    responses(
        (status = 201, body = PolicyWithSource, description = "Its first version"),
        (status = 409, description = "Another policy of the unit has this name"),
    ))]
async fn create(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewPolicy>,
) -> Result<Response, Problem> {
    let response = once
        .answer(&deps, &ctx, async |tx, new| {
            let made = service::create(tx, &deps, &ctx, new).await?;
            Ok(Created::at(format!("/api/v1/policies/{}", made.policy.id), made))
        })
        .await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(response)
}

/// One policy as it was saved last, with its version as `ETag`.
#[utoipa::path(get, path = "/policies/{id}", tag = "policies", params(("id" = Uuid, Path)),
    responses((status = 200, body = PolicyWithSource, description = "The policy")))]
async fn get(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<PolicyId>,
) -> Result<Response, Problem> {
    answer(&service::get(&deps, &ctx, id).await?)
}

/// Saves a new version of a policy; what is absent stays. Until its check has passed, runs evaluate the text from before.
#[utoipa::path(put, path = "/policies/{id}", tag = "policies", request_body = PolicyChange,
    params(("id" = Uuid, Path), ("If-Match" = String, Header, description = "The ETag that was edited, or *")),
    responses(
        (status = 200, body = PolicyWithSource, description = "The new version"),
        (status = 409, description = "Another policy of the unit has this name"),
        (status = 412, description = "It was edited meanwhile"),
        (status = 428, description = "If-Match is missing"),
    ))]
async fn update(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<PolicyId>,
    seen: IfMatch,
    Body(change): Body<PolicyChange>,
) -> Result<Response, Problem> {
    let changed = service::update(&deps, &ctx, id, seen.version, change).await?;
    deps.waker.wake(Duration::ZERO).await;
    answer(&changed)
}

/// Deletes a policy. Its versions stay, and restoring one of them brings it back.
#[utoipa::path(delete, path = "/policies/{id}", tag = "policies", params(("id" = Uuid, Path)),
    responses((status = 204, description = "Runs do not evaluate it any more")))]
async fn delete(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<PolicyId>,
) -> Result<StatusCode, Problem> {
    service::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// The newest 200 versions of a policy without their texts, also of one that was deleted.
#[utoipa::path(get, path = "/policies/{id}/versions", tag = "policies", params(("id" = Uuid, Path)),
    responses((status = 200, body = Vec<PolicyVersion>, description = "Newest first")))]
async fn versions(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<PolicyId>,
) -> Result<Json<Vec<PolicyVersion>>, Problem> {
    Ok(Json(service::versions(&deps, &ctx, id).await?))
}

/// One version of a policy with its text.
#[utoipa::path(get, path = "/policies/{id}/versions/{version}", tag = "policies",
    params(("id" = Uuid, Path), ("version" = i32, Path)),
    responses((status = 200, body = PolicyVersionSource, description = "The version")))]
async fn version(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, version)): Path<(PolicyId, i32)>,
) -> Result<Json<PolicyVersionSource>, Problem> {
    Ok(Json(service::version(&deps, &ctx, id, version).await?))
}

/// Saves an older version once more, as the newest. Brings back a policy that was deleted.
#[utoipa::path(post, path = "/policies/{id}/versions/{version}/restore", tag = "policies",
    params(("id" = Uuid, Path), ("version" = i32, Path),
        ("Idempotency-Key" = Option<String>, Header, description = "Makes a repetition answer what the first did.")),
    responses(
        (status = 201, body = PolicyWithSource, description = "The new version"),
        (status = 409, description = "Another policy has taken the name of the deleted one"),
    ))]
async fn restore(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, version)): Path<(PolicyId, i32)>,
    OnceByPath(once): OnceByPath,
) -> Result<Response, Problem> {
    let response = once
        .answer(&deps, &ctx, async |tx, ()| {
            let restored = service::restore(tx, &deps, &ctx, id, version).await?;
            Ok(Created::at(format!("/api/v1/policies/{id}"), restored))
        })
        .await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(response)
}

/// Evaluates policies over the plan of a run, or over one that is sent along, without consequences.
#[utoipa::path(post, path = "/policies/test", tag = "policies", request_body = TestPolicies,
    params(("Idempotency-Key" = Option<String>, Header, description = "Makes a repetition answer what the first did.")),
    responses((status = 202, body = TaskAccepted, description = "A task evaluates them; its result has what they found")))]
async fn test(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<TestPolicies>,
) -> Result<Response, Problem> {
    let response = once
        .answer(&deps, &ctx, async |tx, request| {
            Ok(TaskAccepted::later(trials::request_test(tx, &deps, &ctx, request).await?))
        })
        .await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(response)
}

/// Runs the unit tests of a policy, saved or not.
#[utoipa::path(post, path = "/policies/verify", tag = "policies", request_body = VerifyPolicy,
    params(("Idempotency-Key" = Option<String>, Header, description = "Makes a repetition answer what the first did.")),
    responses((status = 202, body = TaskAccepted, description = "A task runs them; its result says how each ended")))]
async fn verify(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<VerifyPolicy>,
) -> Result<Response, Problem> {
    let response = once
        .answer(&deps, &ctx, async |tx, request| {
            Ok(TaskAccepted::later(trials::request_verification(tx, &deps, &ctx, request).await?))
        })
        .await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(response)
}

fn answer(policy: &PolicyWithSource) -> Result<Response, Problem> {
    etag::respond(&HeaderMap::new(), policy, Some(policy.policy.newest.version))
}
