//! The entry point: finds conftest, and evaluates, tests and validates policies with it.

use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use std::{env, fmt, fs, io};

use crate::input::Input;
use crate::process::INTERRUPTED;
use crate::program::{Program, Unit};
use crate::{
    Checked, Limits, Policy, PolicyError, PolicyWarning, Report, Request, RuleName, TestResult,
    applicability, evaluation, findings, inspection, samples, verification,
};

const WARNINGS_MAX: usize = 200;
const NO_RULES: &str = "the policy has no rule named deny, violation or warn; add at least one";
/// The package that the server sends in place of a blocking policy whose every version was refused.
const PLACEHOLDER: &str = "no_valid_version";
const NO_VALID_VERSION: &str =
    "it has no valid version; see why with `plumb policy versions`, then correct or disable the policy";

/// See [`Engine::also_search`].
static EXTRA_DIRECTORIES: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

/// conftest, with limits. Its methods block, and their outer error is never a policy's fault.
#[derive(Clone, Debug)]
pub struct Engine {
    pub(crate) conftest: PathBuf,
    pub(crate) limits: Limits,
}

/// conftest is missing or cannot run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EngineError(String);

impl Engine {
    /// Finds conftest in `PLUMBLINE_TOOL_DIRS`, as `conftest` or `<version>/conftest`, then on `PATH`.
    pub fn find(limits: Limits) -> Result<Self, EngineError> {
        let listed = |name| Vec::from_iter(env::split_paths(&env::var_os(name).unwrap_or_default()));
        let with_versions = |directory: PathBuf| {
            let entries = fs::read_dir(&directory).into_iter().flatten().flatten();
            let mut versions: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
            versions.sort();
            [directory].into_iter().chain(versions.into_iter().rev())
        };
        let extra = EXTRA_DIRECTORIES.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let is_program = |path: &PathBuf| {
            fs::metadata(path).is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
        };
        let directories = listed("PLUMBLINE_TOOL_DIRS")
            .into_iter()
            .flat_map(with_versions)
            .chain(extra)
            .chain(listed("PATH"));
        let named = directories.filter(|directory| !directory.as_os_str().is_empty());
        let missing = "conftest is not installed: put it on PATH or in PLUMBLINE_TOOL_DIRS";
        let conftest = named.map(|directory| directory.join("conftest")).find(is_program);
        Ok(Self::new(conftest.ok_or_else(|| EngineError(missing.into()))?, limits))
    }

    /// Makes [`Engine::find`] search these directories before `PATH`, in this whole process. For a program that installs
    /// conftest after it has started, when it can no longer change its environment safely.
    pub fn also_search(directories: &[PathBuf]) {
        EXTRA_DIRECTORIES.lock().unwrap_or_else(PoisonError::into_inner).extend_from_slice(directories);
    }

    /// Uses the conftest at this path.
    pub fn new(conftest: PathBuf, limits: Limits) -> Self {
        Self { conftest, limits }
    }

    /// Evaluates policies. A package that fails gives an error, and the findings of the others are still reported.
    pub fn evaluate(&self, request: &Request<'_>) -> Result<Report, EngineError> {
        let input = match fs::read(request.input) {
            _ if request.policies.is_empty() => Err("there are no policies to evaluate".into()),
            Ok(json) => Input::new(&json, request.facts)?,
            Err(error) => Err(format!("the input cannot be read: {error}")),
        };
        Ok(match input {
            Ok(input) => self.judge(request.policies, &input)?.report,
            Err(reason) => Judged::failed(reason).report,
        })
    }

    /// Runs the unit tests of a policy. Having none is an error.
    pub fn verify(&self, policy: &Policy) -> Result<Result<Vec<TestResult>, String>, EngineError> {
        match Program::with_tests(policy) {
            Ok(program) => verification::run(self, &program),
            Err(reason) => Ok(Err(reason)),
        }
    }

    /// Validates a policy by evaluating it over a small plan with every kind of change.
    pub fn check(&self, policy: &Policy) -> Result<Result<Checked, String>, EngineError> {
        let input = Input::new(samples::PLAN.as_bytes(), &samples::facts())?.map_err(EngineError::failed)?;
        let Judged { report, rules, invalid_patterns } = self.judge(std::slice::from_ref(policy), &input)?;
        Ok(match (report.evaluation.errors.into_iter().next(), invalid_patterns.first()) {
            (Some(PolicyError { policy: None, reason }), _) => return Err(EngineError::failed(reason)),
            (Some(error), _) => {
                // A rejection is final, so it must not be caused by an engine that hangs at startup.
                if error.reason == INTERRUPTED {
                    let timeout = Duration::from_secs(self.limits.policy_seconds.into());
                    evaluation::require_working(self, timeout)?;
                }
                Err(error.reason)
            }
            (None, Some(pattern)) => Err(format!("invalid regular expression `{pattern}`")),
            (None, None) => Ok(Checked {
                rules,
                warnings: report.warnings.into_iter().map(|warning| warning.text).collect(),
            }),
        })
    }

    fn judge(&self, policies: &[Policy], input: &Input) -> Result<Judged, EngineError> {
        let programs: Vec<_> =
            policies.iter().enumerate().map(|(number, policy)| Program::new(number, policy)).collect();
        let units: Vec<Unit<'_>> = programs.iter().flatten().flat_map(Program::units).collect();
        let outcomes = match evaluation::run(self, &units, input)? {
            Ok(outcomes) => outcomes,
            Err(reason) => return Ok(Judged::failed(reason)),
        };
        let manifests = input.manifests.as_deref().unwrap_or_default();
        let mut judged = Judged::default();
        for (number, (policy, program)) in policies.iter().zip(&programs).enumerate() {
            let mut errors = Vec::from_iter(program.as_ref().err().cloned());
            let rules_before = judged.rules.len();
            for (unit, outcome) in
                units.iter().zip(&outcomes).filter(|(unit, _)| unit.program.number == number)
            {
                let found = outcome.as_ref().map_err(String::clone).and_then(|collected| {
                    judged.invalid_patterns.extend_from_slice(&collected.invalid_patterns);
                    findings::of_unit(unit, collected, manifests)
                });
                match found {
                    Ok(findings) => judged.add(unit, findings, input),
                    // A broken library fails every package that uses it.
                    Err(reason) if errors.contains(&reason) => {}
                    Err(reason) => errors.push(reason),
                }
            }
            if errors.is_empty() && judged.rules.len() == rules_before {
                let stored = program.as_ref().ok().and_then(Program::stored);
                let is_placeholder = stored.is_some_and(|module| module.package == [PLACEHOLDER]);
                errors.push(if is_placeholder { NO_VALID_VERSION } else { NO_RULES }.into());
            }
            let error = |reason| PolicyError { policy: Some(policy.name.clone()), reason };
            judged.report.evaluation.errors.extend(errors.into_iter().map(error));
        }
        Ok(judged)
    }
}

#[derive(Default)]
struct Judged {
    report: Report,
    rules: Vec<RuleName>,
    invalid_patterns: Vec<String>,
}

impl Judged {
    fn failed(reason: String) -> Self {
        let mut judged = Self::default();
        judged.report.evaluation.errors.push(PolicyError { policy: None, reason });
        judged
    }

    fn add(&mut self, unit: &Unit<'_>, findings: Vec<crate::Finding>, input: &Input) {
        let package = unit.package.join(".");
        self.rules.extend(
            unit.rules.iter().map(|rule| RuleName { package: package.clone(), name: rule.name.into() }),
        );
        self.report.evaluation.rules_evaluated = self.rules.len();
        self.report.evaluation.findings.extend(findings);
        if unit.rules.is_empty() {
            return;
        }
        self.report.unapplied.extend(applicability::check(unit, input));
        let unknown_fields = inspection::warnings(&unit.modules(), |field| input.fields.contains(field));
        let undefined_data = unit.program.stored().into_iter().flat_map(inspection::undefined_data);
        for text in unknown_fields.into_iter().chain(undefined_data) {
            let warning = PolicyWarning { policy: unit.program.policy.name.clone(), text };
            if self.report.warnings.len() < WARNINGS_MAX && !self.report.warnings.contains(&warning) {
                self.report.warnings.push(warning);
            }
        }
    }
}

impl EngineError {
    pub(crate) fn failed(cause: impl fmt::Display) -> Self {
        Self(format!("conftest cannot run: {cause}"))
    }
}

impl From<io::Error> for EngineError {
    fn from(error: io::Error) -> Self {
        Self::failed(error)
    }
}

impl fmt::Display for EngineError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for EngineError {}
