//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::checks::start_due_in;
use super::service::{request_scan, summary_of};
use super::{DriftFilter, DriftSummary, FleetDriftScan};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::formats::ids::BusinessUnitId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::Tx;
use crate::platform::page::PageRequest;

/// Totals of all workspaces that the caller reaches, and one page of those with the status.
pub async fn summary(
    deps: &Deps,
    ctx: &Ctx,
    filter: DriftFilter,
    page: PageRequest,
) -> Result<DriftSummary, RunError> {
    ctx.require(Permission::Read)?;
    summary_of(&deps.db.conn().await?, ctx, filter, ctx.workspaces_param(), page).await
}

/// Requests a background check of every workspace that can be checked now, regardless of intervals and schedules.
#[plumbline_macros::boxed]
pub async fn request_checks(deps: &Deps, ctx: &Ctx) -> Result<FleetDriftScan, RunError> {
    Ok(request_scan(deps, ctx).await?.scan)
}

/// Starts at most `room` due checks of the workspaces without a pool. Returns how many. The caller holds
/// [`crate::platform::tasks::background::lock`].
pub async fn start_due(tx: &Tx<'_>, deps: &Deps, unit: BusinessUnitId, room: i64) -> Result<usize, RunError> {
    start_due_in(tx, deps, unit, None, room).await
}
