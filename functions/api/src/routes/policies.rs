//! Policies of a business unit, and trying them. They are evaluated elsewhere: by short tasks and by executors.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::gates;
use plumbline_core::delivery::policies::{
    NewPolicy, PolicyChange, PolicyVersion, PolicyWithSource, TestPolicies, VerifyPolicy, enforcement,
    service, trials,
};
use plumbline_core::formats::ids::PolicyId;
use plumbline_core::platform::page::Page;

use super::policy_views::{PolicyGate, PolicyVersionView, PolicyView, PolicyWithSourceView};
use super::workspaces::TaskAccepted;
use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::etag::{self, IfMatch};
use crate::idempotency::{Created, Once, OnceByPath};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_policies,
        create_policy,
        get_policy_gate,
        test_policies,
        verify_policy,
        get_policy,
        update_policy,
        delete_policy,
        list_policy_versions,
        get_policy_version,
        restore_policy_version
    ]
}

/// List policies, newest first. The Rego source is omitted.
#[utoipa::path(get, path = "/policies", tag = "policies", params(PageQuery),
    responses((status = 200, body = Page<PolicyView>)))]
async fn list_policies(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<PolicyView>>, Problem> {
    let page = service::list(&deps, &ctx, query.page(&deps)).await?;
    let units: HashSet<_> = page.items.iter().map(|found| found.policy.business_unit_id).collect();
    let conn = deps.db.conn().await?;
    let mut modes = HashMap::new();
    for unit in units {
        modes.insert(unit, gates::service::modes(&conn, unit, &deps.limits).await?.policy);
    }
    Ok(Json(page.map(|found| {
        let mode = modes[&found.policy.business_unit_id];
        PolicyWithSourceView::new(found, mode).view
    })))
}

/// Get the status of the policy gate, and the bundled policies that it uses.
#[utoipa::path(get, path = "/policies/gate", tag = "policies", responses(
    (status = 200, body = PolicyGate),
    (status = 400, description = "The request must select a single business unit."),
))]
async fn get_policy_gate(State(deps): State<Deps>, Caller(ctx): Caller) -> Result<Json<PolicyGate>, Problem> {
    let (mode, bundled_severity) = enforcement::gate(&deps, &ctx).await?;
    Ok(Json(PolicyGate::new(mode, bundled_severity)))
}

/// Create a policy. A background task validates it. `enforcement` reports whether runs evaluate it.
#[utoipa::path(post, path = "/policies", tag = "policies", request_body = NewPolicy,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = PolicyWithSourceView, description = "The first version of the policy."),
        (status = 409, description = "A policy with this name already exists."),
    ))]
async fn create_policy(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewPolicy>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, new| {
        let made = service::create(tx, &deps, &ctx, new).await?;
        let mode = gates::service::modes(tx, made.policy.business_unit_id, &deps.limits).await?.policy;
        Ok(Created::at(format!("/api/v1/policies/{}", made.policy.id), PolicyWithSourceView::new(made, mode)))
    })
    .await
}

/// Get the latest version of a policy. The `ETag` header contains the version.
#[utoipa::path(get, path = "/policies/{id}", tag = "policies", params(("id" = Uuid, Path)),
    responses((status = 200, body = PolicyWithSourceView)))]
async fn get_policy(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<PolicyId>,
) -> Result<Response, Problem> {
    answer(&deps, service::get(&deps, &ctx, id).await?).await
}

/// Update a policy. Omitted fields are unchanged. Runs use the previous source until the new version is validated.
#[utoipa::path(put, path = "/policies/{id}", tag = "policies", request_body = PolicyChange,
    params(("id" = Uuid, Path), ("If-Match" = String, Header)),
    responses(
        (status = 200, body = PolicyWithSourceView, description = "The new version, or the latest if nothing changed."),
        (status = 409, description = "A policy with this name already exists."),
    ))]
async fn update_policy(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<PolicyId>,
    seen: IfMatch,
    Body(change): Body<PolicyChange>,
) -> Result<Response, Problem> {
    let changed = service::update(&deps, &ctx, id, seen.version, change).await?;
    deps.waker.wake(Duration::ZERO).await;
    answer(&deps, changed).await
}

/// Delete a policy. Its versions are kept; restore a version to recover the policy.
#[utoipa::path(delete, path = "/policies/{id}", tag = "policies", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn delete_policy(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<PolicyId>,
) -> Result<StatusCode, Problem> {
    service::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List the latest 200 versions of a policy, newest first. Omits the Rego source. Also works for deleted policies.
#[utoipa::path(get, path = "/policies/{id}/versions", tag = "policies", params(("id" = Uuid, Path)),
    responses((status = 200, body = Vec<PolicyVersion>)))]
async fn list_policy_versions(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<PolicyId>,
) -> Result<Json<Vec<PolicyVersion>>, Problem> {
    Ok(Json(service::versions(&deps, &ctx, id).await?))
}

/// Get a policy version, including its Rego source.
#[utoipa::path(get, path = "/policies/{id}/versions/{version}", tag = "policies",
    params(("id" = Uuid, Path), ("version" = i32, Path)),
    responses((status = 200, body = PolicyVersionView)))]
async fn get_policy_version(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, version)): Path<(PolicyId, i32)>,
) -> Result<Json<PolicyVersionView>, Problem> {
    Ok(Json(service::version(&deps, &ctx, id, version).await?.into()))
}

/// Restore an earlier policy version as the latest version. This also recovers a deleted policy.
#[utoipa::path(post, path = "/policies/{id}/versions/{version}/restore", tag = "policies",
    params(("id" = Uuid, Path), ("version" = i32, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = PolicyWithSourceView, description = "The new version."),
        (status = 409, description = "Another policy now uses the deleted policy's name."),
    ))]
async fn restore_policy_version(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, version)): Path<(PolicyId, i32)>,
    OnceByPath(once): OnceByPath,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, ()| {
        let restored = service::restore(tx, &deps, &ctx, id, version).await?;
        let mode = gates::service::modes(tx, restored.policy.business_unit_id, &deps.limits).await?.policy;
        Ok(Created::at(format!("/api/v1/policies/{id}"), PolicyWithSourceView::new(restored, mode)))
    })
    .await
}

/// Evaluate policies against a run's plan or a supplied plan (dry run).
///
/// The task's result has `ok`, `rules_evaluated`, `findings_total`, the first 200 `findings`, `errors` for policies that
/// could not be evaluated, `warnings` about likely mistakes in policies, and `plan_redacted`. A run's plan is redacted, so
/// rules that read sensitive values or provider settings can give a different result than in the run. Policies get the
/// run's metadata, or sample metadata with a supplied plan.
#[utoipa::path(post, path = "/policies/test", tag = "policies", request_body = TestPolicies,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = TaskAccepted, description = "A task is queued. Its result contains the findings.")))]
async fn test_policies(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<TestPolicies>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, request| {
        Ok(TaskAccepted::later(trials::request_test(tx, &deps, &ctx, request).await?))
    })
    .await
}

/// Run a policy's unit tests. The policy does not have to be saved.
#[utoipa::path(post, path = "/policies/verify", tag = "policies", request_body = VerifyPolicy,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = TaskAccepted, description = "A task is queued. Its result lists the test outcomes.")))]
async fn verify_policy(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<VerifyPolicy>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, request| {
        Ok(TaskAccepted::later(trials::request_verification(tx, &deps, &ctx, request).await?))
    })
    .await
}

async fn answer(deps: &Deps, policy: PolicyWithSource) -> Result<Response, Problem> {
    let conn = deps.db.conn().await?;
    let mode = gates::service::modes(&conn, policy.policy.business_unit_id, &deps.limits).await?.policy;
    let version = policy.policy.newest.version;
    etag::respond(&HeaderMap::new(), &PolicyWithSourceView::new(policy, mode), Some(version))
}
