//! Accepts the scan findings of a run as its workspace's baseline.

use serde::Deserialize;

use super::findings::findings;
use crate::Deps;
use crate::delivery::gates::baselines::{self, Addition};
use crate::delivery::gates::waivers::REASON_CHARS_MAX;
use crate::delivery::gates::{
    Acceptable, BaselineChange, GateKind, GateReport, Verdict, exempt, is_blocking,
};
use crate::delivery::runs::service::creation;
use crate::delivery::runs::service::records::{access, expiry};
use crate::delivery::runs::{NewRun, Run, RunError, store};
use crate::formats::ids::{RunId, WorkspaceId};
use crate::formats::protocol::{GateSettings, RunCommand};
use crate::formats::text::is_line;
use crate::platform::access::{Ctx, Permission};
use crate::platform::business_units;
use crate::platform::db::Tx;
use crate::platform::grants::Operation;
use crate::targets::workspaces;

/// Request to add a run's blocking scan findings to the baseline.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BaselineRequest {
    /// Justification, shown next to each accepted finding.
    pub reason: String,
    /// Run to take the findings from. Defaults to the newest completed scan of the workspace's branch that does not belong
    /// to a pull request.
    #[serde(default)]
    pub run_id: Option<RunId>,
    /// Return the findings without accepting them.
    #[serde(default)]
    pub dry_run: bool,
}

/// Starts a plan of the tracked branch whose scan only warns. Like a drift check, it runs providers whatever the scan
/// finds, and cannot be applied.
#[plumbline_macros::boxed]
pub async fn plan(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, workspace_id: WorkspaceId) -> Result<Run, RunError> {
    ctx.require(Permission::AdministerGates)?;
    let new = NewRun::new(workspace_id, RunCommand::Plan);
    let run = creation::trigger(tx, deps, ctx, &new).await?;
    store::gates::set_for_baseline(tx, run.id).await?;
    Ok(run)
}

/// Adds a run's blocking scan findings to the baseline of its workspace.
#[plumbline_macros::boxed]
pub async fn accept(
    deps: &Deps,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
    request: &BaselineRequest,
) -> Result<BaselineChange, RunError> {
    ctx.require(Permission::AdministerGates)?;
    if !is_line(&request.reason, REASON_CHARS_MAX) {
        return Err(invalid("reason", "must be one line of 1 to 1,000 characters"));
    }
    let run = choose_run(deps, ctx, workspace_id, request.run_id).await?;
    if expiry::removed(&deps.db.conn().await?, &run).await?.artifacts {
        return Err(RunError::NotFound(RunError::EXPIRED));
    }
    let scan = findings(deps, ctx, run.id).await?.into_iter().find(is_completed_scan);
    let found = Acceptable::of(&scan.ok_or_else(|| invalid("run_id", "the run has no completed scan"))?);
    let addition = Addition {
        workspace_id,
        run_id: run.id,
        reason: &request.reason,
        findings: found.findings,
        is_dry_run: request.dry_run,
    };
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let accepted = baselines::add(&tx, deps, ctx, addition).await?;
    tx.commit().await?;
    Ok(BaselineChange {
        run_id: run.id,
        branch: run.branch,
        pull_request_id: run.pull_request_id,
        accepted,
        not_acceptable: found.not_acceptable,
        not_listed: found.not_listed,
    })
}

/// Whether the scan among a run's `reports` has blocking findings, and the baseline now contains all of them.
#[plumbline_macros::boxed]
pub async fn is_accepted(
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    reports: &[GateReport],
) -> Result<bool, RunError> {
    let scan = reports.iter().find(|report| is_completed_scan(report) && report.result.counts.block > 0);
    let Some(scan) = scan else { return Ok(false) };
    let conn = deps.db.conn().await?;
    let run = access::get(&conn, ctx, id, Operation::ReadLogs).await?;
    let workspace = workspaces::service::find(&conn, ctx.scope, run.run.workspace_id).await?;
    let Some(workspace) = workspace else { return Ok(false) };
    let baseline = baselines::of_workspace(&conn, &workspace).await?;
    let now =
        exempt(GateKind::Scan, scan.findings.clone(), &GateSettings { baseline, ..GateSettings::off() });
    Ok(Acceptable::of(scan).not_listed == 0 && !now.iter().any(is_blocking))
}

async fn choose_run(
    deps: &Deps,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
    named: Option<RunId>,
) -> Result<Run, RunError> {
    let conn = deps.db.conn().await?;
    let workspace = workspaces::service::find(&conn, ctx.scope, workspace_id).await?;
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    // Before the findings are read, because that is audited.
    business_units::service::require_in_use::<RunError>(&conn, ctx, workspace.business_unit_id).await?;
    let branch = workspace.repo_ref;
    let id: RunId = if let Some(id) = named {
        id
    } else {
        let newest = store::gates::find_newest_scan(&conn, workspace_id, &branch).await?;
        let advice = format!("no run has scanned {branch} yet; plan the workspace first, or specify a run");
        newest.ok_or_else(|| invalid("run_id", &advice))?
    };
    let run = store::find(&conn, ctx.scope.unit(), id).await?.map(|stored| stored.run);
    run.filter(|run| run.workspace_id == workspace_id).ok_or(RunError::NotFound("run"))
}

fn is_completed_scan(report: &GateReport) -> bool {
    report.result.gate == GateKind::Scan && !matches!(report.result.verdict, Verdict::Off | Verdict::Broken)
}

fn invalid(field: &str, reason: &str) -> RunError {
    RunError::Invalid { field: field.into(), reason: reason.into() }
}
