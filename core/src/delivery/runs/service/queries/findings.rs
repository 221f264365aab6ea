//! What the gates of a run found.

use serde_json::json;

use crate::Deps;
use crate::delivery::gates::{GateKind, GateReport, GateResult};
use crate::delivery::runs::service::records::{access, artifacts, expiry, reading};
use crate::delivery::runs::{EndReason, RunError};
use crate::formats::gates::{Finding, Verdict, is_blocking};
use crate::formats::ids::RunId;
use crate::formats::protocol::ArtifactKind;
use crate::platform::access::Ctx;
use crate::platform::grants::Operation;

/// What the gates of a run's newest plan found. Empty if none was asked. Once the findings have expired, only the
/// results remain.
#[plumbline_macros::boxed]
pub async fn findings(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Vec<GateReport>, RunError> {
    let conn = deps.db.conn().await?;
    let run = access::get(&conn, ctx, id, Operation::ReadLogs).await?;
    let found = artifacts::find(&conn, id, ArtifactKind::GateResults).await?;
    if found.is_none() && expiry::removed(&conn, &run.run).await?.artifacts {
        return Ok(run.run.gates.into_iter().map(without_findings).collect());
    }
    // A plan that fails reports no results, but uploads the findings that it has.
    let is_final = !run.run.gates.is_empty() || run.run.status_reason == Some(EndReason::Error);
    let Some(found) = found.filter(|_| is_final) else { return Ok(Vec::new()) };
    reading::record(&conn, &run.run, ctx, json!({ "artifact": ArtifactKind::GateResults })).await?;
    drop(conn);
    // An executor wrote it: what cannot be read is its fault, and the artifact can be downloaded as it is.
    let invalid = RunError::Artifact { kind: "gate_results", reason: "has an invalid format" };
    let mut reports = read(deps, &found.key).await?.ok_or(invalid)?;
    if let Some(report) = reports.iter_mut().find(|report| report.result.is_unscanned_pass())
        && let Some(corrected) = run.run.gates.into_iter().find(|result| result.gate == GateKind::Scan)
    {
        report.result = corrected;
    }
    Ok(reports)
}

/// The findings that have stopped a run. It does not authorize.
pub(crate) async fn blocking_findings(deps: &Deps, id: RunId) -> Result<Vec<Finding>, RunError> {
    let found = artifacts::find(&deps.db.conn().await?, id, ArtifactKind::GateResults).await?;
    let Some(found) = found else { return Ok(Vec::new()) };
    let reports = read(deps, &found.key).await?.unwrap_or_default();
    let violated = reports.into_iter().filter(|report| report.result.verdict == Verdict::Violated);
    Ok(violated.flat_map(|report| report.findings).filter(is_blocking).collect())
}

/// The findings that fail the scan of a run if it is enforced. It does not authorize.
pub(crate) async fn scan_findings(deps: &Deps, id: RunId) -> Result<Vec<Finding>, RunError> {
    let found = artifacts::find(&deps.db.conn().await?, id, ArtifactKind::GateResults).await?;
    let Some(found) = found else { return Ok(Vec::new()) };
    let reports = read(deps, &found.key).await?.unwrap_or_default();
    let scans = reports.into_iter().filter(|report| report.result.gate == GateKind::Scan);
    Ok(scans.flat_map(|scan| scan.findings).filter(is_blocking).collect())
}

/// `None` if the artifact has an invalid format.
async fn read(deps: &Deps, key: &str) -> Result<Option<Vec<GateReport>>, RunError> {
    Ok(serde_json::from_slice(&deps.blobs.get(key).await?).ok())
}

fn without_findings(result: GateResult) -> GateReport {
    let counts = [result.counts.block, result.counts.warn, result.counts.info, result.counts.waived];
    GateReport {
        result,
        findings: Vec::new(),
        findings_left_out: counts.into_iter().fold(0, u32::saturating_add),
    }
}
