//! What all steps of one attempt share: who we are, where things lie, and whether to stop.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use plumbline_formats::actions::Subject;
use plumbline_formats::notices::{Notice, Notices, POST_APPLY_FAILED};
use plumbline_formats::programs;
use plumbline_formats::protocol::batches::{BatchedReport, StepChange};
use plumbline_formats::protocol::{Bundle, PlanReference, RunPhase, StepReport, StepStatus};
use plumbline_formats::runs::step_names as names;
use plumbline_formats::variables::helm;
use tempfile::TempDir;
use tokio::sync::watch;
use tracing::Instrument as _;

use crate::callback::Callback;
use crate::credentials::Cloud;
use crate::error::StepError;
use crate::git_access::GitAccess;
use crate::ignored_files::IgnoredFiles;
use crate::isolation::{Isolation, Reservation, reachable_by_others};
use crate::log_redaction::Secrets;
use crate::logs::Log;
use crate::settings::Settings;

/// Longest path of the child's TMPDIR: plugins put sockets there, whose whole path has 107 bytes.
const TMPDIR_BYTES_MAX: usize = 70;
/// The server rejects the report of a step with a longer summary.
const SUMMARY_BYTES_MAX: usize = 4 << 10;
/// A value of these in the environment is a secret.
pub(crate) const SECRET_WORDS: [&str; 6] = ["SECRET", "TOKEN", "PASSWORD", "CREDENTIAL", "PRIVATE", "KEY"];

/// Why to stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    /// The run was cancelled.
    Cancelled,
    /// The process got SIGTERM or SIGINT.
    Interrupted,
    /// The wall-clock limit, in seconds.
    TimedOut(u64),
    /// The executor's memory is nearly used up. Holds the limit in MiB.
    OutOfMemory(u64),
    /// Another attempt owns the task.
    Fenced,
}

impl From<Stop> for StepError {
    fn from(stop: Stop) -> Self {
        match stop {
            Stop::Cancelled => Self::Cancelled,
            Stop::Interrupted => Self::Interrupted,
            Stop::TimedOut(seconds) => Self::TimedOut(seconds),
            Stop::OutOfMemory(limit_mib) => Self::Permanent(format!(
                "interrupted because the executor ran out of memory (limit: {limit_mib} MiB); use an executor \
                 profile with more memory, lower the run's parallelism, or split the workspace"
            )),
            Stop::Fenced => Self::Fenced("its lease was lost".into()),
        }
    }
}

/// Tells every step when to stop. The first reason stays.
#[derive(Clone)]
pub(crate) struct StopSignal {
    receiver: watch::Receiver<Option<Stop>>,
    grace: Duration,
    phase: RunPhase,
}

impl StopSignal {
    /// A signal and who gives it.
    pub(crate) fn new(grace: Duration, phase: RunPhase) -> (watch::Sender<Option<Stop>>, Self) {
        let (sender, receiver) = watch::channel(None);
        (sender, Self { receiver, grace, phase })
    }

    /// Resolves when the attempt must stop.
    pub(crate) async fn wanted(&mut self) -> Stop {
        match self.receiver.wait_for(Option::is_some).await.map(|stop| *stop) {
            Ok(Some(stop)) => stop,
            // Nobody is left to stop us.
            Ok(None) | Err(_) => std::future::pending().await,
        }
    }

    /// An error if the attempt must stop.
    pub(crate) fn check(&self) -> Result<(), StepError> {
        self.receiver.borrow().map_or(Ok(()), |stop| Err(stop.into()))
    }

    /// Whether another attempt owns the task.
    pub(crate) fn is_fenced(&self) -> bool {
        *self.receiver.borrow() == Some(Stop::Fenced)
    }

    /// The same signal, given after a time at the latest. It is given up with the timer.
    pub(crate) fn within(&self, limit: Duration) -> (Self, Timer) {
        let (sender, signal) = Self::new(self.grace, self.phase);
        let mut outer = self.clone();
        let timer = tokio::spawn(async move {
            let stop = tokio::select! {
                stop = outer.wanted() => stop,
                () = tokio::time::sleep(limit) => Stop::TimedOut(limit.as_secs()),
            };
            // Who no longer listens has ended.
            let _ = sender.send(Some(stop));
        });
        (signal, Timer(timer))
    }

    /// From interrupt to kill; `None` never kills. A fenced apply may still hold the state lock: killing it would
    /// lose what it has made, while its write is still accepted.
    pub(crate) fn grace(&self, stop: Stop) -> Option<Duration> {
        match (stop, self.phase) {
            (Stop::Fenced, RunPhase::Plan) => Some(Duration::ZERO),
            (Stop::Fenced, RunPhase::Apply) => None,
            (Stop::Cancelled | Stop::Interrupted | Stop::TimedOut(_) | Stop::OutOfMemory(_), _) => {
                Some(self.grace)
            }
        }
    }
}

/// Ends with the call that it is for.
pub(crate) struct Timer(tokio::task::JoinHandle<()>);

impl Drop for Timer {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Where things lie. `ours` is closed to the child; it reads `given`, adds to `made`, owns the rest.
pub(crate) struct Layout {
    /// Closed to the child: logs, spooled state, copies of what it made.
    pub(crate) ours: PathBuf,
    /// The clone.
    pub(crate) repo: PathBuf,
    /// What the child may read only.
    pub(crate) given: PathBuf,
    /// The first directory of the child's PATH.
    pub(crate) bin: PathBuf,
    /// Where the child leaves the plan.
    pub(crate) made: PathBuf,
    /// The child's HOME.
    pub(crate) home: PathBuf,
    /// The child's TMPDIR.
    pub(crate) tmp: PathBuf,
    // Removed when the attempt ends.
    _directories: Vec<TempDir>,
}

impl Layout {
    /// Makes the directories.
    pub(crate) fn make(work_dir: Option<&Path>, isolation: Isolation) -> std::io::Result<Self> {
        let parent = match work_dir {
            Some(parent) => {
                std::fs::create_dir_all(parent)?;
                let parent = parent.canonicalize()?;
                // A user of its own could not get to the files in a private directory.
                let is_usable = isolation.uid().is_none() || reachable_by_others(&parent.join("x"));
                if is_usable { parent } else { std::env::temp_dir() }
            }
            None => std::env::temp_dir(),
        };
        let root = tempfile::Builder::new().prefix("plumbline-").tempdir_in(parent)?;
        let mut directories = Vec::new();
        let make = |path: PathBuf| std::fs::create_dir(&path).map(|()| path);
        let child = make(root.path().join("child"))?;
        let mut tmp = child.join("tmp");
        if tmp.as_os_str().len() > TMPDIR_BYTES_MAX {
            let short = tempfile::Builder::new().prefix("pl-").tempdir()?;
            isolation.share(short.path())?;
            tmp = short.path().join("tmp");
            directories.push(short);
        }
        let layout = Self {
            ours: make(root.path().join("ours"))?,
            repo: make(child.join("repo"))?,
            given: make(child.join("given"))?,
            bin: make(child.join("bin"))?,
            made: make(child.join("made"))?,
            home: make(child.join("home"))?,
            tmp: make(tmp)?,
            _directories: {
                directories.push(root);
                directories
            },
        };
        for shared in [child.parent().unwrap_or(&child), &child, &layout.given, &layout.bin] {
            isolation.share(shared)?;
        }
        isolation.open_for_adding(&layout.made)?;
        crate::checkout_changes::configure_git(&layout.home)?;
        isolation.give(&layout.home)?;
        isolation.give(&layout.tmp)?;
        Ok(layout)
    }
}

/// A HOME and a TMPDIR in which nobody has been. They go with it.
pub(crate) struct Clean {
    home: TempDir,
    tmp: TempDir,
}

impl Clean {
    /// Where a program can run that must find nothing there.
    pub(crate) fn home(&self) -> &Path {
        self.home.path()
    }

    /// For the call; after what all calls get.
    pub(crate) fn environment(&self) -> [(OsString, OsString); 2] {
        [("HOME".into(), self.home.path().into()), ("TMPDIR".into(), self.tmp.path().into())]
    }
}

/// One attempt.
pub(crate) struct Session {
    /// How we were started.
    pub(crate) settings: Settings,
    /// The control plane.
    pub(crate) callback: Callback,
    /// What to do.
    pub(crate) bundle: Bundle,
    /// Where things lie.
    pub(crate) layout: Layout,
    /// Who the child is.
    pub(crate) isolation: Isolation,
    /// Keeps other executors from using the child's user.
    pub(crate) reservation: Reservation,
    /// What lets git in.
    pub(crate) git_access: GitAccess,
    /// What plan and apply get into clouds with.
    pub(crate) cloud: Cloud,
    /// The workspace's files that are not in Git.
    pub(crate) ignored_files: IgnoredFiles,
    /// What no log may show.
    pub(crate) secrets: Arc<Secrets>,
    /// Whether to stop.
    pub(crate) stop: StopSignal,
}

/// What a step learned.
pub(crate) type Report = StepReport;

/// A step that follows the apply does not fail the run, so only this notice reports its failure.
fn failure_after_apply(step: &str, outcome: &str, error: &StepError) -> Option<Notice> {
    let is_due =
        [names::AFTER_APPLY, names::OUTPUT, names::HELM_STATUS].contains(&step) && error.kind().is_some();
    let summary = format!("The changes were applied, but the step {step} {outcome}: {error}");
    is_due.then(|| Notice::error(POST_APPLY_FAILED, summary))
}

/// A report with a status and nothing else.
pub(crate) fn report(status: StepStatus) -> Report {
    Report { status, summary: None, commit: None, commit_subject: None, tool: None, tool_version: None }
}

impl Session {
    /// The approved plan of an apply phase.
    pub(crate) fn plan(&self) -> Result<&PlanReference, StepError> {
        self.bundle.plan.as_ref().ok_or_else(|| StepError::Permanent("there is no plan to apply".into()))
    }

    /// What the commands in remedies refer to.
    pub(crate) fn subject(&self) -> Subject {
        let in_pull_request = self.bundle.merge.is_some().then_some(self.bundle.workspace_id);
        Subject::workspace(self.bundle.workspace_argument.clone()).in_run(self.bundle.run_id, in_pull_request)
    }

    /// Makes directories that no earlier call has seen.
    pub(crate) fn clean(&self) -> Result<Clean, StepError> {
        let beside = |path: &Path, prefix| {
            let made = tempfile::Builder::new().prefix(prefix).tempdir_in(path.parent().unwrap_or(path));
            made.and_then(|made| self.isolation.give(made.path()).map(|()| made))
                .map_err(StepError::machine("failed to create a temporary directory"))
        };
        Ok(Clean { home: beside(&self.layout.home, "home-")?, tmp: beside(&self.layout.tmp, "tmp-")? })
    }

    /// Runs one step: reports it, keeps its log, reports how it ended.
    pub(crate) async fn step<T>(
        &self,
        name: &str,
        work: impl AsyncFnOnce(&Log, &mut Report) -> Result<T, StepError>,
    ) -> Result<T, StepError> {
        let position = self.position(name)?;
        if let Err(stop) = self.stop.check() {
            if let Some(notice) = failure_after_apply(name, "did not run", &stop) {
                let notices = Notices::from_iter([notice]);
                self.send(BatchedReport::Notices(position, notices)).await?;
            }
            return Err(stop);
        }
        self.set_status(name, StepStatus::Running).await?;
        if [names::PLAN, names::HELM_DIFF].contains(&name) {
            // The run's status changes, and the server can store the earlier steps while the tool plans.
            self.callback.backlog.hurry();
        }
        let log = Log::begin(
            self.callback.backlog.clone(),
            position,
            &self.layout.ours,
            self.bundle.log_bytes_max,
            Arc::clone(&self.secrets),
        )?
        .about(self.subject());
        let mut done = report(StepStatus::Succeeded);
        let span = tracing::info_span!("step", otel.name = name);
        let result = work(&log, &mut done).instrument(span.clone()).await;
        let directories = [self.layout.ours.as_path(), self.layout.repo.as_path(), self.layout.tmp.as_path()];
        let result = result.map_err(|error| crate::disk::explain_step(error, &log, &directories));
        if let Err(error) = &result {
            log.line(&format!("plumbline: {error}"));
            if let Some(notice) = failure_after_apply(name, "failed", error) {
                log.notice(notice);
            }
            plumbline_telemetry::mark_failed(&span);
            done.status = StepStatus::Failed;
        }
        if matches!(result, Err(StepError::Fenced(_))) {
            return result;
        }
        let warnings = log.warnings();
        if !warnings.is_empty() {
            done.summary.get_or_insert_default()["warnings"] = warnings.into();
        }
        // The rejection would be reported in place of the failure.
        done.summary.take_if(|summary| result.is_err() && summary.to_string().len() > SUMMARY_BYTES_MAX);
        let notices = log.notices();
        log.close();
        if !notices.is_empty() {
            self.send(BatchedReport::Notices(position, notices)).await?;
        }
        self.send(BatchedReport::Step(StepChange { position, report: done, age_ms: 0 })).await?;
        result
    }

    /// Boxed, because every step's future contains it.
    fn send(&self, report: BatchedReport) -> BoxFuture<'_, Result<(), StepError>> {
        Box::pin(self.callback.backlog.report(report))
    }

    /// Reports a step that has nothing to do.
    pub(crate) async fn skip(&self, name: &str) -> Result<(), StepError> {
        self.set_status(name, StepStatus::Skipped).await
    }

    /// Reports the status of a step.
    pub(crate) async fn set_status(&self, name: &str, status: StepStatus) -> Result<(), StepError> {
        let position = self.position(name)?;
        self.send(BatchedReport::Step(StepChange { position, report: report(status), age_ms: 0 })).await
    }

    fn position(&self, name: &str) -> Result<i16, StepError> {
        let spec = self.bundle.steps.iter().find(|step| step.name == name);
        spec.map(|step| step.position)
            .ok_or_else(|| StepError::Permanent(format!("the control plane has no step named {name:?}")))
    }

    /// Where the child finds its CLI configuration.
    pub(crate) fn cli_config(&self) -> PathBuf {
        self.layout.given.join("cli.tfrc")
    }

    /// The environment that every program of the child gets, and nothing of ours.
    pub(crate) fn plain_environment(&self) -> Vec<(OsString, OsString)> {
        let mut environment: Vec<(OsString, OsString)> = [
            ("HOME", self.layout.home.clone().into_os_string()),
            ("TMPDIR", self.layout.tmp.clone().into_os_string()),
            ("TF_IN_AUTOMATION", "1".into()),
            ("TF_INPUT", "0".into()),
            ("CHECKPOINT_DISABLE", "1".into()),
        ]
        .into_iter()
        .map(|(name, value)| (name.into(), value))
        .collect();
        environment.extend(passed_on().into_iter().filter(|(name, _)| name != "PATH"));
        environment.push(("PATH".into(), self.path()));
        environment.push(("TF_CLI_CONFIG_FILE".into(), self.cli_config().into()));
        environment
    }

    /// Names a program that the output of a failed command reports as missing.
    pub(crate) fn explain_missing_program(&self, log: &Log, output: &str) {
        if let Some(notice) = programs::explain_missing(output, &self.bundle.programs) {
            log.notice(notice);
        }
    }

    /// The child's PATH.
    pub(crate) fn path(&self) -> OsString {
        let mut path = self.layout.bin.clone().into_os_string();
        path.push(":");
        path.push(std::env::var_os("PATH").unwrap_or_else(|| "/usr/local/bin:/usr/bin:/bin".into()));
        path
    }

    /// The run's credentials: for plan and apply only.
    pub(crate) fn credentials(&self) -> Vec<(OsString, OsString)> {
        self.bundle.environment.iter().map(|(name, value)| (name.into(), value.into())).collect()
    }
}

/// What programs need of our own environment: where programs are, how to get out.
pub(crate) fn passed_on() -> Vec<(OsString, OsString)> {
    const NAMES: [&str; 12] = [
        "PATH",
        "LANG",
        "HTTP_PROXY",
        "HTTPS_PROXY",
        "NO_PROXY",
        "http_proxy",
        "https_proxy",
        "no_proxy",
        "SSL_CERT_FILE",
        "SSL_CERT_DIR",
        "GOGC",
        "TZ",
    ];
    let inherited = NAMES.iter().filter_map(|name| Some((OsString::from(name), std::env::var_os(name)?)));
    inherited.chain(plumbline_http::git_authorities()).chain(plumbline_http::proxy_exceptions()).collect()
}

/// The start of the redaction set: the bundle's secrets, which include earlier values, and those obtained with them.
/// `redaction_set` adds those of Terraform states, and `helm::secrets` those of a release.
pub(crate) fn secrets_of(bundle: &Bundle, git_access: &GitAccess, cloud: &Cloud) -> Secrets {
    let variables = bundle.variables.iter().filter(|variable| variable.is_secret);
    // Terraform and charts show the parts of an expression one by one.
    let parts: Vec<String> =
        variables.clone().filter(|variable| variable.is_hcl).flat_map(helm::expression_parts).collect();
    let environment: &BTreeMap<String, String> = &bundle.environment;
    let credentials = environment
        .iter()
        .filter(|(name, _)| SECRET_WORDS.iter().any(|word| name.to_uppercase().contains(word)));
    let policies = bundle.gates.policies.repository.iter().flat_map(|policies| &policies.source.credentials);
    let of_clouds = cloud.secrets();
    let of_users = crate::environment::secrets(bundle);
    let of_proxies = plumbline_http::proxy_passwords();
    let values = variables
        .map(|variable| variable.value.as_str())
        .chain(parts.iter().map(String::as_str))
        .chain(credentials.map(|(_, value)| value.as_str()))
        .chain(bundle.source.credentials.iter().map(|credential| credential.secret.words()))
        .chain(git_access.secrets())
        .chain(policies.map(|credential| credential.secret.words()))
        .chain(bundle.gates.costs.infracost_key.as_deref())
        .chain(bundle.effect.iter().map(|effect| effect.key.as_str()))
        .chain(bundle.secrets.iter().map(String::as_str))
        .chain(of_clouds.iter().chain(&of_users).chain(&of_proxies).map(String::as_str))
        .chain(
            [bundle.token.as_str(), bundle.run_password.as_str()].into_iter().filter(|word| !word.is_empty()),
        );
    Secrets::new(values)
}
