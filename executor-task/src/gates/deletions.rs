//! Keeps a scan finding from blocking the deletion of its own resource.
//!
//! The scanner reports a resource whose `count` or `for_each` it cannot evaluate, even if no instance remains. Only the plan
//! shows that. So if every blocking finding is about a resource in the state, the scan's step keeps running until then.

use plumbline_formats::gates::{Finding, GateKind, GateReport, Verdict, Waived, is_blocking};
use plumbline_formats::scans::Resources;
use plumbline_formats::workspaces::WorkspaceKind;

use super::plan_scan::lacks_address;
use crate::error::StepError;
use crate::logs::Log;
use crate::plan::{RAW_JSON, download_pinned_state};
use crate::session::Session;

const REASON: &str = "the plan deletes this resource";

/// Whether a failed gate is a scan that is decided after the plan: the plan could still pass it, or is made in any case.
pub(super) async fn awaits_plan(
    session: &Session,
    report: &GateReport,
    log: &Log,
) -> Result<bool, StepError> {
    let result = &report.result;
    if result.gate != GateKind::Scan || result.verdict != Verdict::Violated {
        return Ok(false);
    }
    // A chart is scanned after its plan, and only the objects that it renders.
    if session.bundle.kind == WorkspaceKind::Helm {
        return Ok(false);
    }
    if session.bundle.scan.plans_when_blocked {
        log.line("Planning anyway. The plan cannot be approved while a finding blocks it");
        return Ok(true);
    }
    if report.findings_left_out > 0 {
        return Ok(false);
    }
    // A waiver or a skip comment may match once the plan scan has named the resource.
    let blocking =
        Vec::from_iter(report.findings.iter().filter(|one| is_blocking(one) && !lacks_address(one)));
    if blocking.is_empty() {
        log.line("Planning first: only the plan scan can name the resources of JSON files");
        return Ok(true);
    }
    let Some(path) = download_pinned_state(session).await? else { return Ok(false) };
    let state = std::fs::read(path).map_err(StepError::machine("failed to read the state file"))?;
    let existing = Resources::in_state(&state);
    let all_exist = blocking.iter().all(|one| existing.contains(one));
    if all_exist {
        log.line("These resources already exist. Planning first: the scan passes if the plan deletes them");
    }
    Ok(all_exist)
}

/// Waives the findings about resources that the plan deletes. The plan must be in [`RAW_JSON`].
pub(super) fn waive(session: &Session, findings: &mut [Finding]) -> Result<(), StepError> {
    let plan = std::fs::read(session.layout.ours.join(RAW_JSON))
        .map_err(StepError::machine("failed to read the plan"))?;
    let deleted = Resources::deleted_by(&plan);
    for finding in findings.iter_mut().filter(|one| is_blocking(one) && deleted.contains(one)) {
        finding.waived = Some(Waived { reason: REASON.into(), waiver_id: None });
    }
    Ok(())
}
