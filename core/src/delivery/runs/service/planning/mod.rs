//! The plan of a run: what its executor is given, and what follows its report.

mod caveats;
pub mod chart_logins;
pub(crate) mod comparisons;
pub(crate) mod gates;
pub mod module_credentials;
pub(crate) mod policy_facts;
mod report;
pub mod scan_results;

use std::time::Duration;

use serde_json::json;

use crate::Deps;
use crate::delivery::notifications::{self, News};
use crate::delivery::runs::decision::Permit;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::decision::{automatic, confirmations, start_apply};
use crate::delivery::runs::service::ending::{self, drift};
use crate::delivery::runs::service::records::{self, external, followers, leases, outside_changes};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{RunError, RunStatus, StepPhase};
use crate::formats::protocol::{PlanDone, RunCommand, RunPhase, StepStatus};
use crate::platform::access::Actor;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::audit::{self, Action};
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, FinishedOutcome};
use crate::targets::workspaces::Workspace;

/// Who decides about a plan that has passed its gates.
enum Next {
    /// The run only plans, saves its plan, or has nothing for Terraform to confirm.
    Nobody,
    /// The plan is empty, and the run asked to continue then.
    Approved(Box<Permit<'static>>),
    /// The task of the instance that ordered the run.
    Orderer,
    Rules,
    Users,
}

/// Stores the plan, ends its task, and approves it if no user is needed.
#[plumbline_macros::boxed]
pub async fn plan_result(deps: &Deps, caller: &ExecutorCaller, done: &PlanDone) -> Result<(), RunError> {
    leases::require_lease(caller)?;
    let (outside_change, reported) = outside_changes::of_plan(deps, caller.run_id).await?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let (run, workspace) = leases::lock_both(&tx, caller).await?;
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    if caller.phase != RunPhase::Plan {
        return Err(RunError::IllegalMove { from: run.run.status, to: RunStatus::Planned });
    }
    // Also if a gate fails: users want to see the plan.
    report::keep(&tx, caller, &run, done, &reported.notice_codes, outside_change).await?;
    caveats::warn_of_hold(&tx, &run.run).await?;
    caveats::add_invalid_policies(&tx, &run.run, &done.gates).await?;
    match gates::keep(&tx, caller, &run, &done.gates, done.gates_sha256).await? {
        Some(refused) => gates::close(&tx, deps, caller, &run, &refused).await?,
        None => {
            caveats::add(&tx, &run, done).await?;
            if reported.has_shared_reads {
                external::note_copies_read(&tx, run.run.id).await?;
            }
            Box::pin(conclude(&tx, deps, caller, &workspace, done)).await?;
        }
    }
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

async fn conclude(
    tx: &Tx<'_>,
    deps: &Deps,
    caller: &ExecutorCaller,
    workspace: &Workspace,
    done: &PlanDone,
) -> Result<(), RunError> {
    let mut stored = store::lock(tx, None, caller.run_id).await?.ok_or(RunError::NotFound("run"))?;
    let next = advance(tx, deps, &mut stored, workspace).await?;
    let run = &stored.run;
    store::steps::close_phase(tx, run.id, StepPhase::Plan).await?;
    tasks::service::finish(tx, caller.lease, FinishedOutcome::Done, None, None).await?;
    match next {
        Next::Nobody if run.command.mutates() && run.completed_at.is_some() => {
            store::steps::close_steps(tx, run.id, StepStatus::Succeeded, StepStatus::Skipped).await?;
            ending::release_workspace(tx, deps.ids, run.workspace_id, run.id).await?;
        }
        Next::Nobody if run.pull_request_id.is_some() && store::git::has_earlier_plan(tx, run).await? => {
            followers::enqueue_carry_overs(tx, deps.ids, run.business_unit_id, &[run.id], false).await?
        }
        Next::Nobody | Next::Approved(_) => {}
        Next::Orderer | Next::Rules => {
            store::steps::set_approval_step(tx, run.id, StepStatus::Running).await?
        }
        Next::Users => {
            store::steps::set_approval_step(tx, run.id, StepStatus::Running).await?;
            ask_users(tx, deps, &stored).await?;
        }
    }
    followers::tell_orderer(tx, run).await?;
    followers::progressed(tx, deps.ids, &stored).await?;
    if run.command == RunCommand::Drift {
        Box::pin(drift::conclude(tx, deps, &stored, done)).await?;
    }
    let mut details = json!({
        "status": run.status, "plan_sha256": done.plan_sha256, "summary": done.summary, "commit": run.commit_sha,
    });
    if let Some(sha256) = stored.upload_sha256 {
        details["upload_sha256"] = json!(sha256);
    }
    audit::service::record(tx, &records::entry(run, Actor::System, Action::RunPlanned, details)).await?;
    // An approval follows the plan in the audit log.
    match next {
        Next::Approved(permit) => start_apply(tx, deps, &stored, *permit).await?,
        Next::Rules if !automatic::ask_rules(tx, deps, &stored, workspace).await? => {
            ask_users(tx, deps, &stored).await?
        }
        Next::Nobody | Next::Orderer | Next::Rules | Next::Users => {}
    }
    Ok(())
}

/// Gives the run its next status.
async fn advance(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &mut StoredRun,
    workspace: &Workspace,
) -> Result<Next, RunError> {
    let permit = automatic::if_empty(tx, deps, run, workspace).await?;
    // Terraform exits after a plan without changes, so nobody would confirm it and it would keep the workspace.
    let is_abandoned = run.remote.is_some() && run.run.has_changes == Some(false) && permit.is_none();
    let is_decided = run.run.command.mutates() && !run.is_saved_plan() && !is_abandoned;
    let (from, to) =
        (run.run.status, if is_decided { RunStatus::AwaitingApproval } else { RunStatus::Planned });
    let finished = store::plans::finish(tx, run, to, deps.limits.plan_age).await?;
    let has_rules = finished.ok_or(RunError::IllegalMove { from, to })?;
    Ok(match (permit, run.run.source()) {
        _ if !is_decided => Next::Nobody,
        (Some(permit), _) => Next::Approved(Box::new(permit)),
        (None, Source::Instance) => Next::Orderer,
        (None, source) if has_rules || matches!(source, Source::DriftRepair | Source::Schedule) => {
            Next::Rules
        }
        (None, _) => Next::Users,
    })
}

/// Announces that a plan awaits approval. For a run that Git started or that replaces another, that waits for the
/// carry-over, which may approve it. With `-auto-approve`, it waits for that vote.
async fn ask_users(tx: &Tx<'_>, deps: &Deps, stored: &StoredRun) -> Result<(), DbError> {
    let run = &stored.run;
    if stored.remote.is_some_and(|remote| remote.is_auto_approved) {
        confirmations::enqueue_vote(tx, deps.ids, run).await
    } else if run.source().is_git() || stored.replaced_run_id.is_some() {
        followers::enqueue_carry_overs(tx, deps.ids, run.business_unit_id, &[run.id], true).await
    } else {
        notifications::service::announce(tx, deps.ids, run, News::AwaitingApproval).await
    }
}
