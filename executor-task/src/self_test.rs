//! An attempt of a self-test: checks what every run needs, and reports each result. A failed check does not stop the others.

use std::ffi::OsString;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use plumbline_formats::ids::RunId;
use plumbline_formats::protocol::self_tests::{
    OBJECT, OBJECT_REPEATS, Probe, SelfTestBundle, SelfTestReport,
};
use plumbline_formats::protocol::{Presigned, RunPhase};
use plumbline_formats::text::truncate;
use plumbline_policy::{Engine, Limits};
use plumbline_state_proxy::{check_lock, transfers};
use reqwest::Method;
use tracing::Instrument as _;

use crate::apply::Left;
use crate::callback::Callback;
use crate::child::{Output, Program};
use crate::error::StepError;
use crate::gates::find_program_for;
use crate::isolation::Isolation;
use crate::log_redaction::Secrets;
use crate::logs::Log;
use crate::session::{Layout, StopSignal, passed_on};
use crate::settings::Settings;
use crate::supervisor::{Outcome, beat, finish};
use crate::tools::{self, Checked};

/// The time limit of each check.
const CHECK_TIMEOUT: Duration = Duration::from_secs(50);
const DETAIL_CHARS_MAX: usize = 1000;
const LOG_BYTES_MAX: u64 = 64 << 10;

/// `$1` is a file name.
const WRITE_FILE: &str = r#"echo test >"$1" && read -r line <"$1" && rm "$1" && [ "$line" = test ]"#;
/// `$1` is a program. Checkov does not start without `HOME`, because a run's user has no entry in `/etc/passwd`.
const PRINT_VERSION: &str =
    r#"HOME=$PWD CKV_SKIP_PACKAGE_UPDATE_CHECK=true INFRACOST_SKIP_UPDATE_CHECK=true "$1" --version"#;
/// `$1` is the run's user ID, and `$2` the supervisor's directory.
const CHECK_USER: &str = r#"
[ "$(id -u)" = "$1" ] || { echo "programs run as user $(id -u), not $1"; exit 1; }
[ ! -r "$2" ] && [ ! -x "$2" ] || { echo "a run can read the supervisor's files"; exit 1; }"#;

/// Runs the attempt.
pub(crate) async fn run(settings: Settings, callback: Callback, bundle: SelfTestBundle) -> Outcome {
    tracing::info!("self-test started");
    // The routes of an inventory scan also renew and end a self-test's lease.
    let lease = callback.below("inventory");
    let (stop_sender, stop) = StopSignal::new(Duration::ZERO, RunPhase::Plan);
    let beating =
        tokio::spawn(beat(lease.clone(), bundle.lease, Duration::ZERO, stop_sender).in_current_span());
    let mut stopped = stop.clone();
    let report = tokio::select! {
        report = Box::pin(check_all(&settings, &callback, &bundle, &stop)) => report,
        reason = stopped.wanted() => Err(reason.into()),
    };
    let result = match report {
        Ok(report) => callback.tell(Method::POST, "self-test/report", &report).await,
        Err(fenced @ StepError::Fenced(_)) => Err(fenced),
        // The admin wants the first failure, not another attempt.
        Err(error) => Err(StepError::Permanent(error.to_string())),
    };
    let outcome = finish(&lease, result, Left::default()).await;
    beating.abort();
    outcome
}

async fn check_all(
    settings: &Settings,
    callback: &Callback,
    bundle: &SelfTestBundle,
    stop: &StopSignal,
) -> Result<SelfTestReport, StepError> {
    let chosen = Isolation::choose(RunId(settings.task_id.0), settings.isolate);
    let isolation = chosen.as_ref().map_or(Isolation::Off, |chosen| *chosen);
    let layout = Layout::make(settings.work_dir.as_deref(), isolation)
        .map_err(StepError::machine("failed to create the working directory"))?;
    let log = Log::kept(&layout.ours.join("log"), LOG_BYTES_MAX, Arc::new(Secrets::new([])))?;
    let user = RunUser { isolation, layout: &layout, log: &log, stop };
    let file = format!("/tmp/plumbline-self-test-{}", settings.task_id);
    let lock = async {
        check_lock(callback).await?;
        Ok(Probe::Passed("an executor can lock and unlock a state, and a second lock is refused".into()))
    };
    let (tmp, isolation) = match chosen {
        Ok(_) => (probe(user.write(&file)).await, probe(user.check_isolation(settings.isolate)).await),
        // No run would start, so there is no user whose access to /tmp could be checked.
        Err(error) => (None, Some(Probe::Failed(error.to_string()))),
    };
    let object = OBJECT.repeat(OBJECT_REPEATS);
    Ok(SelfTestReport {
        tmp,
        isolation,
        state_lock: probe(lock).await,
        object_store: probe(round_trip(callback.http(), &bundle.object, &object, &layout.ours)).await,
        gates: probe(user.start_gates(settings, &bundle.gate_programs)).await,
        downloads: probe(async { summarize(tools::check_downloads(settings).await) }).await,
    })
}

async fn probe(check: impl Future<Output = Result<Probe, String>>) -> Option<Probe> {
    let result = tokio::time::timeout(CHECK_TIMEOUT, check).await;
    let result =
        result.unwrap_or_else(|_| Err(format!("no result within {} seconds", CHECK_TIMEOUT.as_secs())));
    Some(result.unwrap_or_else(|error| Probe::Failed(truncate(&error.replace('\0', ""), DETAIL_CHARS_MAX))))
}

/// Starts programs the way a run's are started.
struct RunUser<'a> {
    isolation: Isolation,
    layout: &'a Layout,
    log: &'a Log,
    stop: &'a StopSignal,
}

impl RunUser<'_> {
    async fn write(&self, file: &str) -> Result<Probe, String> {
        let written = self.shell(WRITE_FILE, &[file.into()]).await;
        written.map_err(|error| format!("a run cannot write to /tmp: {error}"))?;
        Ok(Probe::Passed("a run can write to /tmp".into()))
    }

    async fn check_isolation(&self, is_wanted: bool) -> Result<Probe, String> {
        if !is_wanted {
            return Ok(Probe::Off("turned off by PLUMBLINE_ISOLATION=off".into()));
        }
        let Some(uid) = self.isolation.uid() else {
            return Ok(Probe::Off("off: the executor is not root, so runs share its user".into()));
        };
        self.shell(CHECK_USER, &[uid.to_string().into(), self.layout.ours.clone().into()]).await?;
        Ok(Probe::Passed("a run has its own user, who cannot read the supervisor's files".into()))
    }

    async fn start_gates(&self, settings: &Settings, programs: &[String]) -> Result<Probe, String> {
        for name in programs {
            if name == "conftest" {
                Engine::find(Limits::default()).map_err(|error| error.to_string())?;
                continue;
            }
            let path = find_program_for(settings, self.isolation, name).map_err(|error| error.to_string())?;
            let started = self.shell(PRINT_VERSION, &[path.into()]).await;
            started.map_err(|error| format!("{name} does not start: {error}"))?;
        }
        Ok(Probe::Passed(match programs {
            [] => "no enabled gate needs a program".into(),
            _ => format!("an executor has {}", programs.join(", ")),
        }))
    }

    /// Fails with the script's output.
    async fn shell(&self, script: &str, arguments: &[OsString]) -> Result<(), String> {
        let program = Program {
            path: "/bin/sh".into(),
            args: [&["-c".into(), script.into(), "sh".into()][..], arguments].concat(),
            directory: self.layout.home.clone(),
            environment: passed_on(),
            isolation: self.isolation,
            has_network: true,
        };
        let ended = program.run(self.log, Output::Log, self.stop).await.map_err(|error| error.to_string())?;
        match (ended.code, ended.last_lines().trim()) {
            (Some(0), _) => Ok(()),
            (_, "") => Err(format!("sh {}", ended.describe())),
            (_, output) => Err(output.to_owned()),
        }
    }
}

async fn round_trip(
    http: &reqwest::Client,
    requests: &Result<(Presigned, Presigned), String>,
    object: &[u8],
    directory: &Path,
) -> Result<Probe, String> {
    let (put, get) = requests.as_ref().map_err(|error| format!("the server cannot sign a URL: {error}"))?;
    let (sent, received) = (directory.join("sent"), directory.join("received"));
    std::fs::write(&sent, object).map_err(|error| format!("failed to create a file: {error}"))?;
    let uploaded = transfers::put(http, put, &sent, object.len() as u64).await;
    uploaded.map_err(|error| format!("the upload failed: {error}"))?;
    transfers::get(http, get, &received).await.map_err(|error| format!("the download failed: {error}"))?;
    if std::fs::read(&received).map_err(|error| format!("failed to read a file: {error}"))? != object {
        return Err("the downloaded object differs from the uploaded one".into());
    }
    Ok(Probe::Passed("an executor can write an object and read it back through presigned URLs".into()))
}

/// Passes only if the source of every tool was checked.
fn summarize(results: Vec<(&str, Option<Result<Checked, StepError>>)>) -> Result<Probe, String> {
    let (mut passed, mut warnings, mut off, mut failed) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for (tool, result) in results {
        match result {
            Some(Ok(Checked::Confirmed(detail))) => passed.push(format!("{tool}: {detail}")),
            Some(Ok(Checked::Unverified(detail))) => warnings.push(format!("{tool}: {detail}")),
            Some(Err(error)) => failed.push(error.to_string()),
            None => off.push(tool),
        }
    }
    if !failed.is_empty() {
        return Err(failed.join("; "));
    }
    if !off.is_empty() {
        warnings.insert(0, format!("turned off by PLUMBLINE_TOOL_DOWNLOADS=off for {}", off.join(", ")));
    }
    if warnings.is_empty() {
        return Ok(Probe::Passed(passed.join("; ")));
    }
    Ok(Probe::Off([warnings, passed].concat().join("; ")))
}

#[cfg(test)]
mod tests {
    use axum::http::StatusCode;
    use axum::routing::{get, put};

    use super::*;

    #[test]
    fn downloads_that_are_off_unverified_or_fail_do_not_pass() {
        let found = || Some(Ok(Checked::Confirmed("found".into())));
        let with_helm = |helm| summarize(vec![("tofu", found()), ("helm", helm)]);
        assert_eq!(with_helm(found()), Ok(Probe::Passed("tofu: found; helm: found".into())));
        let unverified = with_helm(Some(Ok(Checked::Unverified("empty".into()))));
        assert_eq!(unverified, Ok(Probe::Off("helm: empty; tofu: found".into())));
        assert!(matches!(with_helm(None), Ok(Probe::Off(detail)) if detail.contains("off for helm")));
        assert_eq!(with_helm(Some(Err(StepError::Transient("refused".into())))), Err("refused".into()));
    }

    #[tokio::test]
    async fn the_object_must_be_accepted_and_come_back_unchanged() {
        let store = axum::Router::new()
            .route("/same", put(async |_: bytes::Bytes| ()).get(async || OBJECT))
            .route("/other", get(async || "other"))
            .fallback(async |_: bytes::Bytes| StatusCode::FORBIDDEN);
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let server = tokio::spawn(async { axum::serve(listener, store).await });
        let (http, directory) = (crate::callback::client(&url).unwrap(), tempfile::tempdir().unwrap());
        let signed = |method: &str, path: &str| Presigned {
            method: method.into(),
            url: format!("{url}/{path}"),
            headers: std::collections::BTreeMap::new(),
        };
        let both = |put, get| Ok((signed("PUT", put), signed("GET", get)));

        assert!(matches!(
            round_trip(&http, &both("same", "same"), OBJECT, directory.path()).await,
            Ok(Probe::Passed(_))
        ));
        for (requests, expected) in [
            (Err("no credentials".to_owned()), "cannot sign a URL: no credentials"),
            (both("denied", "same"), "the upload failed: 127.0.0.1 returned 403"),
            (both("same", "denied"), "the download failed: 127.0.0.1 returned 403"),
            (both("same", "other"), "differs"),
        ] {
            let error = round_trip(&http, &requests, OBJECT, directory.path()).await.unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
        server.abort();
    }

    #[test]
    fn the_scripts_fail_on_an_unwritable_file_a_wrong_user_and_a_readable_directory() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name).display().to_string();
        let passes = |script: &str, arguments: &[&str]| {
            let mut shell = std::process::Command::new("/bin/sh");
            shell.args(["-c", script, "sh"]).args(arguments).output().unwrap().status.success()
        };
        assert!(passes(WRITE_FILE, &[&path("file")]) && !directory.path().join("file").exists());
        assert!(!passes(WRITE_FILE, &[&path("missing/file")]));
        let uid = nix::unistd::geteuid().to_string();
        assert!(passes(CHECK_USER, &[&uid, &path("missing")]));
        assert!(!passes(CHECK_USER, &[&format!("{uid}1"), &path("missing")]));
        assert!(!passes(CHECK_USER, &[&uid, &path(".")]));
    }
}
