//! Use cases that read drift reports and request checks.

use std::time::Duration;

use serde_json::json;
use uuid::Uuid;

use super::{DriftFleetCounts, DriftReport, DriftSummary, RequestedScan, store};
use crate::Deps;
use crate::delivery::runs::{self, NewRun, Run, RunError};
use crate::formats::ids::WorkspaceId;
use crate::formats::protocol::RunCommand;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::platform::tasks::background;
use crate::targets::workspaces::DriftStatus;

/// The drift totals of the workspaces that the caller can access, and a page of those among `only`.
pub(super) async fn summary(
    query: &impl Query,
    ctx: &Ctx,
    filter: super::DriftFilter,
    only: Option<Vec<Uuid>>,
    page: PageRequest,
) -> Result<DriftSummary, RunError> {
    let unit = ctx.scope.unit();
    // Totals first: once they show that no check is in progress, the page has every result.
    let mut summary = store::fleet::totals(query, unit, ctx.workspaces_param()).await?;
    let rows = store::fleet::list(query, unit, only, filter, page).await?;
    let page = Page::from_rows(rows, page.limit, |row| row.workspace_id.0);
    (summary.by_workspace, summary.next_cursor) = (page.items, page.next_cursor);
    // Workspace-scoped keys cannot read the inventory.
    if ctx.workspaces().is_some() {
        summary.totals.untracked = 0;
        for row in &mut summary.by_workspace {
            row.counts.untracked = 0;
        }
    }
    Ok(summary)
}

/// The latest report of a workspace. Before its first check, the status is `unknown`.
pub async fn get(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<DriftReport, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let found = store::fleet::find(&conn, ctx.scope.unit(), id).await?.filter(|_| ctx.reaches(id));
    let (mut workspace, is_truncated) = found.ok_or(RunError::NotFound("workspace"))?;
    if ctx.workspaces().is_some() {
        workspace.counts.untracked = 0;
    }
    let resources = store::reports::findings(&conn, id).await?;
    let has_drift = workspace.drift_status == DriftStatus::Drifted;
    Ok(DriftReport { workspace, has_drift, resources, is_truncated })
}

/// Starts a check of one workspace as an ordinary run. Wake the worker after the commit.
#[plumbline_macros::boxed]
pub async fn check(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<Run, RunError> {
    runs::service::trigger(tx, deps, ctx, &NewRun::new(id, RunCommand::Drift)).await
}

/// Requests a background check of every workspace that can be checked now, regardless of intervals and schedules. Also
/// returns the skipped workspaces.
#[plumbline_macros::boxed]
pub async fn request_scan(deps: &Deps, ctx: &Ctx) -> Result<RequestedScan, RunError> {
    ctx.require(Permission::PlanRuns)?;
    let unit = ctx.unit()?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    // A dispatch writes reports while it holds the audit head, which this transaction locks last.
    background::lock(&tx, unit).await?;
    let requested = store::fleet::request(&tx, unit).await?;
    let scan = &requested.scan;
    if scan.requested > 0 {
        background::request_dispatch(&tx, deps.ids, unit).await?;
    }
    let details = json!({ "requested": scan.requested, "skipped": scan.skipped });
    let entry = Entry::new(Some(unit), ctx.actor.clone(), Action::DriftScan, "business_unit", unit, details);
    audit::service::record(&tx, &entry).await?;
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(requested)
}

/// Workspaces by drift status in all active business units, for metrics.
pub async fn count_by_status(query: &impl Query) -> Result<DriftFleetCounts, DbError> {
    store::fleet::count_by_status(query).await
}
