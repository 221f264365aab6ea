//! Terraform's "yes", "no", Ctrl-C and `-auto-approve`. A confirmation is one approval, under the same rules as any other.

use std::time::Duration;

use serde_json::json;

use super::approvals::{self, Approvable, Approval};
use super::{end_reason, saved_plans};
use crate::Deps;
use crate::delivery::approval_rules;
use crate::delivery::notifications::{self, News};
use crate::delivery::runs::service::ending::{self, Ending, cancellation};
use crate::delivery::runs::service::records::{self, access, comments};
use crate::delivery::runs::{EndReason, Run, RunError, RunStatus, remote, store};
use crate::formats::ids::{ApiKeyId, IdSource, RunId};
use crate::platform::access::Ctx;
use crate::platform::audit::{self, Action};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::grants::{self, Operation};
use crate::platform::tasks::{self, NewTask, TaskKind};
use crate::targets::workspaces;

/// Votes for the plan. Also succeeds if the run then waits for other users, or was approved concurrently. A stale or
/// expired plan can never be applied, so its refusal also ends the run and frees the workspace.
#[plumbline_macros::boxed]
pub async fn confirm(deps: &Deps, ctx: &Ctx, id: RunId, comment: Option<&str>) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let refused = match Box::pin(confirm_in(&tx, deps, ctx, id, comment)).await {
        Ok(()) => None,
        Err(error @ RunError::StalePlan { .. }) => Some((EndReason::StalePlan, error)),
        Err(error @ RunError::PlanExpired) => Some((EndReason::Expired, error)),
        Err(error) => return Err(error),
    };
    // A saved plan that was never confirmed is not waiting, and does not hold the workspace.
    if let Some((reason, error)) = &refused
        && let Some(run) = find_waiting(&tx, id).await?
    {
        ending::end(&tx, deps.ids, &run, &Ending::failed(*reason, &error.to_string())).await?;
    }
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    refused.map_or(Ok(()), |(_, error)| Err(error))
}

/// Cancels the run, unless it is applying: Terraform promises that Ctrl-C does not stop an apply. Returns whether the
/// run was cancelled.
#[plumbline_macros::boxed]
pub async fn interrupt(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<bool, RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let workspace = access::get(&tx, ctx, id, Operation::Plan).await?.run.workspace_id;
    workspaces::service::lock(&tx, ctx.scope, workspace).await?;
    let run = store::lock(&tx, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    if run.run.status == RunStatus::Applying {
        return Ok(false);
    }
    Box::pin(cancellation::cancel_by(&tx, deps, ctx, id, None)).await?;
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(true)
}

/// Rejects the plan. Cancels the run instead if the caller cannot reject plans.
#[plumbline_macros::boxed]
pub async fn discard(deps: &Deps, ctx: &Ctx, id: RunId, comment: Option<&str>) -> Result<(), RunError> {
    let conn = deps.db.conn().await?;
    let run = access::get(&conn, ctx, id, Operation::Apply).await?.run;
    let may_reject = grants::service::allows(&conn, ctx, run.workspace_id, Operation::Approve).await?;
    drop(conn);
    if !remote::is_confirmable(&run) {
        return Err(RunError::IllegalMove { from: run.status, to: RunStatus::Cancelled });
    }
    if may_reject {
        approvals::reject(deps, ctx, id, comment).await?;
    } else {
        cancellation::cancel(deps, ctx, id, comment).await?;
    }
    Ok(())
}

/// Queues the vote of `-auto-approve`. `callback`, which stores the plan, cannot read keys or votes.
pub(crate) async fn enqueue_vote(tx: &Tx<'_>, ids: IdSource, run: &Run) -> Result<(), DbError> {
    let task = NewTask::for_subject(TaskKind::AutoApprove, run.business_unit_id, run.id.0);
    tasks::service::enqueue_all(tx, ids, &[task]).await
}

/// The API key that created the run, and the prefix of its token at that time.
pub(crate) async fn find_key(query: &impl Query, id: RunId) -> Result<Option<(ApiKeyId, String)>, DbError> {
    store::remote::find_key(query, id).await
}

/// Casts the vote of `-auto-approve`. `voter` is the run's API key as it is now, or why it is no longer valid. A refusal
/// ends the run, because its client would wait forever. The caller has locked the workspace and the run.
#[plumbline_macros::boxed]
pub(crate) async fn vote(
    tx: &Tx<'_>,
    deps: &Deps,
    id: RunId,
    voter: Result<Ctx, String>,
) -> Result<(), RunError> {
    let Some(run) = find_waiting(tx, id).await? else { return Ok(()) };
    let refusal = match voter {
        Ok(ctx) => match Box::pin(confirm_in(tx, deps, &ctx, id, None)).await {
            Ok(()) => None,
            Err(error) => Some((error.to_string(), end_reason(&error).ok_or(error)?)),
        },
        Err(why) => Some((why, EndReason::Error)),
    };
    if let Some((why, reason)) = refusal {
        let error = format!("-auto-approve was refused: {why}");
        return ending::end(tx, deps.ids, &run, &Ending::failed(reason, &error)).await;
    }
    if find_waiting(tx, id).await?.is_some() {
        notifications::service::announce(tx, deps.ids, &run.run, News::AwaitingApproval).await?;
    }
    Ok(())
}

async fn find_waiting(query: &impl Query, id: RunId) -> Result<Option<store::StoredRun>, DbError> {
    Ok(store::find(query, None, id).await?.filter(|run| run.run.status == RunStatus::AwaitingApproval))
}

async fn confirm_in(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    comment: Option<&str>,
) -> Result<(), RunError> {
    let workspace = access::get(tx, ctx, id, Operation::Approve).await?.run.workspace_id;
    let workspace = workspaces::service::lock(tx, ctx.scope, workspace).await?;
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    let run = store::lock(tx, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    if matches!(run.run.status, RunStatus::Applying | RunStatus::Applied) {
        return Ok(());
    }
    if !remote::is_confirmable(&run.run) {
        return Err(RunError::IllegalMove { from: run.run.status, to: RunStatus::Applying });
    }
    let plan = Approvable::load(tx, deps, ctx, &run, &workspace).await?;
    plan.check(ctx, &Approval::default())?;
    let approved = approvals::approved(&run.run, &workspace, plan.facts.digest);
    // Time windows are left to the approval, which refuses: outside a window, nobody else could approve either.
    let objection = approval_rules::service::find_objection(tx, &approved, ctx.actor.user_id(), true).await?;
    let Some(objection) = objection.filter(|_| run.run.break_glass.is_none()) else {
        let approval = Approval { comment: comment.map(str::to_owned), ..Approval::default() };
        records::check_words("comment", comment)?;
        return Box::pin(approvals::cast(tx, deps, ctx, (&run, &workspace), &plan, &approval)).await;
    };
    if remote::is_unconfirmed(&run.run) {
        saved_plans::take_workspace(tx, &run.run).await?;
        notifications::service::announce(tx, deps.ids, &run.run, News::AwaitingApproval).await?;
        let details = json!({ "digest": plan.facts.digest, "not_counted": objection });
        let entry = records::entry(&run.run, ctx.actor.clone(), Action::RunVote, details);
        audit::service::record(tx, &entry).await?;
    }
    if let Some(text) = comment.filter(|text| !text.trim().is_empty()) {
        comments::create(tx, deps, ctx, id, text).await?;
    }
    Ok(())
}
