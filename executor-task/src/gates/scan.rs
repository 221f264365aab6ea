//! The scan gate: Checkov reads Terraform code before any provider has run and then, if necessary, the redacted plan.
//! For a chart, it reads the rendered objects.

use std::ffi::OsString;
use std::io;

use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::gates::{Finding, GateKind, Severity, conclude, conclude_partly};
use plumbline_formats::protocol::StepStatus;
use plumbline_formats::releases::Manifest;
use plumbline_formats::runs::step_names as names;
use plumbline_formats::scans::{self, CHECKOV, Code, ScannedObjects};
use tempfile::TempDir;
use tokio::sync::oneshot;

use super::plan_scan::SourceScan;
use super::planned_code::{Files, PlannedCode};
use super::scan_cache::{self, Scanned};
use super::{Found, Gates, assess, deletions, find_program, general_finding, listing, run_bounded};
use crate::child::{Beginning, Kept, Program};
use crate::error::StepError;
use crate::logs::Log;
use crate::session::{Report, Session, passed_on};
use crate::terraform::Terraform;

const ERRORS_BYTES_MAX: usize = 1 << 20;

/// What Checkov reads.
pub(super) enum Subject<'a> {
    /// The sender is notified when Checkov starts.
    Source(oneshot::Sender<()>),
    Plan,
    Objects(&'a ScannedObjects<'a>),
}

impl Gates<'_> {
    /// Scans the root module and every module that it calls. `started` is told if Checkov runs: it reads a copy, so the
    /// working directory is free from then on.
    pub(crate) async fn scan(
        &mut self,
        terraform: &Terraform<'_>,
        started: oneshot::Sender<()>,
    ) -> Result<(), StepError> {
        let session = self.session;
        let mut source = None;
        self.ask(GateKind::Scan, names::SCAN, async |log, _| {
            Ok(source.insert(scan_code(session, terraform, started, log).await?).findings.clone())
        })
        .await?;
        self.pending_scan =
            source.filter(|source| self.is_scan_running || (source.needs_plan && !self.is_closed()));
        if self.pending_scan.is_some() {
            self.preliminary_scan = self.reports.pop();
        }
        Ok(())
    }

    /// Decides a scan that awaits the plan. If the scan's own step has ended, a failure is reported on `step`.
    pub(crate) async fn settle_scan(&mut self, log: &Log, step: &mut Report) -> Result<(), StepError> {
        let (session, settings) = (self.session, &self.session.bundle.gates);
        let Some(source) = self.pending_scan.take() else { return Ok(()) };
        let Found { findings, errors } = source.complete(session, log).await?;
        let mut findings = assess(session, GateKind::Scan, findings);
        if self.is_scan_running {
            deletions::waive(session, &mut findings)?;
        }
        let report = conclude_partly(GateKind::Scan, settings.modes.scan, findings, &errors);
        listing::show(&report, self.preliminary_scan.take().as_ref(), log);
        let status = if report.result.is_closed() { StepStatus::Failed } else { StepStatus::Succeeded };
        self.reports.push(report);
        if self.is_scan_running {
            return session.set_status(names::SCAN, status).await;
        }
        step.status = status;
        Ok(())
    }

    /// Scans the rendered objects of a chart. An uninstall has none.
    pub(crate) async fn scan_chart(&mut self, rendered: Option<&Manifest>) -> Result<(), StepError> {
        let session = self.session;
        if self.instance.is_none() && session.bundle.steps.iter().all(|step| step.name != names::SCAN) {
            let mode = session.bundle.gates.modes.scan;
            self.reports.push(conclude(GateKind::Scan, mode, Ok(vec![without_step()])));
            return Ok(());
        }
        self.ask(GateKind::Scan, names::SCAN, async |log, _| match rendered {
            Some(manifest) => scan_objects(session, manifest, log).await,
            None => Ok(Vec::new()),
        })
        .await
    }
}

/// A stored Helm run may have no scan step.
fn without_step() -> Finding {
    let message = "The chart was not scanned, because an older version of Plumbline created this run";
    general_finding("chart-not-scanned", Severity::Warn, message)
}

async fn scan_code(
    session: &Session,
    terraform: &Terraform<'_>,
    started: oneshot::Sender<()>,
    log: &Log,
) -> Result<SourceScan, StepError> {
    let path = find_program(session, CHECKOV.program)?;
    let code = PlannedCode::read(session, terraform, log).await?;
    let digest = scan_cache::key(session, &path, Code::Terraform, &code.files, log);
    let scanned = scan(session, Subject::Source(started), &code.files, digest, log).await?;
    let source = SourceScan::new(code, scanned);
    if source.needs_plan {
        log.line("This result is preliminary: some values are known only in the plan, which is scanned too");
    }
    Ok(source)
}

async fn scan_objects(session: &Session, manifest: &Manifest, log: &Log) -> Result<Vec<Finding>, StepError> {
    let path = find_program(session, CHECKOV.program)?;
    let objects = ScannedObjects::of(manifest);
    let (mut files, mut has_secret) = (Files::new(), false);
    for (name, content) in objects.files() {
        has_secret |= session.secrets.redact_text(&content).is_some();
        files.insert(name.into(), content.into_bytes());
    }
    // A stored digest would allow guessing the secret.
    let digest =
        if has_secret { None } else { scan_cache::key(session, &path, Code::Manifests, &files, log) };
    let mut findings = scan(session, Subject::Objects(&objects), &files, digest, log).await?.findings;
    objects.locate(&mut findings);
    Ok(findings)
}

/// Runs the scanner unless a result is cached under `key`, and caches a complete result.
async fn scan(
    session: &Session,
    subject: Subject<'_>,
    files: &Files,
    key: Option<Sha256Digest>,
    log: &Log,
) -> Result<Scanned, StepError> {
    if let Some(scanned) = scan_cache::find(session, key).into_iter().next() {
        log.line("Reusing an earlier Checkov result: its input and Checkov are unchanged");
        return Ok(scanned);
    }
    let scanned = run_checkov(session, subject, files, key, log).await?;
    scan_cache::save(session, &scanned, log).await?;
    Ok(scanned)
}

/// Runs the scanner. The result has the cache `key` only if it is complete.
pub(super) async fn run_checkov(
    session: &Session,
    subject: Subject<'_>,
    files: &Files,
    key: Option<Sha256Digest>,
    log: &Log,
) -> Result<Scanned, StepError> {
    let copy = write(session, files).map_err(StepError::machine("failed to copy the code for the scan"))?;
    let root = copy.path().to_string_lossy().into_owned();
    let (arguments, name, objects) = match subject {
        Subject::Source(started) => {
            let _ = started.send(());
            (
                (CHECKOV.arguments)(&root, Code::Terraform),
                "the root module and the modules that it calls",
                None,
            )
        }
        Subject::Plan => (scans::plan_arguments(&root), "the redacted plan", None),
        Subject::Objects(objects) => {
            ((CHECKOV.arguments)(&root, Code::Manifests), "the rendered objects", Some(objects))
        }
    };
    // Settings in the repository or in an earlier HOME must not change the scan.
    let clean = session.clean()?;
    let mut environment = passed_on();
    environment.extend(CHECKOV.environment.iter().map(|(name, value)| (name.into(), value.into())));
    environment.extend(clean.environment());
    let program = Program {
        path: find_program(session, CHECKOV.program)?,
        args: arguments.into_iter().map(OsString::from).collect(),
        directory: clean.home().to_owned(),
        environment,
        isolation: session.isolation,
        has_network: false,
    };
    log.line(&format!("Scanning {name} with Checkov"));
    // Its output quotes attributes, including passwords, so only the findings are logged.
    let mut kept =
        Kept { stdout: Beginning::of(scans::OUTPUT_BYTES_MAX), stderr: Beginning::of(ERRORS_BYTES_MAX) };
    let ended = run_bounded(session, "Checkov", program, &mut kept, log).await?;
    if kept.stdout.is_cut {
        return Err(StepError::Permanent("Checkov's output exceeds the size limit".into()));
    }
    let said = scans::Ended { exit_code: ended.code, stdout: &kept.stdout.bytes, stderr: &kept.stderr.bytes };
    let mut findings = (CHECKOV.findings)(&said, &root).map_err(StepError::Permanent)?;
    let unscanned = objects.map(|objects| objects.unscanned(&scans::checked_files(&said, &root)));
    let unscanned = unscanned.unwrap_or_default();
    let is_complete = unscanned.is_empty() && !kept.stderr.is_cut && scans::is_complete(&said, &findings);
    findings.extend(unscanned);
    let extras = scan_cache::Extras { connected: scans::passed_connections(&said), plan: None };
    Ok(Scanned { key: key.filter(|_| is_complete), findings, extras })
}

/// Writes the files to a directory that the scanner can read but not change.
fn write(session: &Session, files: &Files) -> io::Result<TempDir> {
    let copy = tempfile::Builder::new().prefix("scan-").tempdir_in(&session.layout.given)?;
    session.isolation.share(copy.path())?;
    for (relative, bytes) in files {
        let path = copy.path().join(relative);
        std::fs::create_dir_all(path.parent().unwrap_or(copy.path()))?;
        std::fs::write(&path, bytes)?;
        let mut parts = path.ancestors().take_while(|part| *part != copy.path());
        parts.try_for_each(|part| session.isolation.share(part))?;
    }
    Ok(copy)
}
