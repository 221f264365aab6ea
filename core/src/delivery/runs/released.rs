//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::service::creation::copies;
use super::service::decision::approvals::{Approvals, tally};
use super::service::planning::plan_result;
use super::service::queries;
use super::service::queries::plans::{self, ChangeFilter, ChangeSearch, PlanChanges};
use super::service::queries::search::RunQuery;
use super::service::queries::views::{ApprovalStatus, ApprovalsView, approval_status};
use super::{Run, RunError, RunFilter, RunSearch};
use crate::Deps;
use crate::delivery::approval_rules::service::Tally;
use crate::formats::ids::RunId;
use crate::formats::protocol::PlanDone;
use crate::platform::access::Ctx;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::Tx;
use crate::platform::page::{Page, PageRequest};

/// Asks for the same once more: an ended run's command, branch, variables and options, planned anew on today's state. At the
/// commit that it was at, or at the newest one.
#[plumbline_macros::boxed]
pub async fn repeat(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    at_same_commit: bool,
) -> Result<Run, RunError> {
    copies::repeat(tx, deps, ctx, id, at_same_commit, None, false).await
}

/// Turns a finished plan-only run into a run that can be applied: the same commit and variables, planned again on
/// the current state.
#[plumbline_macros::boxed]
pub async fn promote(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Run, RunError> {
    copies::promote(tx, deps, ctx, id, false).await
}

/// Stores a plan without its effects, as older executors report it. See [`plan_result`].
pub async fn plan_done(deps: &Deps, caller: &ExecutorCaller, done: &PlanDone) -> Result<(), RunError> {
    plan_result(deps, caller, done, None).await
}

/// Runs, newest first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    filter: &RunFilter,
    page: PageRequest,
) -> Result<Page<Run>, RunError> {
    search(deps, ctx, &RunSearch { filter: filter.clone(), ..RunSearch::default() }, page).await
}

/// [`list`] with more filters.
pub async fn search(
    deps: &Deps,
    ctx: &Ctx,
    wanted: &RunSearch,
    page: PageRequest,
) -> Result<Page<Run>, RunError> {
    queries::search::list(deps, ctx, &RunQuery { search: wanted.clone(), ..Default::default() }, page).await
}

/// What changes. Who may not read logs gets no values.
pub async fn changes(
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    filter: &ChangeFilter,
    page: (Option<usize>, Option<usize>),
) -> Result<PlanChanges, RunError> {
    plans::search(deps, ctx, id, &ChangeSearch { filter: filter.clone(), ..ChangeSearch::default() }, page)
        .await
}

/// Who has approved a run's plan, and what its rules still require.
pub async fn standing(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Approvals, RunError> {
    let Tally { counted, rules, .. } = tally(deps, ctx, id).await?;
    Ok(Approvals { approvals: counted, rules: rules.into_iter().map(|rule| rule.state).collect() })
}

/// [`standing`] with the approvers' names.
pub async fn standing_with_names(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<ApprovalsView, RunError> {
    let ApprovalStatus { approvals, rules, .. } = approval_status(deps, ctx, id).await?;
    Ok(ApprovalsView { approvals, rules: rules.into_iter().map(|rule| rule.state).collect() })
}
