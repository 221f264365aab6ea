//! The health of a Terraform instance, from its last apply or drift check.

use super::module_losses::Losses;
use super::store::StoredInstance;
use super::{InstanceError, health_store, module_failures};
use crate::Deps;
use crate::delivery::runs::{self, Run, RunError, RunStatus, StepPhase, notices, ordered, scheduled};
use crate::formats::ids::{InstanceId, RunId};
use crate::formats::notices::CHECK_FAILED;
use crate::formats::protocol::instance_checks::Health;
use crate::platform::db::{DbError, Query, Tx};
use crate::state_backend::tfstates;
use crate::targets::workspaces::{Workspace, hidden};

/// What a drift check has shown.
#[derive(Default)]
pub(super) struct Checked {
    /// `None` if the run has no plan.
    pub(super) health: Option<Health>,
    /// Terraform postpones a `check` block that depends on a pending change.
    pub(super) is_complete: bool,
}

/// The newest drift check or manual apply in the instance's workspace.
pub(super) async fn find_outside_run(query: &impl Query, id: InstanceId) -> Result<Option<Run>, DbError> {
    let ids = Vec::from_iter(health_store::find_outside_run(query, id).await?);
    Ok(runs::service::find_all(query, ids).await?.pop())
}

/// Starts a drift check in the locked workspace, unless one is in progress.
pub(super) async fn ensure_check(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    id: InstanceId,
) -> Result<(), InstanceError> {
    if find_outside_run(tx, id).await?.is_none_or(|run| run.completed_at.is_some()) {
        Box::pin(scheduled::trigger_drift_check(tx, deps, workspace)).await?;
    }
    Ok(())
}

/// Not inside a transaction.
pub(super) async fn after_apply(deps: &Deps, id: InstanceId) -> Result<Health, InstanceError> {
    let conn = deps.db.conn().await?;
    let Some((workspace, (_, run))) =
        hidden::find(&conn, id).await?.zip(ordered::last_applied(&conn, id).await?)
    else {
        return Ok(Health::Unknown);
    };
    drop(conn);
    let statuses = tfstates::service::check_statuses(deps, workspace).await?;
    of_check_blocks(deps, run, StepPhase::Apply, &statuses).await
}

/// Not inside a transaction.
pub(super) async fn after_check(
    deps: &Deps,
    found: &StoredInstance,
    check: &Run,
) -> Result<Checked, InstanceError> {
    if check.status != RunStatus::Planned {
        return Ok(Checked::default());
    }
    let plan = match ordered::read_plan(deps, check.id).await {
        Err(RunError::Artifact { .. } | RunError::NotFound(_)) => return Ok(Checked::default()),
        plan => plan?,
    };
    // A failed replacement also removes its resource from the state.
    let may_lack_resources =
        !found.is_settled || ordered::may_lack_resources(&deps.db.conn().await?, found.instance.id).await?;
    if let Some(why) = Losses::of(&plan, &[], may_lack_resources).outage() {
        return Ok(Checked { health: Some(Health::Down(why)), is_complete: true });
    }
    // The check of a module with `count = 0` passes without having run.
    let blocks = plan["checks"].as_array().into_iter().flatten().filter(|one| {
        one["address"]["kind"] == "check" && (one["status"] != "pass" || one["instances"][0].is_object())
    });
    let statuses = Vec::from_iter(blocks.filter_map(|one| one["status"].as_str().map(str::to_owned)));
    let health = of_check_blocks(deps, check.id, StepPhase::Plan, &statuses).await?;
    Ok(Checked { is_complete: health != Health::Unknown || statuses.is_empty(), health: Some(health) })
}

async fn of_check_blocks(
    deps: &Deps,
    run: RunId,
    phase: StepPhase,
    statuses: &[String],
) -> Result<Health, InstanceError> {
    // Unlike the messages in the state, these are redacted.
    let reported = notices::of_phase(&deps.db.conn().await?, run, phase).await?.0.notices;
    let message = reported.iter().filter(|one| one.code == CHECK_FAILED).find_map(module_failures::message);
    Ok(if message.is_some() || statuses.iter().any(|status| matches!(status.as_str(), "fail" | "error")) {
        Health::Down(message.unwrap_or_else(|| format!("a check block failed in run {run}")))
    } else if !statuses.is_empty() && statuses.iter().all(|status| status == "pass") {
        Health::Healthy
    } else {
        Health::Unknown
    })
}
