//! Notices that put a plan in doubt: variables that changed since the plan, and what a doubt means for automatic approval.

use super::{notices, variables};
use crate::Deps;
use crate::delivery::runs::Run;
use crate::formats::notices::{Notice, VARIABLES_CHANGED};
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Query};
use crate::targets::variables::pins;
use crate::targets::workspaces::{self, WorkspaceKind};

/// Variables that the notice names.
const NAMES_MAX: usize = 10;

/// The `variables_changed` notice that holds now. It names variables, never values.
pub(super) async fn changed_variables(
    query: &impl Query,
    deps: &Deps,
    run: &Run,
) -> Result<Option<Notice>, DbError> {
    let Some(started_at) = run.started_at else { return Ok(None) };
    let Some(pinned) = variables::pinned_variables(query, run.id).await? else { return Ok(None) };
    let ids = (run.business_unit_id, run.workspace_id, run.id);
    let names = pins::changed(query, deps, ids, &pinned, started_at).await?;
    if names.is_empty() {
        return Ok(None);
    }
    // Helm reads no variables.
    let workspace = workspaces::service::find(query, Scope::All, run.workspace_id).await?;
    if workspace.is_some_and(|workspace| workspace.kind == WorkspaceKind::Helm) {
        return Ok(None);
    }
    let mut list = Vec::from_iter(names.iter().take(NAMES_MAX).map(String::as_str)).join(", ");
    if names.len() > NAMES_MAX {
        list += &format!(" and {} more", names.len() - NAMES_MAX);
    }
    let notice = Notice::warning(VARIABLES_CHANGED, format!("Variables changed since the plan: {list}"));
    Ok(Some(notice.remedy("This run keeps the earlier values. Start a new run to use the current ones")))
}

/// Stores the `variables_changed` notice that holds now in place of an earlier one. The caller has locked the run.
pub(super) async fn record_changed_variables(
    query: &impl Query,
    deps: &Deps,
    run: &Run,
) -> Result<(), DbError> {
    let changed = changed_variables(query, deps, run).await?;
    notices::remove(query, run.id, VARIABLES_CHANGED).await?;
    notices::add(query, run.id, changed.as_slice()).await
}

/// Why only a user may approve the plan, if a notice puts it in doubt. The caller has locked the run's workspace.
pub(super) async fn find(query: &impl Query, deps: &Deps, run: &Run) -> Result<Option<String>, DbError> {
    record_changed_variables(query, deps, run).await?;
    let doubt = notices::of(query, run.id).await?.into_iter().find(Notice::doubts_plan);
    Ok(doubt.map(|doubt| format!("the plan is in doubt ({})", doubt.code.replace('_', " "))))
}

/// Whether a plan that Plumbline would approve automatically must wait for a user. If so, a notice says why.
pub(super) async fn withhold_approval(query: &impl Query, deps: &Deps, run: &Run) -> Result<bool, DbError> {
    let Some(why) = find(query, deps, run).await? else { return Ok(false) };
    let notice = Notice::warning("approval_withheld", format!("Not approved automatically, because {why}"));
    notices::add(query, run.id, &[notice]).await?;
    Ok(true)
}
