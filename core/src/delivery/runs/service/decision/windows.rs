//! Holds an approved apply until its time window opens. Its task stays queued, and is due at that time.

use std::time::Duration;

use crate::Deps;
use crate::delivery::approval_rules;
use crate::delivery::approval_rules::windows::{ClosedWindow, Matching};
use crate::delivery::runs::service::ending::{self, Ending, cancellation, sweeps};
use crate::delivery::runs::service::records::{followers, leases, staleness};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{EndReason, Run, RunError, RunStatus};
use crate::formats::ids::RunId;
use crate::formats::plans::RiskClass;
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::sweep_failures;
use crate::platform::tasks::{self, Lease};
use crate::targets::workspaces::{self, Workspace};

const BATCH: i64 = 200;

/// The approval rules that apply to a run's plan, and the window that would hold its apply now.
pub(crate) async fn rules_of(
    query: &impl Query,
    run: &Run,
    workspace: &Workspace,
) -> Result<(Vec<Matching>, Option<ClosedWindow>), DbError> {
    let risk = run.risk.unwrap_or(RiskClass::StatefulDestroy);
    let rules = approval_rules::service::matching(query, workspace, risk).await?;
    // A plan with commands has a higher class, even if it is empty.
    let is_exempt = run.break_glass.is_some() || risk == RiskClass::NoOp;
    let closed = if is_exempt { None } else { ClosedWindow::find(&rules) };
    Ok((rules, closed))
}

/// Takes an apply back from an executor that came too late: the run expires, or waits for its next window. The caller has
/// locked the workspace and the run. An attempt that `has_started` counts, because its logs have its number.
pub(crate) async fn turn_away(
    tx: &Tx<'_>,
    deps: &Deps,
    id: RunId,
    lease: Lease,
    has_started: bool,
) -> Result<(), RunError> {
    let Some((run, closed)) = load(tx, id).await? else { return Ok(()) };
    if end_if_futile(tx, deps, &run, closed.as_ref()).await? {
        return Ok(());
    }
    store::approvals::set_hold(tx, id, closed.as_ref()).await?;
    let delay = closed.as_ref().map_or(Duration::ZERO, ClosedWindow::delay);
    tasks::service::requeue(tx, lease, delay, "the time window was closed", !has_started).await?;
    Ok(followers::progressed(tx, deps.ids, &run).await?)
}

/// Moves the held applies whose rules have changed, and ends those that wait in vain.
pub(crate) async fn reschedule_held(deps: &Deps) -> Result<usize, RunError> {
    let held = store::approvals::held(&deps.db.conn().await?, sweep_failures::limit(BATCH)).await?;
    let mut moved = 0;
    for id in held {
        moved += usize::from(
            sweep_failures::attempt(format!("run {id}"), reschedule(deps, id)).await == Some(true),
        );
    }
    if moved > 0 {
        deps.waker.wake(Duration::ZERO).await;
    }
    Ok(moved)
}

async fn reschedule(deps: &Deps, id: RunId) -> Result<bool, RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    leases::lock_subject(&tx, id).await?;
    let Some((run, closed)) = load(&tx, id).await? else { return Ok(false) };
    if end_if_futile(&tx, deps, &run, closed.as_ref()).await? {
        tx.commit().await?;
        return Ok(true);
    }
    if !store::approvals::set_hold(&tx, id, closed.as_ref()).await? {
        return Ok(false);
    }
    tasks::service::reschedule(&tx, id.0, closed.as_ref().map_or(Duration::ZERO, ClosedWindow::delay))
        .await?;
    followers::progressed(&tx, deps.ids, &run).await?;
    tx.commit().await?;
    Ok(true)
}

/// Ends a run that could not be applied when its window opens, while its users still have time to plan again.
async fn end_if_futile(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    closed: Option<&ClosedWindow>,
) -> Result<bool, RunError> {
    if run.plan_expired {
        return sweeps::expire(tx, deps, run).await.map(|()| true);
    }
    let Some(closed) = closed else { return Ok(false) };
    let (reason, why) = if run.run.plan_expires_at.is_some_and(|at| at <= closed.until()) {
        (EndReason::Expired, format!("the approval would expire first: {closed}; start a new run"))
    } else if staleness::is_stale(tx, run).await? {
        (
            EndReason::StalePlan,
            "the state changed while the apply waited for its time window; start a new run".into(),
        )
    } else {
        return Ok(false);
    };
    cancellation::finish_cancelled(tx, tasks::service::cancel_subject(tx, run.run.id.0).await?).await?;
    ending::end(tx, deps.ids, run, &Ending::failed(reason, &why)).await.map(|()| true)
}

/// `None` unless the run is approved and has not begun.
async fn load(query: &impl Query, id: RunId) -> Result<Option<(StoredRun, Option<ClosedWindow>)>, RunError> {
    let is_due = |run: &StoredRun| run.run.status == RunStatus::Applying && run.apply_begun_at.is_none();
    let Some(run) = store::find(query, None, id).await?.filter(is_due) else { return Ok(None) };
    let workspace = workspaces::service::find(query, Scope::All, run.run.workspace_id).await?;
    let (_, closed) = rules_of(query, &run.run, &workspace.ok_or(RunError::NotFound("workspace"))?).await?;
    Ok(Some((run, closed)))
}
