//! The gate before the plan: a scanner looks at the code while nothing of it has run.

use std::ffi::OsString;

use plumbline_core::delivery::gates::{Finding, GateKind};
use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::scans::{self, CHECKOV, Code};

use super::planned_code::PlannedCode;
use super::{Gates, find_program, run_bounded};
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
    terraform.get(log).await.map_err(|error| match error {
        StepError::Permanent(why) => StepError::Permanent(format!(
            "the configuration or a module could not be loaded ({why}; see the log)"
        )),
        other => other,
    })?;
    let code = PlannedCode::copy(session, terraform)
        .map_err(StepError::machine("failed to copy the code for the scan"))?;
    let root = code.path().to_string_lossy().into_owned();
    // What lies in the repository or in an earlier HOME must not decide how it is looked at.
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
    // It quotes attributes, passwords among them: only what was found is shown.
    let mut kept =
        Kept { stdout: Beginning::of(scans::OUTPUT_BYTES_MAX), stderr: Beginning::of(ERRORS_BYTES_MAX) };
    let ended = run_bounded(session, "Checkov", program, &mut kept, log).await?;
    if kept.stdout.is_cut {
        return Err(StepError::Permanent("Checkov's output exceeds the size limit".into()));
    }
    let said = scans::Ended { exit_code: ended.code, stdout: &kept.stdout.bytes, stderr: &kept.stderr.bytes };
    let mut findings = (CHECKOV.findings)(&said, &root).map_err(StepError::Permanent)?;
    findings.extend(code.unscanned);
    Ok(findings)
}
