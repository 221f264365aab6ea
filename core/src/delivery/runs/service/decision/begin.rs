//! The decision is made again when an executor is about to change something.

use std::time::Duration;

use super::standing::{self, Lapse, Verdict};
use super::{end_reason, facts, windows};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::decision::Objection;
use crate::delivery::runs::service::applying;
use crate::delivery::runs::service::records::{external, leases};
use crate::delivery::runs::store::StoredRun;
use crate::formats::protocol::ApplyBegun;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::Tx;
use crate::platform::tasks::{self, FinishedOutcome};

/// The executor asks to start changing things. A plan that was not approved so, or that its approver could not
/// approve now, ends the run here. A closed time window only postpones it.
#[plumbline_macros::boxed]
pub async fn begin_apply(deps: &Deps, caller: &ExecutorCaller, begun: &ApplyBegun) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let (run, workspace) = leases::lock_both(&tx, caller).await?;
    if run.apply_begun_at.is_some() {
        return repeat_begin(&tx, caller, &run, begun).await;
    }
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    let facts = facts::load_and_record(&tx, deps, &run, &workspace).await?;
    let Verdict { objections, hold } =
        standing::decide(&tx, &run, &workspace, &facts, run.is_planned(begun)).await?;
    if objections == [Objection::Expired] || (objections.is_empty() && hold.is_some()) {
        tasks::service::lock_held(&tx, caller.lease).await?;
        windows::turn_away(&tx, deps, caller.run_id, caller.lease, true).await?;
        tx.commit().await?;
        return Err(if run.plan_expired { RunError::PlanExpired } else { RunError::LeaseLost });
    }
    let lapse = match Lapse::of(&facts, objections) {
        Some(lapse) => lapse,
        None => match external::check_before_apply(&tx, &run).await {
            Ok(()) => {
                applying::begin(&tx, deps, caller, &run, &workspace, begun).await?;
                return Ok(tx.commit().await?);
            }
            Err(error) if end_reason(&error).is_some() => Lapse::refused(error),
            Err(error) => return Err(error),
        },
    };
    let sentence = lapse.error.to_string();
    tasks::service::finish(&tx, caller.lease, FinishedOutcome::Done, Some(&sentence), None).await?;
    Box::pin(lapse.end(&tx, deps, &run, &facts)).await?;
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Err(lapse.error)
}

/// The answer was lost. A begun apply is never given to another attempt, so who holds the lease is who began it.
async fn repeat_begin(
    tx: &Tx<'_>,
    caller: &ExecutorCaller,
    run: &StoredRun,
    begun: &ApplyBegun,
) -> Result<(), RunError> {
    tasks::service::lock_held(tx, caller.lease).await?;
    if !run.is_planned(begun) {
        let actual = run.run.approval_digest.ok_or(RunError::NotFound("plan"))?;
        return Err(RunError::DigestMismatch { actual });
    }
    Ok(())
}
