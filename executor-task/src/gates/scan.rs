//! The gate before the plan: a scanner reads the code before any provider has run.

use std::ffi::OsString;
use std::path::PathBuf;

use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::gates::{Finding, GateKind};
use plumbline_formats::runs::step_names as names;
use plumbline_formats::scans::{self, CHECKOV, Code};

use super::planned_code::PlannedCode;
use super::{Gates, find_program, run_bounded, scan_cache};
use crate::child::{Beginning, Kept, Program};
use crate::error::StepError;
use crate::logs::Log;
use crate::session::{Session, passed_on};
use crate::terraform::Terraform;

const ERRORS_BYTES_MAX: usize = 1 << 20;

impl Gates<'_> {
    /// Scans the root module and every module that it calls.
    pub(crate) async fn scan(&mut self, terraform: &Terraform<'_>) -> Result<(), StepError> {
        let session = self.session;
        self.ask(GateKind::Scan, names::SCAN, async |log, _| scan(session, terraform, log).await).await
    }
}

async fn scan(session: &Session, terraform: &Terraform<'_>, log: &Log) -> Result<Vec<Finding>, StepError> {
    let path = find_program(session, CHECKOV.program)?;
    let code = PlannedCode::read(session, terraform, log).await?;
    let digest = scan_cache::key(session, &path, &code.files, log);
    let mut findings = match digest.and_then(|digest| scan_cache::find(session, digest)) {
        Some(findings) => {
            log.line("Reusing an earlier Checkov result: code, modules, variables and Checkov are unchanged");
            findings
        }
        None => run_checkov(session, path, &code, digest, log).await?,
    };
    findings.extend(code.unscanned);
    Ok(findings)
}

/// Runs the scanner, and caches a complete result under `digest`.
async fn run_checkov(
    session: &Session,
    path: PathBuf,
    code: &PlannedCode,
    digest: Option<Sha256Digest>,
    log: &Log,
) -> Result<Vec<Finding>, StepError> {
    let copy = code.write(session).map_err(StepError::machine("failed to copy the code for the scan"))?;
    let root = copy.path().to_string_lossy().into_owned();
    // Settings in the repository or in an earlier HOME must not change the scan.
    let clean = session.clean()?;
    let mut environment = passed_on();
    environment.extend(CHECKOV.environment.iter().map(|(name, value)| (name.into(), value.into())));
    environment.extend(clean.environment());
    let program = Program {
        path,
        args: (CHECKOV.arguments)(&root, Code::Terraform).into_iter().map(OsString::from).collect(),
        directory: clean.home().to_owned(),
        environment,
        isolation: session.isolation,
        has_network: false,
    };
    log.line("Scanning the root module and the modules that it calls with Checkov");
    // Its output quotes attributes, including passwords, so only the findings are logged.
    let mut kept =
        Kept { stdout: Beginning::of(scans::OUTPUT_BYTES_MAX), stderr: Beginning::of(ERRORS_BYTES_MAX) };
    let ended = run_bounded(session, "Checkov", program, &mut kept, log).await?;
    if kept.stdout.is_cut {
        return Err(StepError::Permanent("Checkov's output exceeds the size limit".into()));
    }
    let said = scans::Ended { exit_code: ended.code, stdout: &kept.stdout.bytes, stderr: &kept.stderr.bytes };
    let findings = (CHECKOV.findings)(&said, &root).map_err(StepError::Permanent)?;
    if let Some(digest) = digest.filter(|_| !kept.stderr.is_cut && scans::is_complete(&said, &findings)) {
        scan_cache::save(session, digest, &findings, log).await?;
    }
    Ok(findings)
}
