//! Asks the gates of a plan, each in a step of its own. Whatever keeps a gate from looking is its answer, never a pass; what
//! follows from the answers is the control plane's to decide.

mod cost;
mod deletions;
mod instances;
mod listing;
mod plan_scan;
mod planned_code;
mod policy;
mod scan;
mod scan_cache;
mod scan_variables;

use std::path::{Path, PathBuf};
use std::time::Duration;

use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::gates::{
    self, Finding, GateKind, GateMode, GateReport, GateResult, Severity, conclude,
};
use plumbline_formats::protocol::{ArtifactKind, PlanBlocked, StepStatus};
use plumbline_formats::releases::ReleaseName;
use reqwest::Method;
use serde_json::json;

use crate::child::{Ended, Kept, Output, Program};
use crate::error::StepError;
use crate::isolation::reachable_by_others;
use crate::logs::Log;
use crate::session::{Report, Session};
use crate::uploads::upload;

/// What the gates of one plan have said so far.
pub(crate) struct Gates<'a> {
    session: &'a Session,
    reports: Vec<GateReport>,
    /// Whether the scan's step keeps running, because the plan may resolve its blocking findings.
    is_scan_running: bool,
    /// A scan that the plan decides. Until then the gate has no result, which the control plane treats as failed.
    pending_scan: Option<plan_scan::SourceScan>,
    /// The result of the pending scan without the plan.
    preliminary_scan: Option<GateReport>,
    /// The cost estimate that policies read, which the cost step reuses.
    estimate: Option<cost::Estimate>,
    /// The log and release of a catalog instance, whose attempt has no steps.
    instance: Option<(&'a Log, &'a ReleaseName)>,
}

/// What a finished plan tells of its gates.
pub(crate) struct Told {
    pub(crate) results: Vec<GateResult>,
    /// Of the uploaded findings; `None` if no gate was asked.
    pub(crate) sha256: Option<Sha256Digest>,
}

/// The findings of a gate, and the errors that may have left them incomplete.
struct Found {
    findings: Vec<Finding>,
    errors: Vec<String>,
}

impl Found {
    /// A failed check is the gate's result, unless the attempt itself was stopped.
    fn of(looked: Result<impl Into<Self>, StepError>) -> Result<Self, StepError> {
        match looked {
            Err(error) if error.is_stop() => Err(error),
            Err(error) => Ok(Self { findings: Vec::new(), errors: vec![error.to_string()] }),
            Ok(found) => Ok(found.into()),
        }
    }
}

impl From<Vec<Finding>> for Found {
    fn from(findings: Vec<Finding>) -> Self {
        Self { findings, errors: Vec::new() }
    }
}

impl<'a> Gates<'a> {
    pub(crate) fn new(session: &'a Session) -> Self {
        Self {
            session,
            reports: Vec::new(),
            is_scan_running: false,
            pending_scan: None,
            preliminary_scan: None,
            estimate: None,
            instance: None,
        }
    }

    async fn ask<F: Into<Found>>(
        &mut self,
        gate: GateKind,
        step: &str,
        look: impl AsyncFnOnce(&Log, &mut Report) -> Result<F, StepError>,
    ) -> Result<(), StepError> {
        if let Some((log, release)) = self.instance {
            return self.ask_for_instance(gate, log, release, look).await;
        }
        let settings = &self.session.bundle.gates;
        let mode = settings.modes.of(gate);
        if mode == GateMode::Off {
            self.reports.push(conclude(gate, mode, Ok(Vec::new())));
            return self.session.skip(step).await;
        }
        let mut is_pending = false;
        let report = self
            .session
            .step(step, async |log, told| {
                let Found { findings, errors } = Found::of(look(log, told).await)?;
                let findings = assess(self.session, gate, findings);
                let report = gates::conclude_partly(gate, mode, findings, &errors);
                listing::show(&report, None, log);
                if report.result.is_closed() {
                    policy::offer_allow_destroy(self.session, &report, log);
                    is_pending = deletions::awaits_plan(self.session, &report, log).await?;
                    told.status = if is_pending { StepStatus::Running } else { StepStatus::Failed };
                }
                Ok(report)
            })
            .await?;
        self.is_scan_running |= is_pending;
        self.reports.push(report);
        Ok(())
    }

    /// Passes a gate that is about something which the plan does not have.
    pub(crate) fn pass(&mut self, gate: GateKind, reason: &str) {
        let mut report = conclude(gate, self.session.bundle.gates.modes.of(gate), Ok(Vec::new()));
        report.result.reason = Some(reason.to_owned());
        self.reports.push(report);
    }

    /// Whether a gate that was asked keeps the plan out.
    pub(crate) fn is_closed(&self) -> bool {
        self.reports.iter().any(|report| report.result.is_closed())
    }

    /// Ends the run before there is a plan.
    pub(crate) async fn give_up(&mut self) -> Result<(), StepError> {
        let Told { results, sha256 } = self.finish().await?;
        let gates_sha256 = sha256.ok_or_else(|| StepError::Permanent("no gate has failed".into()))?;
        let blocked = PlanBlocked { gates: results, gates_sha256 };
        self.session.callback.tell(Method::POST, "plan/blocked", &blocked).await
    }

    /// Uploads the findings of a plan that has failed. They are only displayed, so an error here must not replace the plan's.
    pub(crate) async fn finish_after_failure(&mut self) {
        if let Some(mut report) = self.preliminary_scan.take() {
            let message = "Only the source code was scanned, because the plan failed";
            report.findings.push(general_finding("plan-not-scanned", Severity::Info, message));
            report.result.counts.info += 1;
            self.reports.push(report);
        }
        if let Err(error) = self.finish().await {
            tracing::warn!(%error, "failed to upload the findings of a failed plan");
        }
    }

    /// Uploads what was found, once.
    pub(crate) async fn finish(&mut self) -> Result<Told, StepError> {
        let results = |reports: Vec<GateReport>| reports.into_iter().map(|report| report.result).collect();
        let reports = std::mem::take(&mut self.reports);
        if reports.iter().all(|report| report.result.mode == GateMode::Off) {
            return Ok(Told { results: results(reports), sha256: None });
        }
        // Findings quote code and plan.
        let mut reports = json!(reports);
        self.session.secrets.redact_json(&mut reports);
        let bytes = reports.to_string().into_bytes();
        let reports: Vec<GateReport> = serde_json::from_slice(&bytes)
            .map_err(|_| StepError::Permanent("failed to redact secrets from the gate results".into()))?;
        let path = self.session.layout.ours.join("gates.json");
        std::fs::write(&path, &bytes).map_err(StepError::machine("failed to save the gate results"))?;
        let uploaded = upload(&self.session.callback, ArtifactKind::GateResults, &path).await?;
        Ok(Told { results: results(reports), sha256: Some(uploaded.sha256) })
    }
}

/// A finding without a resource or file.
fn general_finding(rule: &str, severity: Severity, message: &str) -> Finding {
    let (rule, message) = (rule.into(), message.into());
    Finding { rule, severity, message, resource: None, place: None, guideline: None, waived: None }
}

/// Applies the scan options, the baseline and the waivers. Cached scan results contain none of them.
fn assess(session: &Session, gate: GateKind, mut findings: Vec<Finding>) -> Vec<Finding> {
    if gate == GateKind::Scan {
        session.bundle.scan.classify(&mut findings);
    }
    gates::exempt(gate, findings, &session.bundle.gates)
}

/// A program that the executor brings along, found where tools are looked for.
fn find_program(session: &Session, name: &str) -> Result<PathBuf, StepError> {
    find_program_for(&session.settings, session.isolation, name)
}

/// Where a gate finds its program.
pub(crate) fn find_program_for(
    settings: &crate::settings::Settings,
    isolation: crate::isolation::Isolation,
    name: &str,
) -> Result<PathBuf, StepError> {
    let on_path = std::env::var_os("PATH").unwrap_or_default();
    let directories = settings.tool_dirs.iter().cloned().chain(std::env::split_paths(&on_path));
    let found = directories.map(|directory| directory.join(name)).find(|path| path.is_file());
    let found =
        found.ok_or_else(|| StepError::Permanent(format!("{name} is not installed in this executor")))?;
    let is_reachable = |path: &Path| isolation.uid().is_none() || reachable_by_others(path);
    match found.canonicalize() {
        Ok(path) if is_reachable(&found) && is_reachable(&path) => Ok(found),
        Ok(_) => Err(StepError::Permanent(format!(
            "the run's OS user cannot access {}: run `chmod o+x` on its parent directories",
            found.display()
        ))),
        Err(error) => Err(StepError::machine("failed to resolve the executable's path")(error)),
    }
}

/// Runs a gate's tool. One that hangs has failed; the run has not.
async fn run_bounded(
    session: &Session,
    name: &str,
    program: Program,
    kept: &mut Kept,
    log: &Log,
) -> Result<Ended, StepError> {
    const TIME_MAX: Duration = Duration::from_secs(15 * 60);
    let (stop, _timer) = session.stop.within(TIME_MAX);
    let run = Box::pin(program.run(log, Output::Kept(kept), &stop));
    let ended = session.ignored_files.without(session, run).await?;
    session.stop.check()?;
    if matches!(ended.stop, Some(crate::session::Stop::TimedOut(_))) {
        return Err(StepError::Permanent(format!(
            "{name} timed out after {} minutes",
            TIME_MAX.as_secs() / 60
        )));
    }
    ended.check_stopped(false)?;
    Ok(ended)
}
