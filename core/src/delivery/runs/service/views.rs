//! Runs and their approvals with the names of what they refer to.

use chrono::{DateTime, Utc};
use serde::Serialize;

use super::{actions, approvals};
use crate::Deps;
use crate::delivery::approval_rules::{RuleState, Vote};
use crate::delivery::runs::{Run, RunError, RunView, store};
use crate::formats::ids::{RunId, UserId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::Query;

/// Approval status of a plan.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = Approvals)]
pub struct ApprovalsView {
    /// Approvals given so far.
    pub approvals: Vec<VoteView>,
    /// Approval rules that apply to the plan. If empty, one approval from any user with permission is enough.
    pub rules: Vec<RuleState>,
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

/// The views of runs that the caller has read, in their order and with one query. A run whose workspace was deleted in
/// the meantime is omitted, because it was deleted too.
pub async fn of_all(deps: &Deps, ctx: &Ctx, runs: Vec<Run>) -> Result<Vec<RunView>, RunError> {
    ctx.require(Permission::Read)?;
    if runs.is_empty() {
        return Ok(Vec::new());
    }
    let conn = deps.db.conn().await?;
    Ok(store::views::views(&conn, runs).await?)
}

/// The view of a run that the caller has read or created.
pub async fn of(query: &impl Query, run: Run) -> Result<RunView, RunError> {
    store::views::views(query, vec![run]).await?.pop().ok_or(RunError::NotFound("run"))
}

/// One run, with its staleness and what the caller can do with it.
#[plumbline_macros::boxed]
pub async fn get(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<RunView, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let stored = super::get_with_hold(&conn, ctx, id).await?;
    let is_stale = actions::is_stale(&conn, &stored).await?;
    let actions = Some(actions::available(&conn, deps, ctx, &stored).await?);
    Ok(RunView { is_stale, actions, ..of(&conn, stored.run).await? })
}

/// [`approvals::standing`] with the approvers' names.
#[plumbline_macros::boxed]
pub async fn standing(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<ApprovalsView, RunError> {
    let standing = approvals::standing(deps, ctx, id).await?;
    let ids: Vec<UserId> = standing.approvals.iter().map(|vote| vote.user_id).collect();
    let conn = deps.db.conn().await?;
    let mut names = store::views::user_names(&conn, ids).await?;
    let named = standing.approvals.into_iter().map(|Vote { user_id, comment, at }| {
        let user_name = names.remove(&user_id).unwrap_or_else(|| "Deleted user".into());
        VoteView { user_id, user_name, comment, at }
    });
    Ok(ApprovalsView { approvals: named.collect(), rules: standing.rules })
}
