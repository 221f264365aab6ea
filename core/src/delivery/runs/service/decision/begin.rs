//! The decision is made again when an executor is about to change something.

use super::{end_reason, facts, refusal, windows};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::decision::{Approver, Objection, decide};
use crate::delivery::runs::service::applying;
use crate::delivery::runs::service::ending::{self, Ending};
use crate::delivery::runs::service::records::{external, leases};
use crate::delivery::runs::store::StoredRun;
use crate::formats::protocol::ApplyBegun;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::Tx;
use crate::platform::tasks::{self, FinishedOutcome};

/// The executor asks to start changing things. A plan that was not approved so, or that could not be approved now, ends
/// the run here. A closed time window only postpones it.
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
    let is_same_plan = run.approved_digest == Some(facts.digest) && run.is_planned(begun);
    let checked = match decide(&facts, Approver::Stored { is_same_plan }) {
        Ok(_) => external::check_before_apply(&tx, &run).await,
        Err(found) if found.iter().all(|one| matches!(one, Objection::Window(_) | Objection::Expired)) => {
            tasks::service::lock_held(&tx, caller.lease).await?;
            windows::turn_away(&tx, deps, caller.run_id, caller.lease, true).await?;
            tx.commit().await?;
            return Err(if run.plan_expired { RunError::PlanExpired } else { RunError::LeaseLost });
        }
        Err(mut found) => {
            found.retain(|one| !matches!(one, Objection::Window(_)));
            // A lock is the least of the causes: the plan could be applied after it.
            let first = found.iter().position(|one| !matches!(one, Objection::Locked(_))).unwrap_or(0);
            Err(refusal(&facts, found.swap_remove(first)))
        }
    };
    let Err(error) = checked else {
        applying::begin(&tx, deps, caller, &run, &workspace, begun).await?;
        return Ok(tx.commit().await?);
    };
    let Some(reason) = end_reason(&error) else { return Err(error) };
    let sentence = error.to_string();
    tasks::service::finish(&tx, caller.lease, FinishedOutcome::Done, Some(&sentence), None).await?;
    ending::end(&tx, deps.ids, &run, &Ending::failed(reason, &sentence)).await?;
    tx.commit().await?;
    Err(error)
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
