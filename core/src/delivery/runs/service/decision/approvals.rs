//! Use cases of approval: users approve and reject plans.

use std::time::Duration;

use serde_json::json;

use super::facts::{self, Moment};
use super::{refusal, saved_plans, start_apply};
use crate::Deps;
use crate::delivery::approval_rules::service::{Approved, Tally};
use crate::delivery::approval_rules::{self, RuleState};
use crate::delivery::notifications::{self, News};
use crate::delivery::runs::decision::{Approver, Ballot, Facts, Objection, decide};
use crate::delivery::runs::remote::{is_confirmable, is_unconfirmed};
use crate::delivery::runs::service::ending::{self, Ending, cancellation};
use crate::delivery::runs::service::records::comments::{self, Decision};
use crate::delivery::runs::service::records::reading::{self, is_pull_request_plan};
use crate::delivery::runs::service::records::{
    self, access, check_break_glass, check_words, doubts, followers,
};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{EndReason, Run, RunError, RunStatus, rules};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{RunId, UserId};
use crate::formats::plans::RiskClass;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::grants::Operation;
use crate::platform::tasks;
use crate::targets::workspaces::{self, Workspace};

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
    reading::get(deps, ctx, id).await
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
    check_words("comment", approval.comment.as_deref())?;
    check_break_glass(approval.break_glass.as_deref())?;
    let peek = access::get(tx, ctx, id, Operation::Approve).await?;
    // A lock and an approval at once: whoever is second sees the first.
    let workspace = workspaces::service::lock(tx, ctx.scope, peek.run.workspace_id).await?;
    // Two approvals at once: the second waits above and then finds the run applying.
    let run = store::lock(tx, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    let plan = Approvable::load(tx, deps, ctx, &run, &workspace).await?;
    plan.check(ctx, approval)?;
    Box::pin(cast(tx, deps, ctx, (&run, &workspace), &plan, approval)).await
}

/// Records a vote that [`Approvable::check`] has passed, and starts the apply if the votes are enough.
pub(super) async fn cast(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    (run, workspace): (&StoredRun, &Workspace),
    plan: &Approvable,
    approval: &Approval,
) -> Result<(), RunError> {
    let (id, comment) = (run.run.id, approval.comment.as_deref());
    let was_saved = is_unconfirmed(&run.run);
    if was_saved {
        saved_plans::take_workspace(tx, &run.run).await?;
    }
    comments::keep(tx, deps.ids, ctx, run, Decision::Approved, comment).await?;
    if let Some(reason) = &approval.break_glass {
        store::break_glass(tx, id, ctx.actor.user_id(), reason).await?;
    }
    let approved = approved(&run.run, workspace, plan.facts.digest);
    let counted = if approval.break_glass.is_some() || run.run.break_glass.is_some() {
        Ok(Vec::new())
    } else if plan.is_in_advance {
        approval_rules::service::vote_in_advance(tx, &approved, ctx.person()?, comment).await?
    } else {
        approval_rules::service::vote(tx, &approved, ctx.actor.user_id(), comment).await?
    };
    let mut states = counted.map_err(RunError::NotCounted)?;
    let counted = states.clone();
    if let Some(permit) =
        decide(&plan.facts, ballot(ctx, approval, &counted)).ok().filter(|_| !plan.is_in_advance)
    {
        let start = async {
            doubts::record_changed_inputs(tx, deps, &run.run).await?;
            start_apply(tx, deps, run, permit).await
        };
        if states.is_empty() {
            return start.await;
        }
        match approval_rules::service::start_if_still_met(tx, &approved, start).await? {
            Ok(()) => return Ok(()),
            Err(unmet) => states = unmet,
        }
    }
    followers::progressed(tx, deps.ids, run).await?;
    if was_saved {
        notifications::service::announce(tx, deps.ids, &run.run, News::AwaitingApproval).await?;
    }
    let details = json!({ "digest": plan.facts.digest, "comment": comment, "rules": states });
    audit::service::record(tx, &records::entry(&run.run, ctx.actor.clone(), Action::RunVote, details))
        .await?;
    Ok(())
}

/// A plan that users can be asked to approve.
pub(crate) struct Approvable {
    pub(crate) facts: Facts,
    /// Whether it is a pull request's plan, whose approval is carried over to a later run.
    pub(crate) is_in_advance: bool,
}

impl Approvable {
    /// Refuses a run that has no plan to approve. Only reads.
    pub(crate) async fn load(
        query: &impl Query,
        deps: &Deps,
        ctx: &Ctx,
        run: &StoredRun,
        workspace: &Workspace,
    ) -> Result<Self, RunError> {
        business_units::service::require_in_use::<RunError>(query, ctx, run.run.business_unit_id).await?;
        let is_in_advance = is_pull_request_plan(query, &run.run).await?;
        if !is_in_advance && !is_confirmable(&run.run) {
            return Err(RunError::IllegalMove { from: run.run.status, to: RunStatus::Applying });
        }
        let moment = if is_in_advance { Moment::InAdvance } else { Moment::Now };
        Ok(Self { facts: facts::load(query, deps, run, workspace, moment).await?, is_in_advance })
    }

    /// Refuses an approval that could not be applied even if the votes were enough.
    pub(crate) fn check(&self, ctx: &Ctx, approval: &Approval) -> Result<(), RunError> {
        if let Err(mut found) = decide(&self.facts, ballot(ctx, approval, &[])) {
            // Nothing else matters to a user who has reviewed another plan.
            let first = found.iter().position(|objection| *objection == Objection::OtherPlan).unwrap_or(0);
            return Err(refusal(&self.facts, found.swap_remove(first)));
        }
        if self.is_in_advance && approval.break_glass.is_some() {
            let reason =
                "does not carry over from a pull request; use it on the run that applies the change".into();
            return Err(RunError::Invalid { field: "break_glass".into(), reason });
        }
        Ok(())
    }
}

fn ballot<'a>(ctx: &'a Ctx, approval: &'a Approval, counted: &'a [RuleState]) -> Approver<'a> {
    Approver::User(Ballot {
        actor: &ctx.actor,
        traceparent: ctx.traceparent.as_ref(),
        comment: approval.comment.as_deref(),
        seen: approval.seen,
        break_glass: approval.break_glass.as_deref(),
        counted: Some(counted),
    })
}

/// An approval can be withdrawn until its apply begins.
pub(crate) async fn check_rejectable(query: &impl Query, stored: &StoredRun) -> Result<(), RunError> {
    let run = &stored.run;
    if !is_confirmable(run) && !stored.is_due() && !is_pull_request_plan(query, run).await? {
        return Err(RunError::IllegalMove { from: run.status, to: RunStatus::Cancelled });
    }
    Ok(())
}

pub(crate) fn approved<'a>(run: &Run, workspace: &'a Workspace, digest: Sha256Digest) -> Approved<'a> {
    Approved {
        workspace,
        run_id: run.id,
        author: run.triggered_by,
        // Of a plan that nobody could read the worst is assumed.
        risk: run.risk.unwrap_or(RiskClass::StatefulDestroy),
        digest,
    }
}

/// Who has approved a run's plan, which votes no longer count, and what its rules still require.
pub(crate) async fn tally(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Tally, RunError> {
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
    let approved = approved(run, workspace, digest);
    if is_pending {
        return approval_rules::service::tally(query, &approved, reader).await;
    }
    let recorded = store::approvals::find_rules(query, run.id).await?;
    approval_rules::service::past_tally(query, &approved, recorded, run.approved_at).await
}

/// Refuses the plan, or withdraws its approval before the apply begins. The run is over.
#[plumbline_macros::boxed]
pub async fn reject(deps: &Deps, ctx: &Ctx, id: RunId, comment: Option<&str>) -> Result<Run, RunError> {
    check_words("comment", comment)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    reject_in(&tx, deps, ctx, id, comment).await?;
    tx.commit().await?;
    // Given back before the next one is taken: a function has one connection.
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    reading::get(deps, ctx, id).await
}

/// [`reject`] in the caller's transaction.
pub(crate) async fn reject_in(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    comment: Option<&str>,
) -> Result<(), RunError> {
    let peek = access::get(tx, ctx, id, Operation::Approve).await?;
    workspaces::service::lock(tx, ctx.scope, peek.run.workspace_id).await?;
    let run = store::lock(tx, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    check_rejectable(tx, &run).await?;
    comments::keep(tx, deps.ids, ctx, &run, Decision::Rejected, comment).await?;
    let mut to = RunStatus::Cancelled;
    if run.is_due() {
        to = rules::cancelled_from(run.run.status);
        // Like a cancellation, it keeps the change from following into the branch's next run.
        store::request_cancel(tx, id, ctx.actor.user_id()).await?;
        cancellation::finish_cancelled(tx, tasks::service::cancel_subject(tx, id.0).await?).await?;
        store::git::release_unused_holds(tx, vec![run.run.workspace_id], Some(id)).await?;
    }
    let ending = Ending {
        to,
        reason: Some(EndReason::Rejected),
        error: comment,
        actor: ctx.actor.clone(),
        action: Action::RunReject,
    };
    ending::end(tx, deps.ids, &run, &ending).await
}
