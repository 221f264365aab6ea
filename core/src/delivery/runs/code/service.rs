//! Records what an executor reports about its commit, and shows it with links.

use std::collections::BTreeMap;

pub(crate) use super::store::find_links;
use super::{RunCode, RunTarget, store};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::reports::require_lease;
use crate::delivery::runs::service::find_last_applied;
use crate::formats::gates::GateReport;
use crate::formats::ids::RunId;
use crate::formats::notices::Notice;
use crate::formats::protocol::code::CodeReport;
use crate::formats::protocol::{Bundle, RunCommand, RunPhase};
use crate::platform::access::{Ctx, Permission};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Query};

/// The commit with which a plan's executor compares its own. `None` for a drift check or an upload, and if nothing is deployed.
pub(crate) async fn find_applied_commit(
    query: &impl Query,
    bundle: &Bundle,
) -> Result<Option<String>, DbError> {
    if bundle.phase != RunPhase::Plan
        || bundle.command == RunCommand::Drift
        || bundle.source.branch == crate::formats::uploads::BRANCH
    {
        return Ok(None);
    }
    let last = find_last_applied(query, bundle.workspace_id).await?;
    Ok(last.filter(|run| run.command != RunCommand::Destroy).and_then(|run| run.commit_sha))
}

/// Stores the report of an attempt, together with the workspace's current target.
pub async fn report(deps: &Deps, caller: &ExecutorCaller, report: CodeReport) -> Result<(), RunError> {
    require_lease(caller)?;
    let conn = deps.db.conn().await?;
    if store::save(&conn, caller, &report.bounded()).await? { Ok(()) } else { Err(RunError::LeaseLost) }
}

/// The code and target of a run that the caller has read, with links for its notices.
pub async fn show(
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    notices: &[Notice],
) -> Result<(RunCode, Option<RunTarget>), RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let (checkout, target) = store::find(&conn, id).await?.ok_or(RunError::NotFound("run"))?;
    Ok((checkout.view(notices), target))
}

/// The web URLs of findings that the caller has read, by their place.
pub async fn finding_urls(
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    reports: &[GateReport],
) -> Result<BTreeMap<String, String>, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let (checkout, _) = store::find(&conn, id).await?.ok_or(RunError::NotFound("run"))?;
    let findings = reports.iter().flat_map(|report| &report.findings);
    Ok(checkout.finding_urls(findings.filter_map(|finding| finding.place.as_deref())))
}
