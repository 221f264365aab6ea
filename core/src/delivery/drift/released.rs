//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::service::{request_scan, summary_of};
use super::{DriftFilter, DriftSummary, FleetDriftScan};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::platform::access::{Ctx, Permission};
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
