//! Ends the runs whose attempt failed or was lost, and blocks the workspace if the state may be incomplete.

use std::time::Duration;

use serde_json::json;

use super::Ending;
use crate::Deps;
use crate::delivery::runs::service::ending;
use crate::delivery::runs::service::records::leases::lock;
use crate::delivery::runs::service::records::{artifacts, executor_stops, external, notices};
use crate::delivery::runs::store::{self, StoredRun, git};
use crate::delivery::runs::{EndReason, RunError, RunStatus, rules};
use crate::formats::ids::{IdSource, RunId};
use crate::formats::notices::{CLUSTER_CHANGED, OUTDATED_BASE_CODE, UNIT_EXCLUDED};
use crate::formats::protocol::{ArtifactKind, AttemptFailed, FailureKind, OUTDATED_BASE};
use crate::formats::text::truncate;
use crate::platform::access::{Actor, Scope};
use crate::platform::attempts::{self, ExecutorCaller};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks::{self, Backoff, ClaimedTask, FailedAttempt, FinishedOutcome, TaskKind};
use crate::targets::workspaces;

const ERROR_CHARS_MAX: usize = 2_000;

/// The attempt did not work. What can be tried again is; everything else ends the run.
#[plumbline_macros::boxed]
pub async fn attempt_failed(
    deps: &Deps,
    caller: &ExecutorCaller,
    failed: &AttemptFailed,
) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let run = lock(&tx, caller).await?;
    let error = truncate(&failed.error, ERROR_CHARS_MAX);
    let begun = run.apply_begun_at.is_some();
    // An executor that was told to stop says `cancelled`, whoever told it. Without a person's word it was the sweep or
    // the platform, and the run has lost nothing but an attempt.
    let stopped_by_platform = failed.kind == FailureKind::Cancelled && !run.run.cancel_requested;
    if (failed.kind == FailureKind::Transient || stopped_by_platform) && !begun {
        let held = tasks::service::lock_held(&tx, caller.lease).await?;
        let failure = FailedAttempt::Retry(error);
        let next = tasks::service::fail(&tx, held.lease, &failure, rand::random(), &deps.limits).await?;
        if next == Backoff::DeadLettered {
            let ended = dead_lettered(&tx, deps.ids, &held, failure.why()).await;
            ended.map_err(RunError::into_db)?;
        }
    } else {
        tasks::service::finish(&tx, caller.lease, FinishedOutcome::Done, Some(&error), None).await?;
        if begun {
            block_unless_whole(&tx, caller, &run, failed).await?;
        }
        end_failed(&tx, deps, &run, failed, &error).await?;
    }
    attempts::request_stop(&tx, caller.executor_id, "the attempt has ended").await?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

/// An apply that ended in an orderly way may simply be planned again. Everything else left something that the state
/// does not tell, and the next run would make it twice.
async fn block_unless_whole(
    tx: &Tx<'_>,
    caller: &ExecutorCaller,
    run: &StoredRun,
    failed: &AttemptFailed,
) -> Result<(), RunError> {
    let reason = if artifacts::has(tx, caller.run_id, ArtifactKind::ErroredState).await? {
        "Terraform could not save its state; promote or discard the quarantined state, or if there is none, read the \
         errored_state artifact"
    } else if failed.is_state_whole {
        return Ok(());
    } else {
        "Terraform was interrupted or its final state was not saved; compare the apply log with the state"
    };
    block(tx, run, reason).await
}

async fn end_failed(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    failed: &AttemptFailed,
    error: &str,
) -> Result<(), RunError> {
    if let Some((reason, why)) = find_refusal(tx, run, error).await? {
        return end_refused(tx, deps.ids, run, reason, why).await;
    }
    let reason = match failed.kind {
        FailureKind::Cancelled if run.run.cancel_requested => EndReason::Cancelled,
        FailureKind::Permanent if has_found_changed_cluster(tx, run).await? => EndReason::StalePlan,
        FailureKind::Permanent | FailureKind::Transient | FailureKind::Cancelled => EndReason::Error,
        FailureKind::TimedOut => EndReason::TimedOut,
    };
    let cancelled = reason == EndReason::Cancelled;
    executor_stops::reported(tx, &run.run, failed.kind, error).await?;
    // What a tool prints when it is interrupted is not the cause.
    let error = match failed.kind {
        FailureKind::Permanent | FailureKind::Transient => {
            &notices::with_first_error(tx, run.run.id, error).await?
        }
        FailureKind::Cancelled | FailureKind::TimedOut => error,
    };
    let ending = Ending {
        to: if cancelled { rules::cancelled_from(run.run.status) } else { RunStatus::Failed },
        reason: Some(reason),
        error: Some(error),
        actor: Actor::System,
        action: Action::RunEnd,
    };
    ending::end(tx, deps.ids, run, &ending).await
}

/// The task of a run spent its attempts or was lost: the run fails, or is cancelled if somebody had asked for that. If
/// its apply had begun, nobody knows what was changed, so the workspace is blocked until a person has looked.
pub async fn dead_lettered(
    tx: &Tx<'_>,
    ids: IdSource,
    task: &ClaimedTask,
    error: &str,
) -> Result<(), RunError> {
    let id = RunId(task.subject_id);
    let Some(peek) = store::find(tx, None, id).await? else { return Ok(()) };
    workspaces::service::lock(tx, Scope::All, peek.run.workspace_id).await?;
    let Some(run) = store::lock(tx, None, id).await? else { return Ok(()) };
    if run.run.completed_at.is_some() {
        return Ok(());
    }
    let begun = task.kind == TaskKind::RunApply && run.apply_begun_at.is_some();
    if begun {
        block(tx, &run, error).await?;
    }
    let (to, reason) = rules::end_without_report(run.run.status, begun, run.run.cancel_requested);
    let ending =
        Ending { to, reason: Some(reason), error: Some(error), actor: Actor::System, action: Action::RunEnd };
    ending::end(tx, ids, &run, &ending).await
}

/// Blocks the workspace of an approved run whose apply may have begun without the database knowing. For one that is
/// known to have begun, [`dead_lettered`] does that. The caller has called [`leases::lock_subject`].
pub(crate) async fn block_unless_begun(tx: &Tx<'_>, id: RunId, reason: &str) -> Result<(), RunError> {
    match store::find(tx, None, id).await? {
        Some(run) if run.apply_begun_at.is_none() => block(tx, &run, reason).await,
        _ => Ok(()),
    }
}

/// Blocks the workspace of a run whose apply ended without proof of what it left behind.
async fn block(tx: &Tx<'_>, run: &StoredRun, reason: &str) -> Result<(), RunError> {
    let reason = &external::explain_block(tx, run, reason).await?;
    workspaces::service::block(tx, run.run.workspace_id, run.run.id, reason).await?;
    store::touched::set_unknown(tx, run.run.id).await?;
    let details = json!({"reason": reason});
    let unit = Some(run.run.business_unit_id);
    let entry =
        Entry::new(unit, Actor::System, Action::WorkspaceBlock, "workspace", run.run.workspace_id, details)
            .in_workspace(run.run.workspace_id)
            .in_run(run.run.id);
    audit::service::record(tx, &entry).await?;
    Ok(())
}

async fn has_found_changed_cluster(query: &impl Query, run: &StoredRun) -> Result<bool, DbError> {
    Ok(run.run.status == RunStatus::Applying
        && run.apply_begun_at.is_none()
        && notices::of(query, run.run.id).await?.iter().any(|notice| notice.code == CLUSTER_CHANGED))
}

/// Why the executor declined to do the run, if it did: its base is outdated, or its Terragrunt unit is excluded.
async fn find_refusal<'a>(
    query: &impl Query,
    run: &StoredRun,
    error: &'a str,
) -> Result<Option<(EndReason, &'a str)>, DbError> {
    let has_base = run.run.base_sha.is_some();
    if !(has_base || run.backend.wrapper.is_some()) || run.apply_begun_at.is_some() {
        return Ok(None);
    }
    Ok(notices::of(query, run.run.id).await?.iter().find_map(|notice| match notice.code.as_str() {
        OUTDATED_BASE_CODE if has_base && notice.is_error() => Some((EndReason::Superseded, OUTDATED_BASE)),
        UNIT_EXCLUDED => Some((EndReason::Cancelled, error)),
        _ => None,
    }))
}

/// Cancels a run that its executor declined. The caller has locked the workspace and the run.
async fn end_refused(
    tx: &Tx<'_>,
    ids: IdSource,
    run: &StoredRun,
    reason: EndReason,
    why: &str,
) -> Result<(), RunError> {
    git::release_unused_holds(tx, vec![run.run.workspace_id], Some(run.run.id)).await?;
    let ending = Ending {
        to: rules::cancelled_from(run.run.status),
        reason: Some(reason),
        error: Some(why),
        actor: Actor::System,
        action: Action::RunCancel,
    };
    ending::end(tx, ids, run, &ending).await
}
