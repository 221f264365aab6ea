//! What the end of a run means for its workspace's drift report. The caller has locked workspace and run.

use crate::Deps;
use crate::delivery::drift::additions::service as additions;
use crate::delivery::drift::additions::service::Coverage;
use crate::delivery::drift::reports::Stale;
use crate::delivery::drift::{repairs, reports as drift_reports};
use crate::delivery::module_usage;
use crate::delivery::runs::decision::again::CHANGED_INPUTS;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::records::{notices, reading, staleness};
use crate::delivery::runs::store::{self, StoredRun, deployments};
use crate::delivery::runs::{Run, RunError, RunStatus, rules};
use crate::formats::actions::Action;
use crate::formats::ids::IdSource;
use crate::formats::notices::{DRIFT_REPAIR_EMPTY, Notice, UNMANAGED_ADDITIONS};
use crate::formats::protocol::{PlanDone, RunCommand};
use crate::platform::access::Scope;
use crate::platform::db::{Query, Tx};
use crate::platform::tasks::background;
use crate::targets::workspaces::{self, DriftStatus, Workspace, WorkspaceKind};

/// A drift check has its plan.
pub(crate) async fn conclude(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    done: &PlanDone,
) -> Result<(), RunError> {
    let (ids, workspace) = (deps.ids, workspace_of(tx, &run.run).await?);
    let (mut recorded, mut is_modified) = (None, false);
    // An apply that ended during the check has updated the report, and knows more.
    if plans_tracked_code(tx, run, &workspace).await? && !has_apply_ended_since(tx, &run.run).await? {
        // With pending changes, the planned versions may not be the deployed ones.
        if !rules::has_changes(done.summary.as_ref()) {
            module_usage::service::make_current(tx, &run.run).await?;
        }
        let found = match rules::drift_in(done) {
            None => Err(Stale::Incomplete),
            Some(_) if was_disturbed(tx, run, &workspace).await? => Err(Stale::Disturbed),
            Some(found) => Ok(found),
        };
        match found {
            Ok(found) => {
                is_modified = found.modified > 0;
                let doubt = doubt_in(tx, &run.run).await?;
                // A plan that is in doubt can find drift, but cannot rule it out.
                if doubt.is_none() || found.has_drift() {
                    drift_reports::record(tx, ids, &workspace, &run.run, &found).await?;
                }
                if let Some(notice) = doubt {
                    drift_reports::mark_doubted(tx, &workspace, &notice).await?;
                }
                if workspace.kind == WorkspaceKind::Terraform {
                    recorded = Some(additions::record(tx, ids, &workspace, &run.run, Coverage::Full).await?);
                }
            }
            Err(why) => drift_reports::mark_stale(tx, &workspace, why).await.map(drop)?,
        }
    }
    let count = match recorded {
        Some(count) => count,
        None => additions::count_found(tx, &workspace, &run.run).await?,
    };
    if count > 0 {
        store::plans::set_has_changes(tx, run.run.id).await?;
    }
    note_additions(tx, &run.run, count).await?;
    release_slot(tx, ids, &run.run).await?;
    // Last, because it writes to the audit log.
    if is_modified {
        repairs::automatic::consider(tx, deps, &workspace, &run.run).await?;
    }
    Ok(())
}

/// A run has ended in this status. Returns whether to notify: a background check that keeps failing notifies once.
pub(super) async fn ended(
    tx: &Tx<'_>,
    ids: IdSource,
    stored: &StoredRun,
    to: RunStatus,
) -> Result<bool, RunError> {
    let run = &stored.run;
    let mut is_repeated_failure = false;
    if run.command == RunCommand::Drift && to == RunStatus::Failed {
        let workspace = workspace_of(tx, run).await?;
        if plans_tracked_code(tx, stored, &workspace).await? {
            let was_stale = drift_reports::mark_stale(tx, &workspace, Stale::Failed).await?;
            is_repeated_failure = was_stale && run.source() == Source::DriftScan;
        }
    } else if to == RunStatus::Applied || stored.apply_begun_at.is_some() {
        let workspace = workspace_of(tx, run).await?;
        let is_full = to == RunStatus::Applied
            && is_full_apply(stored, &workspace)
            && plans_tracked_code(tx, stored, &workspace).await?;
        if is_full {
            let mut doubts = notices::of(tx, run.id).await?;
            doubts.retain(Notice::doubts_plan);
            // An apply whose inputs have changed since confirms nothing, but it has reverted the drift.
            if doubts.iter().all(|notice| CHANGED_INPUTS.contains(&notice.code.as_str())) {
                let status = if doubts.is_empty() { DriftStatus::Clean } else { DriftStatus::Unknown };
                drift_reports::clear(tx, &workspace, run, status).await?;
            }
            if let Some(notice) = doubts.first() {
                drift_reports::mark_doubted(tx, &workspace, notice).await?;
            }
        } else if stored.apply_begun_at.is_some() && workspace.drift_checked_at.is_some() {
            drift_reports::mark_stale(tx, &workspace, Stale::Applied).await?;
        }
        if run.source() == Source::DriftRepair {
            if stored.apply_begun_at.is_none() {
                note_empty_repair(tx, run).await?;
            }
            repairs::service::request_check(tx, ids, run.business_unit_id, workspace.id).await?;
        }
        if workspace.kind == WorkspaceKind::Terraform {
            let coverage = match workspace.drift_checked_at.zip(run.started_at) {
                Some((checked_at, started_at)) if checked_at > started_at => Coverage::Outdated,
                _ if is_full => Coverage::Full,
                _ => Coverage::Partial,
            };
            note_additions(tx, run, additions::record(tx, ids, &workspace, run, coverage).await?).await?;
        }
    }
    release_slot(tx, ids, run).await?;
    Ok(!is_repeated_failure)
}

async fn note_empty_repair(tx: &Tx<'_>, run: &Run) -> Result<(), RunError> {
    let summary = "This repair reverted nothing, because the last applied commit plans no changes";
    let remedy = "A new check was requested. If it still finds drift, start a normal apply.";
    Ok(notices::add(tx, run.id, &[Notice::warning(DRIFT_REPAIR_EMPTY, summary).remedy(remedy)]).await?)
}

async fn note_additions(tx: &Tx<'_>, run: &Run, count: usize) -> Result<(), RunError> {
    let summary = match count {
        0 => return Ok(()),
        1 => "1 rule or policy was added outside Terraform, and no apply removes it".to_owned(),
        _ => format!("{count} rules or policies were added outside Terraform, and no apply removes them"),
    };
    let advice = "Remove, codify or accept the additions that the drift report lists.";
    let notice = Notice::warning(UNMANAGED_ADDITIONS, summary).resolved_by(advice, Action::ShowDrift);
    Ok(notices::add(tx, run.id, &[notice]).await?)
}

/// Whether the run planned the tip of the tracked branch with the workspace's own variables. A promotion, repetition or
/// drift repair plans an earlier commit, and a refresh-only plan ignores the code. Without a repository, the last applied
/// upload is the tracked code, together with the run variables of its apply.
async fn plans_tracked_code(
    query: &impl Query,
    stored: &StoredRun,
    workspace: &Workspace,
) -> Result<bool, RunError> {
    let run = &stored.run;
    let is_tracked = if workspace.repo_url.is_empty() {
        let last = deployments::find_last_code(query, workspace.id).await?;
        stored.upload_id.is_some() && last.is_some_and(|code| code.upload == stored.upload_id)
    } else {
        run.branch == workspace.repo_ref
    };
    let applies_upload = workspace.repo_url.is_empty() && run.command == RunCommand::Apply;
    Ok(is_tracked
        && run.pull_request_id.is_none()
        && !matches!(run.source(), Source::Promotion | Source::Repetition | Source::DriftRepair)
        && !run.options.refresh_only
        && (applies_upload || store::variables::sealed_variables(query, run.id).await?.is_none()))
}

/// The first notice that puts the run's plan in doubt.
pub(crate) async fn doubt_in(query: &impl Query, run: &Run) -> Result<Option<Notice>, RunError> {
    Ok(notices::of(query, run.id).await?.into_iter().find(Notice::doubts_plan))
}

/// Whether the run refreshed every resource, and planned to remove all differences.
fn is_full_apply(stored: &StoredRun, workspace: &Workspace) -> bool {
    let run = &stored.run;
    workspace.kind == WorkspaceKind::Terraform
        && run.command == RunCommand::Apply
        && stored.is_whole()
        && run.options.refresh != Some(false)
        && run.plan_summary.as_ref().is_some_and(rules::is_complete)
}

/// The end of a background run makes room for the next one.
pub(crate) async fn release_slot(tx: &Tx<'_>, ids: IdSource, run: &Run) -> Result<(), RunError> {
    if matches!(run.source(), Source::DriftScan | Source::Rehearsal) {
        background::request_dispatch(tx, ids, run.business_unit_id).await?;
    }
    Ok(())
}

async fn workspace_of(query: &impl Query, run: &Run) -> Result<Workspace, RunError> {
    workspaces::service::find(query, Scope::All, run.workspace_id)
        .await?
        .ok_or(RunError::NotFound("workspace"))
}

async fn has_apply_ended_since(query: &impl Query, check: &Run) -> Result<bool, RunError> {
    let started_at = check.started_at.unwrap_or(check.created_at);
    Ok(deployments::has_apply_ended_since(query, check.workspace_id, started_at).await?)
}

/// Whether an apply is in progress or the state has changed. The check then compared an old state with new objects.
pub(crate) async fn was_disturbed(
    query: &impl Query,
    run: &StoredRun,
    workspace: &Workspace,
) -> Result<bool, RunError> {
    let applying = match workspace.active_run_id {
        Some(active) => reading::has_begun_apply(query, active).await?,
        None => false,
    };
    Ok(applying || staleness::is_stale(query, run).await?)
}
