//! The reports that move a run along.

use axum::extract::State;
use axum::http::StatusCode;
use plumbline_api::body::{Body, Query};
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::service::watches;
use plumbline_core::delivery::runs::{gates, progress, reports, touched};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::ids::RunId;
use plumbline_core::formats::progress::ProgressReport;
use plumbline_core::formats::protocol::{
    ApplyBegun, ApplyDone, AttemptFailed, PlanBlocked, PlanDone, TouchedReport,
};
use plumbline_core::orchestration::executors;
use plumbline_core::orchestration::failovers;

use crate::caller::Attempt;

pub(crate) async fn plan_blocked(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(blocked): Body<PlanBlocked>,
) -> Result<StatusCode, Problem> {
    gates::blocked(&deps, &caller, &blocked).await?;
    Ok(ended(caller.run_id))
}

pub(crate) async fn plan_result(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(done): Body<PlanDone>,
) -> Result<StatusCode, Problem> {
    executors::reports::plan_result(&deps, &caller, &done).await?;
    Ok(ended(caller.run_id))
}

pub(crate) async fn apply_begin(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(begun): Body<ApplyBegun>,
) -> Result<StatusCode, Problem> {
    failovers::begin_apply(&deps, &caller, &begun).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn apply_touched(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(report): Body<TouchedReport>,
) -> Result<StatusCode, Problem> {
    touched::report(&deps, &caller, &report).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn apply_progress(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(report): Body<ProgressReport>,
) -> Result<StatusCode, Problem> {
    progress::service::report(&deps, &caller, &report).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn apply_unsaved(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
) -> Result<StatusCode, Problem> {
    failovers::note_unsaved_state(&deps, &caller).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// The last state that the apply has delivered.
#[derive(serde::Deserialize)]
pub(crate) struct LastState {
    tfstate_sha256: Option<Sha256Digest>,
}

pub(crate) async fn apply_complete(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Query(last): Query<LastState>,
    Body(done): Body<ApplyDone>,
) -> Result<StatusCode, Problem> {
    failovers::apply_done(&deps, &caller, &done, last.tfstate_sha256).await?;
    Ok(ended(caller.run_id))
}

pub(crate) async fn fail(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(failed): Body<AttemptFailed>,
) -> Result<StatusCode, Problem> {
    reports::attempt_failed(&deps, &caller, &failed).await?;
    Ok(ended(caller.run_id))
}

/// The response to a report that has ended an attempt.
fn ended(run: RunId) -> StatusCode {
    watches::announce(run);
    StatusCode::NO_CONTENT
}
