//! Runs and their approvals with the names of what they refer to.

use chrono::{DateTime, Utc};
use serde::Serialize;

use super::actions;
use crate::Deps;
use crate::delivery::approval_rules::{RuleStanding, Vote};
use crate::delivery::runs::service::decision::approvals;
use crate::delivery::runs::service::records::reading;
use crate::delivery::runs::{Run, RunError, RunView, store};
use crate::formats::ids::{RunId, UserId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::Query;

/// Approval status of a plan. While the plan can be approved, votes are counted against the current rules, teams, roles and
/// grants.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = Approvals)]
pub struct ApprovalStatus {
    /// Approvals that count. For a run that is already decided, all approvals that were given.
    pub approvals: Vec<VoteView>,
    /// Approvals that were given but no longer count.
    pub uncounted: Vec<UncountedVote>,
    /// Approval rules that apply to the plan. For an approved run, the rules and counts at its approval. If empty, one
    /// approval from any user with permission is enough.
    pub rules: Vec<RuleStanding>,
    /// `false` if the run has no plan to approve and was not approved, or if its approval did not record them. `rules` may then be incomplete.
    pub are_rules_known: bool,
    /// The fewest approvals that the rules would still require after the caller's.
    pub missing_after_caller: i16,
}

/// An approval that no longer counts.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct UncountedVote {
    /// The approval.
    #[serde(flatten)]
    pub vote: VoteView,
    /// Why it does not count.
    pub reason: String,
}

/// A user's approval of a plan.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = Vote)]
pub struct VoteView {
    /// ID of the approver.
    pub user_id: UserId,
    /// The approver's display name, or else email address. `Deleted user` if the account no longer exists.
    pub user_name: String,
    /// The approver's comment.
    pub comment: Option<String>,
    /// When the approval was given.
    pub at: DateTime<Utc>,
}

/// The views of runs that the caller has read, in their order and with why they wait. A run whose workspace was deleted in
/// the meantime is omitted, because it was deleted too.
pub async fn of_all(deps: &Deps, ctx: &Ctx, mut runs: Vec<Run>) -> Result<Vec<RunView>, RunError> {
    ctx.require(Permission::Read)?;
    if runs.is_empty() {
        return Ok(Vec::new());
    }
    let conn = deps.db.conn().await?;
    reading::explain_waits(&conn, &mut runs, &deps.limits).await?;
    Ok(store::views::views(&conn, runs).await?)
}

/// The view of a run that the caller has read or created.
pub async fn of(query: &impl Query, run: Run) -> Result<RunView, RunError> {
    store::views::views(query, vec![run]).await?.pop().ok_or(RunError::NotFound("run"))
}

/// One run, with its staleness, why it waits and what the caller can do with it.
#[plumbline_macros::boxed]
pub async fn get(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<RunView, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let mut stored = store::find(&conn, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    let mut codes =
        reading::explain_waits(&conn, std::slice::from_mut(&mut stored.run), &deps.limits).await?;
    let is_stale = actions::is_stale(&conn, &stored).await?;
    let actions = Some(actions::available(&conn, deps, ctx, &stored).await?);
    let waiting_code = codes.pop().flatten().map(str::to_owned);
    Ok(RunView { is_stale, actions, waiting_code, ..of(&conn, stored.run).await? })
}

/// Who has approved a run's plan, by name, which votes no longer count, and what its rules still require.
#[plumbline_macros::boxed]
pub async fn approval_status(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<ApprovalStatus, RunError> {
    let tally = approvals::tally(deps, ctx, id).await?;
    let mut ids: Vec<UserId> = tally.counted.iter().map(|vote| vote.user_id).collect();
    ids.extend(tally.uncounted.iter().map(|(vote, _)| vote.user_id));
    let conn = deps.db.conn().await?;
    let names = store::views::user_names(&conn, ids).await?;
    let named = |Vote { user_id, comment, at }: Vote| {
        let user_name = names.get(&user_id).cloned().unwrap_or_else(|| "Deleted user".into());
        VoteView { user_id, user_name, comment, at }
    };
    let uncounted =
        tally.uncounted.into_iter().map(|(vote, reason)| UncountedVote { vote: named(vote), reason });
    Ok(ApprovalStatus {
        approvals: tally.counted.into_iter().map(named).collect(),
        uncounted: uncounted.collect(),
        rules: tally.rules,
        are_rules_known: tally.are_rules_known,
        missing_after_caller: tally.missing_after_reader,
    })
}
