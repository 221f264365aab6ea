//! The plan, the apply and the cost estimate of a run, and their logs. Their IDs contain the run's.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use plumbline_core::Deps;
use plumbline_core::delivery::runs::remote::{self, PhaseStatus, RemoteRun};
use plumbline_core::delivery::runs::service::remote::logs;
use plumbline_core::delivery::runs::{PlanSummary, Run, RunError, costs, downloads, service};
use plumbline_core::formats::ids::RunId;
use plumbline_core::formats::protocol::{ArtifactKind, RunPhase};
use plumbline_core::platform::access::{Ctx, Permission};
use plumbline_core::platform::grants::Operation;
use serde_json::json;

use super::documents::{Document, Resource};
use super::requests::Params;
use super::runs::timestamps;
use super::{Access, PREFIX, Route, Subject, handler, ids, not_supported, relays};
use crate::body::{Path, invalid_field};
use crate::caller::Caller;
use crate::problem::Problem;

pub(super) const COST_ESTIMATE: &str = "ce-";

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let (read, plan) = (Access::May(Permission::Read), Subject::Run(ids::PLAN));
    vec![
        Route::new("GET", "/plans/{id}", read, plan, handler!(get_plan)),
        Route::new("GET", "/plans/{id}/json-output", Access::Granted(Operation::ReadLogs), plan, handler!(download_plan)),
        Route::new("GET", "/plans/{id}/json-output-redacted", read, plan, handler!(refuse_rendering)),
        Route::new("GET", "/applies/{id}", read, Subject::Run(ids::APPLY), handler!(get_apply)),
        Route::new("GET", "/cost-estimates/{id}", read, Subject::Run(COST_ESTIMATE), handler!(get_cost_estimate)),
        Route::new("GET", "/logs/{id}", Access::Open, Subject::Listed, handler!(read_log)),
    ]
}

/// A plan or an apply. An apply counts its resources once it has finished.
pub(super) fn resource(run: &Run, phase: RunPhase, status: PhaseStatus, log_url: Option<&str>) -> Resource {
    let (kind, prefix, started_at, ended_at) = match phase {
        RunPhase::Plan => ("plans", ids::PLAN, run.started_at, run.planned_at.or(run.completed_at)),
        RunPhase::Apply => ("applies", ids::APPLY, run.approved_at, run.completed_at),
    };
    let ended = |wanted: PhaseStatus| ended_at.filter(|_| status == wanted);
    let times = timestamps(&[
        ("started-at", started_at),
        ("finished-at", ended(PhaseStatus::Finished)),
        ("errored-at", ended(PhaseStatus::Errored)),
        ("canceled-at", ended(PhaseStatus::Canceled)),
    ]);
    let summary =
        run.plan_summary.as_ref().filter(|_| phase == RunPhase::Plan || status == PhaseStatus::Finished);
    let count = |of: fn(&PlanSummary) -> u32| summary.map_or(0, of);
    let attributes = json!({
        "status": status,
        "status-timestamps": times,
        "has-changes": remote::has_changes(run),
        "log-read-url": log_url,
        "resource-additions": count(|plan| plan.add),
        "resource-changes": count(|plan| plan.change),
        "resource-destructions": count(|plan| plan.destroy),
        "resource-imports": count(|plan| plan.import),
    });
    Resource::new(kind, ids::format(prefix, run.id), attributes)
}

/// Terraform prints every amount with a dollar sign. The plan's log has the estimate in any currency.
pub(super) fn has_cost_estimate(one: &RemoteRun) -> bool {
    one.run.planned_at.is_some() && one.cost_change.as_ref().is_some_and(|cost| cost.currency == "USD")
}

pub(super) async fn cost_estimate(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Resource, Problem> {
    let attributes = match costs::get(deps, ctx, id).await {
        Ok(costs) => {
            let count = costs.resources.as_ref().map_or(0, Vec::len).max(costs.unpriced);
            json!({
                "status": "finished",
                "prior-monthly-cost": format!("{:.2}", costs.monthly_before),
                "proposed-monthly-cost": format!("{:.2}", costs.monthly_after),
                "delta-monthly-cost": format!("{:.2}", costs.monthly_change),
                "resources-count": count,
                "matched-resources-count": count - costs.unpriced,
                "unmatched-resources-count": costs.unpriced,
            })
        }
        // A missing estimate must not fail the command or the list that includes it.
        Err(RunError::NotFound("cost estimate" | RunError::EXPIRED)) => {
            json!({ "status": "errored", "error-message": "The run has no cost estimate, or it has expired." })
        }
        Err(error) => return Err(error.into()),
    };
    Ok(Resource::new("cost-estimates", ids::format(COST_ESTIMATE, id), attributes))
}

async fn get_plan(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<String>,
) -> Result<Document, Problem> {
    get_phase(&deps, &ctx, ids::parse(ids::PLAN, &id)?, RunPhase::Plan).await
}

async fn get_apply(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<String>,
) -> Result<Document, Problem> {
    get_phase(&deps, &ctx, ids::parse(ids::APPLY, &id)?, RunPhase::Apply).await
}

/// A caller who cannot read logs gets no log URL.
async fn get_phase(deps: &Deps, ctx: &Ctx, id: RunId, phase: RunPhase) -> Result<Document, Problem> {
    let run = service::get(deps, ctx, id).await?;
    let log_url = match logs::token(deps, ctx, id, phase).await {
        Ok(token) => Some(format!("{}{PREFIX}/logs/{token}", deps.public_url.trim_end_matches('/'))),
        Err(RunError::Access(_)) => None,
        Err(error) => return Err(error.into()),
    };
    let status = logs::followed_status(deps, &run, phase).await?;
    Ok(Document::one(resource(&run, phase, status, log_url.as_deref())))
}

/// For `terraform show -json FILE`. Sensitive values are redacted, so it takes the same permission as a log.
async fn download_plan(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let id = ids::parse(ids::PLAN, &id)?;
    if relays::is_pytfe(&headers) {
        let key = downloads::artifact_key(&deps, &ctx, id, ArtifactKind::PlanJsonRedacted).await?;
        let plan = relays::download(&deps, key).await?;
        return Ok(([(header::CONTENT_TYPE, "application/json")], plan).into_response());
    }
    let plan = downloads::artifact(&deps, &ctx, id, ArtifactKind::PlanJsonRedacted).await?;
    Ok((StatusCode::TEMPORARY_REDIRECT, [(header::LOCATION, plan.url)]).into_response())
}

/// Terraform renders this document with the providers' schemas, which runs do not store.
async fn refuse_rendering() -> Problem {
    not_supported(
        "Terraform cannot display this saved plan as text. Use terraform show -json, or the console.",
    )
}

async fn get_cost_estimate(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<String>,
) -> Result<Document, Problem> {
    Ok(Document::one(cost_estimate(&deps, &ctx, ids::parse(COST_ESTIMATE, &id)?).await?))
}

async fn read_log(
    State(deps): State<Deps>,
    Path(token): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let number = |name: &str| {
        let parsed = params.get(name).map(str::parse::<usize>).transpose();
        parsed.map_err(|_| invalid_field(name, "must be a number of bytes"))
    };
    let (offset, limit) = (number("offset")?.unwrap_or(0), number("limit")?);
    let page = logs::read(&deps, &token, offset, limit).await?;
    // A page can end inside a character, which a gateway would replace in a text response.
    Ok(([(header::CONTENT_TYPE, "application/octet-stream")], page).into_response())
}
