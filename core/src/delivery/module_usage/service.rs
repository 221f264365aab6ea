//! Records the reports of plans, and lists the current ones.

use super::{ModuleUsage, UsageFilter, WorkspaceModuleUsage, rules, store};
use crate::Deps;
use crate::delivery::modules::ModuleError;
use crate::delivery::runs::reports::require_lease;
use crate::delivery::runs::{Run, RunError};
use crate::formats::protocol::RunPhase;
use crate::formats::protocol::usage::UsageReport;
use crate::platform::access::{Ctx, Permission};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::targets::host_aliases;

/// Stores the report of a plan with its run.
pub async fn report(deps: &Deps, caller: &ExecutorCaller, report: UsageReport) -> Result<(), RunError> {
    require_lease(caller)?;
    let invalid = |reason: String| RunError::Invalid { field: "dependencies".into(), reason };
    if caller.phase != RunPhase::Plan {
        return Err(invalid("can be reported only by a plan".into()));
    }
    let report = report.cleaned(|_| None).map_err(invalid)?;
    let conn = deps.db.conn().await?;
    if store::save(&conn, caller, &report).await? { Ok(()) } else { Err(RunError::LeaseLost) }
}

/// Makes the report of a whole apply, or of a drift check of the tracked code, current. The caller has locked the workspace.
pub(crate) async fn make_current(tx: &Tx<'_>, run: &Run) -> Result<(), DbError> {
    store::set_current(tx, run.id).await
}

/// An apply that did not finish, or did not cover every resource, may have deployed some of its versions. The caller has
/// locked the workspace.
pub(crate) async fn record_partial_apply(tx: &Tx<'_>, run: &Run) -> Result<(), DbError> {
    store::unset_if_changed(tx, run.id).await
}

/// The current usage of the caller's workspaces.
#[plumbline_macros::boxed]
pub async fn get(deps: &Deps, ctx: &Ctx, filter: &UsageFilter) -> Result<ModuleUsage, ModuleError> {
    ctx.require(Permission::Read)?;
    rules::check_version(filter.version.as_deref())?;
    let conn = deps.db.conn().await?;
    let sources = source_patterns(&conn, deps, ctx, filter).await?;
    let (versions, is_truncated) = store::list_versions(&conn, ctx, filter, &sources).await?;
    let (workspace_count, unknown_count) = store::count_workspaces(&conn, ctx).await?;
    let unknown_workspaces = store::list_unknown(&conn, ctx).await?;
    let other_business_units = match ctx.scope.unit() {
        Some(unit) if ctx.workspaces().is_none() => {
            store::count_other_units(&conn, unit, &deps.public_host(), filter, &sources).await?
        }
        _ => Vec::new(),
    };
    Ok(ModuleUsage {
        versions,
        is_truncated,
        workspace_count,
        unknown_count,
        unknown_workspaces,
        other_business_units,
    })
}

/// The workspaces that use a matching module or provider, and those whose usage is unknown.
#[plumbline_macros::boxed]
pub async fn list_workspaces(
    deps: &Deps,
    ctx: &Ctx,
    filter: &UsageFilter,
    page: PageRequest,
) -> Result<Page<WorkspaceModuleUsage>, ModuleError> {
    ctx.require(Permission::Read)?;
    rules::check_version(filter.version.as_deref())?;
    let conn = deps.db.conn().await?;
    let sources = source_patterns(&conn, deps, ctx, filter).await?;
    let rows = store::list_workspaces(&conn, ctx, filter, &sources, page).await?;
    Ok(Page::from_rows(rows, page.limit, |one| one.workspace.id))
}

/// Empty without a source filter.
async fn source_patterns(
    query: &impl Query,
    deps: &Deps,
    ctx: &Ctx,
    filter: &UsageFilter,
) -> Result<Vec<String>, DbError> {
    let Some(source) = &filter.source else { return Ok(Vec::new()) };
    let mut names = Vec::new();
    if let Some(unit) = ctx.scope.unit() {
        names = host_aliases::service::organizations(query, unit).await?;
        names.extend(business_units::service::find_slug(query, unit).await?);
    }
    Ok(rules::patterns(source, &deps.public_host(), &names))
}
