//! Use cases of executors: the ends of phases.
//!
//! Each is refused once the lease is lost. What moves a run along from one phase to the next stands here, each in one
//! transaction with the task's end and the audit entry.

use std::time::Duration;

use serde_json::json;

use super::approvals::{approve_as, check_not_stale};
use super::doubts::{record_changed_inputs, withhold_approval};
use super::ending::{self, Ending};
use super::remote::{confirmations, plans as remote_plans};
use super::{artifacts, automatic, bases, drift, followers, gates, helm_applies, ordered, releases};
use crate::Deps;
use crate::delivery::notifications::{self, News};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{EndReason, Run, RunError, RunStatus, rules};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::RunId;
use crate::formats::plans::RiskClass;
use crate::formats::protocol::{
    ApplyBegun, ApplyDone, ArtifactKind, AttemptFailed, FailureKind, PlanDone, RunCommand, RunPhase,
    StepStatus,
};
use crate::formats::text::truncate;
use crate::platform::access::{Actor, Scope};
use crate::platform::attempts::{self, ExecutorCaller};
use crate::platform::audit::{self, Action};
use crate::platform::db::{DbError, Param, Query, Tx};
use crate::platform::tasks::{self, Backoff, FailedAttempt, FinishedOutcome, TaskKind};
use crate::targets::workspaces::{self, Workspace, WorkspaceKind};

const ERROR_CHARS_MAX: usize = 2_000;

/// Refuses an attempt that does not hold its task any more.
pub(crate) fn require_lease(caller: &ExecutorCaller) -> Result<(), RunError> {
    if caller.lease_held { Ok(()) } else { Err(RunError::LeaseLost) }
}

/// Locks workspace, run and the right to write, in this order.
pub(super) async fn lock(tx: &Tx<'_>, caller: &ExecutorCaller) -> Result<StoredRun, RunError> {
    Ok(lock_both(tx, caller).await?.0)
}

/// The same, with the workspace.
async fn lock_both(tx: &Tx<'_>, caller: &ExecutorCaller) -> Result<(StoredRun, Option<Workspace>), RunError> {
    require_lease(caller)?;
    let workspace = workspaces::service::lock(tx, Scope::All, caller.workspace_id).await?;
    let run = store::lock(tx, Some(caller.business_unit_id), caller.run_id).await?;
    Ok((run.ok_or(RunError::LeaseLost)?, workspace))
}

fn is_helm(workspace: Option<&Workspace>) -> bool {
    workspace.is_some_and(|workspace| workspace.kind == WorkspaceKind::Helm)
}

const KEEP_PLAN: &str = "
    UPDATE runs
    SET plan_sha256 = $2, plan_json_sha256 = $3, lock_file_sha256 = $4, plan_summary = $5, has_changes = $6, risk = $7,
        working_directory_sha256 = $8, planned_at = plumbline_now()
    WHERE id = $1";
const PLAN_DONE: &str = "
    UPDATE runs
    SET status = $2,
        plan_expires_at = CASE WHEN $2 = 'awaiting_approval' OR $5 THEN plumbline_now() + make_interval(secs => $3) END,
        completed_at = CASE WHEN $2 = 'planned' AND NOT $5 THEN plumbline_now() END
    WHERE id = $1 AND status = ANY($4)
    RETURNING EXISTS (SELECT 1 FROM auto_apply_rules a WHERE a.business_unit_id = runs.business_unit_id)";

/// The plan is there: writes it and the next status, and ends the task. Approves a provably empty plan if the run was
/// asked to, and any plan that a rule covers.
#[plumbline_macros::boxed]
pub async fn plan_done(deps: &Deps, caller: &ExecutorCaller, done: &PlanDone) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let (run, workspace) = lock_both(&tx, caller).await?;
    let is_helm = is_helm(workspace.as_ref());
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    if caller.phase != RunPhase::Plan {
        return Err(RunError::IllegalMove { from: run.run.status, to: RunStatus::Planned });
    }
    if is_helm {
        releases::require_values(&tx, caller, &run.run).await?;
    }
    check_plan(&tx, caller, &run, done).await?;
    // Also of a plan that a gate keeps out: people want to see what it was.
    keep_plan(&tx, &run, done).await?;
    bases::warn_of_hold(&tx, &run.run).await?;
    super::caveats::add_invalid_policies(&tx, &run.run, &done.gates).await?;
    if let Some(refused) = gates::keep(&tx, caller, &run, &done.gates, done.gates_sha256).await? {
        gates::close(&tx, deps, caller, &run, &refused).await?;
        tx.commit().await?;
        deps.waker.wake(Duration::ZERO).await;
        return Ok(());
    }
    super::caveats::add(&tx, &run.run, done).await?;
    super::external::note_copies_read(&tx, run.run.id).await?;
    let to = Box::pin(remote_plans::next_status(&tx, deps, &run, &workspace)).await?;
    let (age, is_saved) = (deps.limits.plan_age.as_secs_f64(), run.is_saved_plan());
    let advanced =
        tx.query_opt(PLAN_DONE, &[&run.run.id, &to.as_str(), &age, &to.sources(), &is_saved]).await?;
    let has_rules: bool = advanced.ok_or(RunError::IllegalMove { from: run.run.status, to })?.get(0);
    close_phase(&tx, caller).await?;
    tasks::service::finish(&tx, caller.lease, FinishedOutcome::Done, None, None).await?;
    let planned = store::lock(&tx, None, caller.run_id).await?.ok_or(RunError::NotFound("run"))?;
    ordered::tell_orderer(&tx, &planned.run).await?;
    remote_plans::release_if_ended(&tx, deps, &planned.run).await?;
    // Under a lock it waits; the unlock asks again.
    let is_automatic = to == RunStatus::AwaitingApproval
        && workspace.locked.is_none()
        && approves_itself(&tx, deps, &planned.run).await?;
    let is_open = to == RunStatus::AwaitingApproval && !ordered::is_ordered(&planned.run) && !is_automatic;
    let asks_rules = is_open && (has_rules || automatic::is_repair(&planned.run));
    if is_open && !asks_rules {
        ask_users(&tx, deps, &planned).await?;
    }
    followers::progressed(&tx, deps.ids, &planned.run).await?;
    if planned.run.command == RunCommand::Drift {
        Box::pin(drift::conclude(&tx, deps, &planned, done)).await?;
    }
    let mut details = json!({
        "status": to, "plan_sha256": done.plan_sha256, "summary": done.summary, "commit": planned.run.commit_sha,
    });
    if let Some(sha256) = planned.upload_sha256 {
        details["upload_sha256"] = json!(sha256);
    }
    audit::service::record(&tx, &ending::entry(&planned.run, Actor::System, Action::RunPlanned, details))
        .await?;
    if to == RunStatus::AwaitingApproval {
        store::steps::set_approval_step(&tx, caller.run_id, StepStatus::Running).await?;
        if is_automatic {
            auto_approve(&tx, deps, &planned).await?;
        } else if asks_rules && !automatic::decide(&tx, deps, &planned, &workspace).await? {
            ask_users(&tx, deps, &planned).await?;
        }
    }
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

/// Announces that a plan awaits approval. For a run that Git started, that waits for the carry-over, which may approve it.
/// With `-auto-approve`, it waits for that vote.
async fn ask_users(tx: &Tx<'_>, deps: &Deps, stored: &StoredRun) -> Result<(), DbError> {
    let run = &stored.run;
    if stored.remote.is_some_and(|remote| remote.is_auto_approved) {
        confirmations::enqueue_vote(tx, deps.ids, run).await
    } else if followers::is_from_git(run) {
        followers::enqueue_carry_overs(tx, deps.ids, run.business_unit_id, &[run.id], true).await
    } else {
        notifications::service::announce(tx, deps.ids, run, News::AwaitingApproval).await
    }
}

async fn check_plan(
    tx: &Tx<'_>,
    caller: &ExecutorCaller,
    run: &StoredRun,
    done: &PlanDone,
) -> Result<(), RunError> {
    if let Some(found) = &done.drift {
        found.check().map_err(|reason| RunError::Invalid { field: "drift".into(), reason: reason.into() })?;
    }
    let mut wanted = vec![
        (ArtifactKind::PlanFile, Some(done.plan_sha256)),
        (ArtifactKind::PlanJson, Some(done.plan_json_sha256)),
        (ArtifactKind::PlanJsonRedacted, None),
        (ArtifactKind::PlanText, None),
    ];
    if done.summary.is_some() {
        wanted.push((ArtifactKind::PlanViews, None));
    }
    if let Some(digest) = done.lock_file_sha256 {
        wanted.push((ArtifactKind::LockFile, Some(digest)));
    }
    wanted.extend(done.working_directory_sha256.map(|digest| (ArtifactKind::WorkingDirectory, Some(digest))));
    artifacts::require_committed(tx, caller, &wanted).await?;
    let base = done.base_lineage.as_deref().zip(done.base_serial);
    if base != run.base() {
        return Err(RunError::Artifact { kind: "plan_file", reason: "is based on a different state" });
    }
    let uses_mocks = super::notices::uses_mock_outputs(tx, run.run.id).await?;
    let is_only_shown = run.run.command == RunCommand::Plan
        && done.effect.is_none()
        && done.working_directory_sha256.is_none();
    if uses_mocks && !is_only_shown {
        return Err(RunError::Artifact {
            kind: "plan_file",
            reason: "uses mock outputs, so it can only be shown",
        });
    }
    // An executor that does not know effects has not merged the pull request into its base either.
    if run.run.base_sha.is_some() && done.effect.is_none() && !uses_mocks {
        return Err(RunError::Artifact {
            kind: "plan_file",
            reason: "needs a newer executor for a pull request",
        });
    }
    if (run.run.commit_sha.is_none() && run.upload_id.is_none()) || run.run.tool_version.is_none() {
        return Err(RunError::Artifact {
            kind: "plan_file",
            reason: "commit and tool version were not reported",
        });
    }
    Ok(())
}

async fn keep_plan(tx: &Tx<'_>, run: &StoredRun, done: &PlanDone) -> Result<(), RunError> {
    let bytes = |digest: Sha256Digest| digest.0.to_vec();
    let summary = done.summary.as_ref();
    let changes_objects = if run.run.command == RunCommand::Drift {
        rules::drift_in(done).is_none_or(|found| found.has_drift())
    } else {
        rules::has_changes(summary)
    };
    // A refresh-only plan changes nothing but the state. `drift` omits what drift checks tolerate, such as local files.
    let changes_tfstate = summary.is_some_and(|summary| {
        summary.drift > 0 || (run.run.command != RunCommand::Drift && summary.applyable == Some(true))
    });
    let has_changes = changes_objects
        || (run.run.options.refresh_only && changes_tfstate)
        // An empty plan from mock outputs does not show that the real one will be empty.
        || super::notices::uses_mock_outputs(tx, run.run.id).await?;
    let params: [&dyn Param; 8] = [
        &run.run.id,
        &bytes(done.plan_sha256),
        &bytes(done.plan_json_sha256),
        &done.lock_file_sha256.map(bytes),
        &summary.map(|summary| json!(summary)),
        &has_changes,
        &done.risk.map(RiskClass::as_str),
        &done.working_directory_sha256.map(bytes),
    ];
    tx.execute(KEEP_PLAN, &params).await?;
    if let Some(effect) = &done.effect {
        store::git::set_effect(tx, run.run.id, effect).await?;
    }
    Ok(())
}

const CLOSE_PHASE: &str = "
    UPDATE run_steps
    SET status = CASE WHEN status = 'running' THEN 'succeeded' ELSE 'skipped' END, completed_at = plumbline_now()
    WHERE run_id = $1 AND phase = $2 AND status IN ('pending', 'running')";

pub(super) async fn close_phase(tx: &Tx<'_>, caller: &ExecutorCaller) -> Result<(), RunError> {
    tx.execute(
        CLOSE_PHASE,
        &[&caller.run_id, &crate::delivery::runs::tasks::step_phase(caller.phase).as_str()],
    )
    .await?;
    Ok(())
}

/// Whether a plan is provably empty and not in doubt, and the run was asked to go on then.
pub(super) async fn approves_itself(tx: &Tx<'_>, deps: &Deps, run: &Run) -> Result<bool, DbError> {
    Ok(run.auto_approve_if_no_changes
        && run.has_changes == Some(false)
        && !withhold_approval(tx, deps, run).await?)
}

/// Approves a plan that [`approves_itself`]. The caller knows that nobody has locked the workspace.
pub(super) async fn auto_approve(tx: &Tx<'_>, deps: &Deps, run: &StoredRun) -> Result<(), RunError> {
    notifications::service::announce(tx, deps.ids, &run.run, News::AutoApproved).await?;
    approve_as(tx, deps.ids, run, Actor::System, None, Action::RunAutoApprove).await?;
    let unit = run.run.business_unit_id;
    if !run.run.auto_approve_skip_apply {
        let trace = run.traceparent.clone();
        return ending::enqueue(tx, deps.ids, TaskKind::RunApply, unit, run.run.id, trace).await;
    }
    // Through `applying` and out again in this one transaction: nobody ever sees it there.
    let approved = store::lock(tx, None, run.run.id).await?.ok_or(RunError::NotFound("run"))?;
    let ending = Ending {
        to: RunStatus::Applied,
        reason: Some(EndReason::NoChanges),
        error: None,
        actor: Actor::System,
        action: Action::RunApplySkipped,
    };
    ending::end(tx, deps.ids, &approved, &ending).await
}

const BEGIN_APPLY: &str = "
    UPDATE runs SET apply_begun_at = plumbline_now()
    WHERE id = $1 AND status = 'applying' AND apply_begun_at IS NULL AND cancel_requested_at IS NULL";

/// The executor asks to start changing things. A plan that was not approved so, or whose state has moved, ends the
/// run here, and so does a person's lock that came between approval and now.
#[plumbline_macros::boxed]
pub async fn begin_apply(deps: &Deps, caller: &ExecutorCaller, begun: &ApplyBegun) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let (run, workspace) = lock_both(&tx, caller).await?;
    let is_helm = is_helm(workspace.as_ref());
    let locked = workspace.and_then(|workspace| workspace.locked);
    if run.apply_begun_at.is_some() {
        return repeat_begin(&tx, caller, &run, begun).await;
    }
    let refused = match (may_begin(&tx, deps, &run, begun).await, locked) {
        (Ok(()), None) => None,
        (Ok(()), Some(locked)) => Some((EndReason::WorkspaceLocked, RunError::WorkspaceLocked(locked))),
        (Err(error @ (RunError::StalePlan { .. } | RunError::DigestMismatch { .. })), _) => {
            Some((EndReason::StalePlan, error))
        }
        (Err(error @ RunError::GateClosed(_)), _) => Some((EndReason::GateClosed, error)),
        (Err(other), _) => return Err(other),
    };
    if let Some((reason, error)) = refused {
        let sentence = error.to_string();
        tasks::service::finish(&tx, caller.lease, FinishedOutcome::Done, Some(&sentence), None).await?;
        let ending = Ending {
            to: RunStatus::Failed,
            reason: Some(reason),
            error: Some(&sentence),
            actor: Actor::System,
            action: Action::RunEnd,
        };
        ending::end(&tx, deps.ids, &run, &ending).await?;
        tx.commit().await?;
        return Err(error);
    }
    if is_helm {
        releases::require_values(&tx, caller, &run.run).await?;
        releases::claim(&tx, &run.run).await?;
    }
    // Whoever is to be stopped must not begin: the sweep would end it in the middle.
    if attempts::is_to_stop(&tx, caller.executor_id).await?
        || tx.execute(BEGIN_APPLY, &[&caller.run_id]).await? == 0
    {
        return Err(RunError::LeaseLost);
    }
    record_changed_inputs(&tx, deps, &run.run).await?;
    super::external::apply_begun(&tx, &run).await?;
    // Last, so that a lease that was lost meanwhile undoes all of it.
    tasks::service::lock_held(&tx, caller.lease).await?;
    let details = json!({"plan_sha256": begun.plan_sha256, "executor_id": caller.executor_id});
    audit::service::record(&tx, &ending::entry(&run.run, Actor::System, Action::RunApplyBegin, details))
        .await?;
    tx.commit().await?;
    Ok(())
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

async fn may_begin(tx: &Tx<'_>, deps: &Deps, run: &StoredRun, begun: &ApplyBegun) -> Result<(), RunError> {
    let actual = run.run.approval_digest.ok_or(RunError::NotFound("plan"))?;
    if run.approved_digest != Some(actual) || !run.is_planned(begun) {
        return Err(RunError::DigestMismatch { actual });
    }
    check_not_stale(tx, run).await?;
    super::external::check_before_apply(tx, run).await?;
    gates::check_now(tx, deps, run).await
}

/// The apply is over and all of its state writes are committed.
#[plumbline_macros::boxed]
pub async fn apply_done(deps: &Deps, caller: &ExecutorCaller, done: &ApplyDone) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let (run, workspace) = lock_both(&tx, caller).await?;
    if run.apply_begun_at.is_none() {
        return Err(RunError::IllegalMove { from: run.run.status, to: RunStatus::Applied });
    }
    close_phase(&tx, caller).await?;
    if is_helm(workspace.as_ref()) {
        helm_applies::record(&tx, &run.run, done.summary.as_ref()).await?;
    }
    record_changed_inputs(&tx, deps, &run.run).await?;
    // An apply that is over is not refused for what it tells about itself.
    let summary = done.summary.clone().map(helm_applies::without_objects).filter(rules::fits_a_row);
    tasks::service::finish(&tx, caller.lease, FinishedOutcome::Done, None, summary.as_ref()).await?;
    let ending = Ending {
        to: RunStatus::Applied,
        reason: None,
        error: None,
        actor: Actor::System,
        action: Action::RunEnd,
    };
    ending::end(&tx, deps.ids, &run, &ending).await?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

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
            let ended =
                crate::delivery::runs::tasks::dead_lettered(&tx, deps.ids, &held, failure.why()).await;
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
        "Terraform could not save its state; compare the errored_state artifact with the latest state version"
    } else if failed.is_state_whole {
        return Ok(());
    } else {
        "Terraform was interrupted or its final state was not saved; compare the apply log with the state"
    };
    crate::delivery::runs::tasks::block(tx, run, reason).await
}

async fn end_failed(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    failed: &AttemptFailed,
    error: &str,
) -> Result<(), RunError> {
    if bases::is_outdated(tx, run).await? {
        return bases::end_outdated(tx, deps.ids, run).await;
    }
    let reason = match failed.kind {
        FailureKind::Cancelled if run.run.cancel_requested => EndReason::Cancelled,
        FailureKind::Permanent | FailureKind::Transient | FailureKind::Cancelled => EndReason::Error,
        FailureKind::TimedOut => EndReason::TimedOut,
    };
    let cancelled = reason == EndReason::Cancelled;
    super::executor_stops::reported(tx, &run.run, failed.kind, error).await?;
    // What a tool prints when it is interrupted is not the cause.
    let error = match failed.kind {
        FailureKind::Permanent | FailureKind::Transient => {
            &super::notices::with_first_error(tx, run.run.id, error).await?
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

const BEGUN: &str = "SELECT apply_begun_at IS NOT NULL FROM runs WHERE id = $1";

/// Whether a run's apply has begun to change things.
pub async fn has_begun_apply(query: &impl Query, id: RunId) -> Result<bool, DbError> {
    Ok(query.query_opt(BEGUN, &[&id]).await?.is_some_and(|row| row.get(0)))
}
