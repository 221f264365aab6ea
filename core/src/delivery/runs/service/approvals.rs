//! Use cases of approval: a person, or Plumbline itself for a plan that is provably empty.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::json;

use super::comments::{self, Decision};
use super::ending::{self, Ending};
use super::{check_break_glass, check_words, followers, gates, saved_plans};
use crate::Deps;
use crate::delivery::approval_rules;
use crate::delivery::approval_rules::service::{Approved, Tally};
use crate::delivery::approval_rules::{RuleState, Vote};
use crate::delivery::notifications::{self, News};
use crate::delivery::runs::remote::{is_confirmable, is_unconfirmed};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{EndReason, Run, RunError, RunStatus};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{IdSource, RunId, UserId};
use crate::formats::plans::RiskClass;
use crate::formats::protocol::{RunPhase, StepStatus};
use crate::platform::access::{Actor, Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::grants::Operation;
use crate::platform::tasks::TaskKind;
use crate::state_backend::tfstates;
use crate::targets::workspaces;
use crate::targets::workspaces::Workspace;

/// Somebody's approval.
#[derive(Clone, Debug, Default)]
pub struct Approval {
    /// For the history.
    pub comment: Option<String>,
    /// The digest that they were shown, if they say.
    pub seen: Option<Sha256Digest>,
    /// Why policies, budget and approval rules are not to hold.
    pub break_glass: Option<String>,
}

/// Approves exactly the plan that is there. The run waits on as long as a rule wants more people.
#[plumbline_macros::boxed]
pub async fn approve(deps: &Deps, ctx: &Ctx, id: RunId, approval: &Approval) -> Result<Run, RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    approve_in(&tx, deps, ctx, id, approval).await?;
    tx.commit().await?;
    // Given back before the next one is taken: a function has one connection.
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    super::get(deps, ctx, id).await
}

/// [`approve`] in the caller's transaction. Without break-glass, a refusal has written nothing but the comment,
/// unless the run is a saved plan.
pub(crate) async fn approve_in(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    approval: &Approval,
) -> Result<(), RunError> {
    if approval.break_glass.is_some() {
        ctx.require(Permission::BreakGlass)?;
    }
    let comment = approval.comment.as_deref();
    check_words("comment", comment)?;
    check_break_glass(approval.break_glass.as_deref())?;
    let peek = super::access::get(tx, ctx, id, Operation::Approve).await?;
    // A lock and an approval at once: whoever is second sees the first.
    let workspace = workspaces::service::lock(tx, ctx.scope, peek.run.workspace_id).await?;
    // Two approvals at once: the second waits above and then finds the run applying.
    let mut run = store::lock(tx, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    let plan = check_approvable(tx, ctx, &run, &workspace, approval.seen).await?;
    if let Some(reason) = &approval.break_glass {
        plan.check_overridable()?;
        store::break_glass(tx, id, ctx.actor.user_id(), reason).await?;
        run = store::find(tx, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    }
    gates::check_now(tx, deps, &run).await?;
    let was_saved = is_unconfirmed(&run.run);
    if was_saved {
        saved_plans::take_workspace(tx, &run.run).await?;
    }
    comments::keep(tx, deps.ids, ctx, &run, Decision::Approved, comment).await?;
    let start = Box::pin(start_apply(tx, deps, ctx, &run, approval));
    if run.run.break_glass.is_some() {
        return start.await;
    }
    let approved = approved(&run.run, &workspace, plan.digest);
    let states = match plan.is_in_advance {
        true => approval_rules::service::vote_in_advance(tx, &approved, ctx.person()?, comment).await?,
        false => approval_rules::service::vote(tx, &approved, ctx.actor.user_id(), comment).await?,
    };
    let mut states = states.map_err(RunError::NotCounted)?;
    if !plan.is_in_advance && states.iter().all(|state| state.missing.is_none()) {
        if states.is_empty() {
            return start.await;
        }
        match approval_rules::service::start_if_still_met(tx, &approved, start).await? {
            Ok(()) => return Ok(()),
            Err(unmet) => states = unmet,
        }
    }
    followers::progressed(tx, deps.ids, &run.run).await?;
    if was_saved {
        notifications::service::announce(tx, deps.ids, &run.run, News::AwaitingApproval).await?;
    }
    let details = json!({ "digest": plan.digest, "comment": comment, "rules": states });
    audit::service::record(tx, &ending::entry(&run.run, ctx.actor.clone(), Action::RunVote, details)).await?;
    Ok(())
}

async fn start_apply(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    run: &StoredRun,
    approval: &Approval,
) -> Result<(), RunError> {
    let (unit, id) = (run.run.business_unit_id, run.run.id);
    super::doubts::record_changed_inputs(tx, deps, &run.run).await?;
    ending::enqueue(tx, deps.ids, TaskKind::RunApply, unit, id, ctx.traceparent.clone()).await?;
    if let Some(reason) = &approval.break_glass {
        record_break_glass(tx, &run.run, ctx.actor.clone(), reason).await?;
    }
    // Last, for it ends with the audit entry, which locks the chain.
    approve_as(tx, deps.ids, run, ctx.actor.clone(), approval.comment.as_deref(), Action::RunApprove).await
}

/// A plan that can be approved, unless a gate or an approval rule objects.
pub(super) struct Approvable {
    pub(super) digest: Sha256Digest,
    /// Whether it is a pull request's plan, whose approval is carried over to a later run.
    pub(super) is_in_advance: bool,
}

impl Approvable {
    /// Refuses break-glass where it would have no effect.
    pub(super) fn check_overridable(&self) -> Result<(), RunError> {
        if self.is_in_advance {
            let reason =
                "does not carry over from a pull request; use it on the run that applies the change".into();
            return Err(RunError::Invalid { field: "break_glass".into(), reason });
        }
        Ok(())
    }
}

/// The checks of an approval that break-glass does not override. Only reads.
pub(super) async fn check_approvable(
    query: &impl Query,
    ctx: &Ctx,
    run: &StoredRun,
    workspace: &Workspace,
    seen: Option<Sha256Digest>,
) -> Result<Approvable, RunError> {
    business_units::service::require_in_use::<RunError>(query, ctx, run.run.business_unit_id).await?;
    let is_in_advance = is_pull_request_plan(query, &run.run).await?;
    let is_saved = is_unconfirmed(&run.run);
    if !is_in_advance && !is_saved && !run.run.status.may_become(RunStatus::Applying) {
        return Err(RunError::IllegalMove { from: run.run.status, to: RunStatus::Applying });
    }
    super::uploaded::check_allowed(query, run, workspace, RunPhase::Apply).await?;
    if super::notices::uses_mock_outputs(query, run.run.id).await? {
        let reason = "uses mock outputs, so it cannot be approved; apply its upstream units and plan again";
        return Err(RunError::Invalid { field: "run".into(), reason: reason.into() });
    }
    if let Some(locked) = workspace.locked.clone().filter(|_| !is_in_advance) {
        return Err(RunError::WorkspaceLocked(locked));
    }
    if run.plan_expired {
        return Err(RunError::PlanExpired);
    }
    let actual = run.run.approval_digest.ok_or(RunError::NotFound("plan"))?;
    if seen.is_some_and(|seen| seen != actual) {
        return Err(RunError::DigestMismatch { actual });
    }
    check_not_stale(query, run).await?;
    if is_saved {
        saved_plans::check_workspace(query, run, workspace).await?;
    }
    Ok(Approvable { digest: actual, is_in_advance })
}

pub(super) async fn check_rejectable(query: &impl Query, run: &Run) -> Result<(), RunError> {
    if !is_confirmable(run) && !is_pull_request_plan(query, run).await? {
        return Err(RunError::IllegalMove { from: run.status, to: RunStatus::Cancelled });
    }
    Ok(())
}

/// Whether the run is the latest plan of an open pull request, which can be approved in advance or rejected.
pub(super) async fn is_pull_request_plan(query: &impl Query, run: &Run) -> Result<bool, RunError> {
    Ok(run.status == RunStatus::Planned
        && run.pull_request_id.is_some()
        && store::git::is_current_plan(query, run.workspace_id, run.id).await?)
}

pub(super) fn approved<'a>(run: &Run, workspace: &'a Workspace, digest: Sha256Digest) -> Approved<'a> {
    Approved {
        workspace,
        run_id: run.id,
        author: run.triggered_by,
        // Of a plan that nobody could read the worst is assumed.
        risk: run.risk.unwrap_or(RiskClass::StatefulDestroy),
        digest,
    }
}

/// Approval status of a plan.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = ApprovalsRecord)]
pub struct Approvals {
    /// Approvals that count.
    pub approvals: Vec<Vote>,
    /// Approval rules that apply to the plan. If empty, one approval from any user with permission is enough.
    pub rules: Vec<RuleState>,
}

/// Who has approved a run's plan, and what its rules still require.
pub async fn standing(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Approvals, RunError> {
    let Tally { counted, rules, .. } = tally(deps, ctx, id).await?;
    Ok(Approvals { approvals: counted, rules: rules.into_iter().map(|rule| rule.state).collect() })
}

/// [`standing`] with the votes that no longer count and the rules that cannot be met.
pub(super) async fn tally(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Tally, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let run = store::find(&conn, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?.run;
    let workspace = workspaces::service::find(&conn, ctx.scope, run.workspace_id).await?;
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    let is_pending = is_confirmable(&run) || is_pull_request_plan(&conn, &run).await?;
    Ok(tally_of(&conn, &run, &workspace, is_pending, ctx.actor.user_id()).await?)
}

/// [`tally`] of a run that the caller has read.
pub(crate) async fn tally_of(
    query: &impl Query,
    run: &Run,
    workspace: &Workspace,
    is_pending: bool,
    reader: Option<UserId>,
) -> Result<Tally, DbError> {
    let Some(digest) = run.approval_digest else { return Ok(Tally::default()) };
    approval_rules::service::tally(query, &approved(run, workspace, digest), is_pending, reader).await
}

/// Records that an admin has opened policies, budget and approval rules for a run.
pub(super) async fn record_break_glass(
    tx: &Tx<'_>,
    run: &Run,
    actor: Actor,
    reason: &str,
) -> Result<(), RunError> {
    let details = json!({ "reason": reason, "status": run.status, "gates": run.gates });
    let entry = ending::entry(run, actor, Action::RunBreakGlass, details);
    audit::service::record(tx, &entry).await?;
    Ok(())
}

/// Refuses the plan; the run is over.
#[plumbline_macros::boxed]
pub async fn reject(deps: &Deps, ctx: &Ctx, id: RunId, comment: Option<&str>) -> Result<Run, RunError> {
    check_words("comment", comment)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let peek = super::access::get(&tx, ctx, id, Operation::Approve).await?;
    workspaces::service::lock(&tx, ctx.scope, peek.run.workspace_id).await?;
    let run = store::lock(&tx, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    check_rejectable(&tx, &run.run).await?;
    comments::keep(&tx, deps.ids, ctx, &run, Decision::Rejected, comment).await?;
    let ending = Ending {
        to: RunStatus::Cancelled,
        reason: Some(EndReason::Rejected),
        error: comment,
        actor: ctx.actor.clone(),
        action: Action::RunReject,
    };
    ending::end(&tx, deps.ids, &run, &ending).await?;
    tx.commit().await?;
    // Given back before the next one is taken: a function has one connection.
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    super::get(deps, ctx, id).await
}

/// Stores the approval and its audit entry; the run is `applying` afterwards.
pub(super) async fn approve_as(
    tx: &Tx<'_>,
    ids: IdSource,
    run: &StoredRun,
    actor: Actor,
    comment: Option<&str>,
    action: Action,
) -> Result<(), RunError> {
    let digest = run.run.approval_digest.ok_or(RunError::NotFound("plan"))?;
    if !store::approve(tx, run.run.id, actor.user_id(), comment, digest).await? {
        return Err(RunError::IllegalMove { from: run.run.status, to: RunStatus::Applying });
    }
    store::steps::set_approval_step(tx, run.run.id, StepStatus::Succeeded).await?;
    // From here on the infrastructure may be ahead of the base branch, whose next apply would undo the pull request.
    if let Some(pull_request) = run.run.pull_request_id {
        store::git::hold_workspace(tx, run.run.workspace_id, pull_request).await?;
    }
    followers::progressed(tx, ids, &run.run).await?;
    let details = json!({"digest": digest, "comment": comment, "summary": run.run.plan_summary});
    audit::service::record(tx, &ending::entry(&run.run, actor, action, details)).await?;
    Ok(())
}

/// Refuses if the workspace's state is not the one that was planned on.
pub(super) async fn check_not_stale(query: &impl Query, run: &StoredRun) -> Result<(), RunError> {
    super::external::check_still_external(query, run).await?;
    let head = tfstates::service::find_head(query, run.run.workspace_id).await?;
    let now = head.as_ref().map(|head| (head.lineage.as_str(), head.serial));
    if now == run.base() || super::external::is_ahead_of_copy(run, head.as_ref()) {
        return Ok(());
    }
    let describe = |state: Option<(&str, i64)>| match state {
        Some((lineage, serial)) => format!("serial {serial} of lineage {lineage}"),
        None => "no state".to_owned(),
    };
    Err(RunError::StalePlan { planned: describe(run.base()), now: describe(now) })
}
