//! Holds an approved apply until its time window opens. Its task stays queued, and is due at that time. A sweep decides
//! again about every held apply, so that users learn before the night if it will not begin.

use std::time::Duration;

use super::facts::{self, Moment};
use super::holds::{self, Hold};
use super::replacements;
use super::standing::{self, Lapse, Verdict};
use crate::Deps;
use crate::delivery::approval_rules;
use crate::delivery::approval_rules::windows::{ClosedWindow, Matching};
use crate::delivery::auto_apply::{self, NewAutoApplyRule};
use crate::delivery::runs::decision::Facts;
use crate::delivery::runs::service::ending::{self, Ending, cancellation, sweeps};
use crate::delivery::runs::service::records::{followers, leases};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{EndReason, Run, RunError};
use crate::formats::ids::{BusinessUnitId, RunId};
use crate::formats::plans::RiskClass;
use crate::platform::access::{Actor, Ctx, Permission, Scope};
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

/// The window of an auto-apply rule that would hold a run's apply now.
pub(super) async fn of_rule(
    query: &impl Query,
    run: &Run,
    rule: &NewAutoApplyRule,
) -> Result<Option<ClosedWindow>, DbError> {
    if run.risk == Some(RiskClass::NoOp) && run.has_changes == Some(false) {
        return Ok(None);
    }
    auto_apply::service::closed_window(query, rule).await
}

/// Whether an approved apply must wait, or its approval no longer holds. [`turn_away`] handles both.
#[plumbline_macros::boxed]
pub(crate) async fn is_stopped(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    workspace: &Workspace,
) -> Result<bool, RunError> {
    let (_, Verdict { objections, hold }) = decide_ahead(tx, deps, run, workspace).await?;
    Ok(hold.is_some()
        || !objections.is_empty()
        || store::git::find_unsynced_source(tx, run.run.id).await?.is_some())
}

/// Takes an apply back from an executor that came too late: the run ends, or waits again. The caller has
/// locked the workspace and the run. An attempt that `has_started` counts, because its logs have its number.
pub(crate) async fn turn_away(
    tx: &Tx<'_>,
    deps: &Deps,
    id: RunId,
    lease: Lease,
    has_started: bool,
) -> Result<(), RunError> {
    let Some(run) = find_due(tx, id).await? else { return Ok(()) };
    let Review::Stands(hold) = review(tx, deps, &run).await? else { return Ok(()) };
    if let Some(Hold::Sync(source)) = &hold {
        holds::queue_sync(tx, deps, &run, source).await?;
        // The reason may be the same, but the pause is longer.
        holds::set(tx, id, None).await?;
    }
    holds::set(tx, id, hold.as_ref()).await?;
    let (delay, why) =
        hold.map_or((Duration::ZERO, "the apply was held".to_owned()), |hold| (hold.delay(), hold.reason()));
    tasks::service::requeue(tx, lease, delay, &why, !has_started).await?;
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
    let Some(run) = find_due(&tx, id).await? else { return Ok(false) };
    mark_held(&tx, deps, &run).await?;
    let has_changed = match review(&tx, deps, &run).await? {
        Review::Ended => true,
        // The break-glass run was queued before this run was held.
        Review::Stands(_)
            if Box::pin(replacements::overtake(&tx, deps, id, Actor::System)).await?.is_some() =>
        {
            true
        }
        Review::Stands(hold) => {
            // A freeze may still hold the run, so only an executor's arrival asks for the sync.
            let hold =
                hold.filter(|hold| !matches!(hold, Hold::Sync(source) if source.requested_at.is_none()));
            let has_changed = holds::set(&tx, id, hold.as_ref()).await?;
            if has_changed {
                tasks::service::reschedule(&tx, id.0, hold.as_ref().map_or(Duration::ZERO, Hold::delay))
                    .await?;
                followers::progressed(&tx, deps.ids, &run).await?;
            }
            has_changed
        }
    };
    tx.commit().await?;
    Ok(has_changed)
}

/// Records that the applies of a business unit, or of all, are held, before a freeze or a pause ends. The sweep misses a hold
/// of less than a minute, and a newer commit stops only an apply that was held.
#[plumbline_macros::boxed]
pub async fn before_release(deps: &Deps, ctx: &Ctx, unit: Option<BusinessUnitId>) -> Result<(), RunError> {
    ctx.require(if unit.is_some() { Permission::AdministerGates } else { Permission::AdministerPlatform })?;
    let mut conn = deps.db.conn().await?;
    for id in store::approvals::unmarked(&conn, unit).await? {
        let tx = conn.begin().await?;
        leases::lock_subject(&tx, id).await?;
        if let Some(run) = find_due(&tx, id).await? {
            mark_held(&tx, deps, &run).await?;
            store::approvals::forget_sync(&tx, id).await?;
        }
        tx.commit().await?;
    }
    Ok(())
}

async fn mark_held(tx: &Tx<'_>, deps: &Deps, run: &StoredRun) -> Result<(), DbError> {
    if store::approvals::mark_held(tx, run.run.id).await? {
        followers::held(tx, deps.ids, run).await?;
    }
    Ok(())
}

enum Review {
    Ended,
    Stands(Option<Hold>),
}

/// Ends a run that could not be applied when its hold ends, while its users still have time to plan again.
#[plumbline_macros::boxed]
async fn review(tx: &Tx<'_>, deps: &Deps, run: &StoredRun) -> Result<Review, RunError> {
    if run.plan_expired {
        return sweeps::expire(tx, deps, run).await.map(|()| Review::Ended);
    }
    let workspace = workspaces::service::find(tx, Scope::All, run.run.workspace_id).await?;
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    let (facts, Verdict { objections, hold }) = decide_ahead(tx, deps, run, &workspace).await?;
    let lapse = Lapse::of(&facts, objections);
    let late = hold.as_ref().filter(|closed| run.run.plan_expires_at.is_some_and(|at| at <= closed.until()));
    if lapse.is_none() && late.is_none() {
        return Ok(Review::Stands(match hold {
            Some(closed) => Some(Hold::Window(closed)),
            None => store::git::find_unsynced_source(tx, run.run.id).await?.map(Hold::Sync),
        }));
    }
    cancellation::finish_cancelled(tx, tasks::service::cancel_subject(tx, run.run.id.0).await?).await?;
    if let Some(lapse) = lapse {
        lapse.end(tx, deps, run, &facts).await?;
    } else if let Some(closed) = late {
        let why = format!("the approval would expire first: {closed}; start a new run");
        ending::end(tx, deps.ids, run, &Ending::failed(EndReason::Expired, &why)).await?;
    }
    Ok(Review::Ended)
}

/// The decision of `apply/begin`, without the objections that a user can still resolve until then.
async fn decide_ahead(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    workspace: &Workspace,
) -> Result<(Facts, Verdict), RunError> {
    let facts = facts::load(tx, deps, run, workspace, Moment::Now).await?;
    let mut verdict = standing::decide(tx, run, workspace, &facts, true).await?;
    verdict.objections.retain(|one| !standing::is_temporary(one));
    Ok((facts, verdict))
}

/// `None` unless the run is approved and has not begun.
async fn find_due(query: &impl Query, id: RunId) -> Result<Option<StoredRun>, DbError> {
    Ok(store::find(query, None, id).await?.filter(StoredRun::is_due))
}
