//! Makes an installation safe to resume after its database was restored to an earlier point.
//!
//! Anything that the restored database shows as unfinished may have happened since. The work is split into steps and
//! pages that each fit one request. Every page commits by itself and can be repeated.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

use super::restores_store::{self as store, Named};
use super::{dispatch, failovers, failovers_store};
use crate::Deps;
use crate::delivery::runs::{self, RunError};
use crate::formats::ids::{BusinessUnitId, RunId, WorkspaceId};
use crate::platform::access::{Actor, Ctx, Permission};
use crate::platform::audit::{self, Action, CheckpointRange};
use crate::platform::db::DbError;
use crate::platform::tasks::{self, FinishedOutcome, TaskError, TaskKind, holds};
use crate::state_backend::tfstates::service::{
    HeadCheck, StrayFile, check_head, quarantine_stray, recheck, written_at,
};
use crate::targets::workspaces;

/// Tasks, runs or workspaces per request. The states of a page are checked concurrently.
const PAGE_ROWS: i64 = 25;
const STORE_TIMEOUT: Duration = Duration::from_secs(15);
/// Leaves time to check the state.
const MARKER_TIMEOUT: Duration = Duration::from_secs(5);
const PAUSE_REASON: &str = "the database was restored from a backup";
const MAY_HAVE_RUN: &str = "the database was restored from a backup, and this operation may have run since";

/// A step of the recovery after a restore, in the order of execution.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RestoreStep {
    /// Revoke the tokens and tickets of executors, and ask the executors to stop.
    #[default]
    Executors,
    /// End running attempts, and fail applies and instance operations.
    Tasks,
    /// Cancel the remaining runs that could change infrastructure.
    Runs,
    /// Compare each workspace's current state with the object store.
    States,
    /// Invalidate all sessions, API keys and pool tokens. Last, because that includes the caller's session.
    Credentials,
}

/// A position in the recovery. Start with an empty object.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RestorePosition {
    /// The step to run.
    #[serde(default)]
    pub step: RestoreStep,
    /// The last ID that the step has processed.
    pub after: Option<Uuid>,
}

/// What the recovery found.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RestoreFindingKind {
    /// An apply was approved or running. The run has failed and the workspace is blocked.
    ApplyLost,
    /// An instance operation was queued or running, and has failed.
    InstanceOperationLost,
    /// An apply or destroy run had not been approved yet, and was cancelled.
    RunCancelled,
    /// The object store has a newer state than the database. The workspace is blocked.
    StateMoved,
    /// The current state is missing from the object store. The workspace is blocked.
    StateMissing,
    /// The state could not be compared with the object store. The workspace is not blocked for this.
    StateUnverified,
}

/// A workspace or instance that needs attention after a restore.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct RestoreFinding {
    /// What was found.
    pub kind: RestoreFindingKind,
    /// Slug of the business unit.
    pub business_unit: String,
    /// ID of the workspace or instance.
    pub id: Uuid,
    /// Name of the workspace, or release name of the instance.
    pub name: String,
    /// The run, operation or state file concerned.
    pub detail: String,
}

/// The result of one request of the recovery.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct RestoreProgress {
    /// What this request found.
    pub findings: Vec<RestoreFinding>,
    /// The body of the next request. Null when the recovery is complete.
    pub next: Option<RestorePosition>,
}

/// Runs one page of the recovery, and leaves the installation paused.
#[plumbline_macros::boxed]
pub async fn advance(deps: &Deps, ctx: &Ctx, at: RestorePosition) -> Result<RestoreProgress, TaskError> {
    ctx.require(Permission::AdministerPlatform)?;
    holds::pause_in(&deps.db.conn().await?, ctx, PAUSE_REASON).await?;
    let after = at.after.unwrap_or_default();
    let mut findings = Vec::new();
    let (last, following) = match at.step {
        RestoreStep::Executors => (None, Some(RestoreStep::Tasks)),
        RestoreStep::Tasks => {
            let page = store::list_tasks(&deps.db.conn().await?, after, PAGE_ROWS).await?;
            for task in &page {
                findings.extend(Box::pin(end_task(deps, *task, MAY_HAVE_RUN)).await?);
            }
            (page.last().copied(), Some(RestoreStep::Runs))
        }
        RestoreStep::Runs => {
            let page = store::list_changing_runs(&deps.db.conn().await?, after, PAGE_ROWS).await?;
            for id in &page {
                findings.extend(Box::pin(cancel_run(deps, ctx, *id)).await?);
            }
            (page.last().map(|id| id.0), Some(RestoreStep::States))
        }
        RestoreStep::States => {
            let page = store::list_workspaces(&deps.db.conn().await?, after, PAGE_ROWS).await?;
            let mut checks = Vec::new();
            for workspace in &page {
                checks.push(Box::pin(check_workspace(deps, ctx, workspace)));
            }
            for found in futures::future::join_all(checks).await {
                findings.extend(found?);
            }
            (page.last().map(|workspace| workspace.id), Some(RestoreStep::Credentials))
        }
        RestoreStep::Credentials => (None, None),
    };
    record(deps, ctx, at, findings.len()).await?;
    let next = match last {
        Some(_) => Some(RestorePosition { step: at.step, after: last }),
        None => following.map(|step| RestorePosition { step, after: None }),
    };
    Ok(RestoreProgress { findings, next })
}

/// Audits a page. The steps that are a single transaction commit with their entry.
async fn record(deps: &Deps, ctx: &Ctx, at: RestorePosition, findings: usize) -> Result<(), DbError> {
    let mut details = json!({ "step": at.step, "after": at.after, "findings": findings });
    if at.step == RestoreStep::Credentials {
        let lost = Box::pin(lost_checkpoints(deps)).await;
        details["lost_checkpoints"] = json!(lost);
    }
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    match at.step {
        RestoreStep::Executors => store::revoke_executors(&tx, PAUSE_REASON).await?,
        RestoreStep::Credentials => store::raise_epoch(&tx).await?,
        RestoreStep::Tasks | RestoreStep::Runs | RestoreStep::States => {}
    }
    audit::service::record(&tx, &holds::entry(ctx, Action::InstallationAfterRestore, details)).await?;
    tx.commit().await
}

/// A failing object store must not keep old credentials valid. No loss is acknowledged then, so audit verification fails
/// until the recovery is repeated.
async fn lost_checkpoints(deps: &Deps) -> Vec<CheckpointRange> {
    let error = match tokio::time::timeout(STORE_TIMEOUT, audit::service::unacknowledged_losses(deps)).await {
        Ok(Ok(lost)) => return lost,
        Ok(Err(error)) => error.to_string(),
        Err(elapsed) => elapsed.to_string(),
    };
    tracing::error!(%error, "the audit checkpoints could not be compared with the object store");
    Vec::new()
}

/// Makes a task that changes infrastructure a dead letter, and queues any other running attempt again.
pub(super) async fn end_task(
    deps: &Deps,
    id: Uuid,
    reason: &str,
) -> Result<Option<RestoreFinding>, TaskError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let Some((kind, subject)) = store::find_subject(&tx, id).await? else { return Ok(None) };
    dispatch::lock_subject(&tx, kind, subject).await?;
    let Some(locked) = store::lock_task(&tx, id).await? else { return Ok(None) };
    let task = &locked.task;
    if !kind.changes_infrastructure() {
        // Queuing would forget a cancellation. The lease sweep ends such an attempt, whose executor is revoked.
        if locked.is_running && !locked.is_cancelled {
            tasks::service::give_back(&tx, task.lease, Duration::ZERO, PAUSE_REASON).await?;
        }
        tx.commit().await?;
        return Ok(None);
    }
    if locked.is_running {
        tasks::service::finish(&tx, task.lease, FinishedOutcome::Dead, Some(reason), None).await?;
    } else {
        store::dead_letter_queued(&tx, id, reason).await?;
    }
    let found = if kind == TaskKind::RunApply {
        let blocked = runs::tasks::block_unless_begun(&tx, RunId(subject), reason).await;
        blocked.map_err(RunError::into_db)?;
        let workspace = store::find_workspace_of_run(&tx, RunId(subject)).await?;
        workspace.map(|it| finding(RestoreFindingKind::ApplyLost, &it, format!("run {subject}")))
    } else {
        let instance = store::find_instance(&tx, subject).await?;
        instance.map(|it| finding(RestoreFindingKind::InstanceOperationLost, &it, kind.as_str().to_owned()))
    };
    dispatch::dead_lettered(&tx, deps.ids, task, reason).await?;
    tx.commit().await?;
    Ok(found)
}

/// A run that is not approved yet could still be approved automatically, and apply an outdated commit.
async fn cancel_run(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Option<RestoreFinding>, DbError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let cancelled = runs::service::cancel_unless_ended(&tx, deps, ctx.actor.clone(), id, MAY_HAVE_RUN).await;
    if !cancelled.map_err(RunError::into_db)? {
        return Ok(None);
    }
    let workspace = store::find_workspace_of_run(&tx, id).await?;
    tx.commit().await?;
    Ok(workspace.map(|it| finding(RestoreFindingKind::RunCancelled, &it, format!("run {id}"))))
}

async fn check_workspace(
    deps: &Deps,
    ctx: &Ctx,
    workspace: &Named,
) -> Result<Option<RestoreFinding>, DbError> {
    let known = failovers_store::find(&deps.db.conn().await?, WorkspaceId(workspace.id), None).await?;
    let Some(known) = known else { return Ok(None) };
    // If the marker cannot be read, the next apply compares it.
    let lost = tokio::time::timeout(MARKER_TIMEOUT, failovers::find_lost_apply(deps, &known)).await;
    let Ok(Ok(Some(lost))) = lost else { return Box::pin(check_state(deps, ctx, workspace)).await };
    // A release's next plan reads its cluster, and this recovery has ended the earlier plans.
    if known.is_helm {
        failovers_store::set_reported(&deps.db.conn().await?, known.id, Some(lost.number), None).await?;
        return Ok(None);
    }
    let detail = format!("run {}", lost.run_id);
    let reason = format!("{PAUSE_REASON}, and {detail} has begun to apply since");
    failovers::end_runs(deps, Some(&lost), None, &reason).await.map_err(RunError::into_db)?;
    let found = Box::pin(check_state(deps, ctx, workspace)).await?;
    let place = (workspace.business_unit_id, known.id);
    block(deps, ctx.actor.clone(), place, &reason, (None, Some(lost.number))).await?;
    let is_unverified = |one: &RestoreFinding| one.kind == RestoreFindingKind::StateUnverified;
    let is_new = known.blocked_at.is_none() && found.as_ref().is_none_or(is_unverified);
    Ok(if is_new { Some(finding(RestoreFindingKind::ApplyLost, workspace, detail)) } else { found })
}

async fn check_state(deps: &Deps, ctx: &Ctx, workspace: &Named) -> Result<Option<RestoreFinding>, DbError> {
    let id = WorkspaceId(workspace.id);
    let recorded = store::lock_newer_state(&deps.db.conn().await?, id).await?;
    let (found, earlier) = futures::future::join(
        Box::pin(check_head(deps, id)),
        Box::pin(recheck(deps, id, recorded.as_deref())),
    )
    .await;
    let check = match found? {
        newest @ HeadCheck::Moved(_) => newest,
        other => earlier?.unwrap_or(other),
    };
    let (kind, mut detail, key) = match check {
        HeadCheck::Current => return Ok(None),
        HeadCheck::Unverified(why) => {
            return Ok(Some(finding(RestoreFindingKind::StateUnverified, workspace, why)));
        }
        HeadCheck::Moved(key) => {
            (RestoreFindingKind::StateMoved, format!("the object store has a newer state: {key}"), key)
        }
        HeadCheck::Missing(key) => (
            RestoreFindingKind::StateMissing,
            format!("the object store lacks the current state: {key}"),
            key,
        ),
    };
    let reason = format!("{PAUSE_REASON}, and {detail}");
    block(deps, ctx.actor.clone(), (workspace.business_unit_id, id), &reason, (Some(&key), None)).await?;
    if kind == RestoreFindingKind::StateMoved
        && let Err(why) = quarantine_stray(deps, id, StrayFile::Restored(&key)).await
    {
        detail = format!("{detail} (not all newer files in that directory are in quarantine: {why})");
    }
    Ok(Some(finding(kind, workspace, detail)))
}

/// Blocks a workspace for a newer or missing state, or for the apply with this number.
pub(super) async fn block(
    deps: &Deps,
    actor: Actor,
    (unit, id): (BusinessUnitId, WorkspaceId),
    reason: &str,
    (state_key, apply): (Option<&str>, Option<i64>),
) -> Result<(), DbError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    // Also if a lost apply has already blocked the workspace.
    failovers_store::set_reported(&tx, id, apply, state_key.and_then(written_at)).await?;
    if state_key.is_some() {
        store::set_newer_state(&tx, id, state_key).await?;
    }
    if workspaces::service::block_without_run(&tx, id, reason).await? {
        let details = json!({ "reason": reason });
        let entry = audit::Entry::new(Some(unit), actor, Action::WorkspaceBlock, "workspace", id, details)
            .in_workspace(id);
        audit::service::record(&tx, &entry).await?;
    }
    tx.commit().await
}

fn finding(kind: RestoreFindingKind, of: &Named, detail: String) -> RestoreFinding {
    RestoreFinding { kind, business_unit: of.business_unit.clone(), id: of.id, name: of.name.clone(), detail }
}
