//! The verdicts of a self-test, derived from its task, its executors and the executor's report.

use std::time::Duration;

use super::remedies::{self, Remedies};
use super::{CheckStatus, SelfTest, SelfTestCheck};
use crate::formats::ids::WorkspaceId;
use crate::formats::protocol::self_tests::{Probe, SelfTestReport};
use crate::platform::ports::LaunchError;

/// Longer than an executor tries to reach the server, so that its exit is the reported reason.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(600);
/// Longer than the interval of the reconciler, which makes up for a lost wake-up of the worker.
pub(super) const CLAIM_WITHIN: Duration = Duration::from_secs(90);

/// What the database knows about a self-test.
#[derive(Clone, Debug, Default)]
pub(super) struct Facts {
    pub(super) age: Duration,
    pub(super) is_claimed: bool,
    pub(super) has_ended: bool,
    /// Set if a pause holds the task.
    pub(super) pause_reason: Option<String>,
    pub(super) executors_running: i64,
    pub(super) launcher: Option<String>,
    /// The last attempt's error, or else why the executor is still on its way.
    pub(super) task_error: Option<String>,
    /// The platform's reason for the latest executor that stopped.
    pub(super) stop_reason: Option<String>,
    pub(super) report: Option<SelfTestReport>,
}

pub(super) fn evaluate(workspace_id: WorkspaceId, facts: &Facts) -> SelfTest {
    let remedies = Remedies::of(facts.launcher.as_deref());
    let (status, detail, remedy) = match (&facts.report, failure(facts, &remedies)) {
        (Some(_), _) => (CheckStatus::Ok, "started and reported to the server".into(), None),
        (None, Some((detail, remedy))) => (CheckStatus::Failed, detail, Some(remedy)),
        (None, None) if facts.is_claimed => {
            (CheckStatus::NotChecked, with_reasons("waiting for the executor", facts), None)
        }
        (None, None) => (CheckStatus::NotChecked, "waiting for a worker".into(), None),
    };
    let report = facts.report.clone().unwrap_or_default();
    let checks = vec![
        SelfTestCheck { name: "executor", status, detail, remedy },
        check("tmp", report.tmp, remedies.tmp),
        check("isolation", report.isolation, remedies.isolation),
        check("downloads", report.downloads, remedies.downloads),
        check("state-lock", report.state_lock, remedies.state_lock),
        check("objects", report.object_store, remedies.objects),
        check("gates", report.gates, remedies::GATES),
    ];
    SelfTest { workspace_id, is_finished: status != CheckStatus::NotChecked, checks }
}

/// Why no report will arrive, and the remedy. `None` while one still can.
fn failure(facts: &Facts, remedies: &Remedies) -> Option<(String, &'static str)> {
    let has_stopped = facts.stop_reason.as_deref().is_some_and(|reason| !is_postponement(reason));
    if facts.has_ended || has_stopped {
        return Some((with_reasons("the executor did not complete the test", facts), remedies.executor));
    }
    if let Some(reason) = &facts.pause_reason {
        return Some((format!("the installation is paused: {reason}"), remedies::PAUSED));
    }
    if !facts.is_claimed && facts.executors_running == 0 && facts.age >= CLAIM_WITHIN {
        let detail = format!("no worker claimed the task within {} seconds", CLAIM_WITHIN.as_secs());
        return Some((detail, remedies::NO_WORKER));
    }
    let minutes = TIME_LIMIT.as_secs() / 60;
    (facts.age >= TIME_LIMIT).then(|| {
        if facts.is_claimed {
            let summary = format!("the executor did not report within {minutes} minutes");
            (with_reasons(&summary, facts), remedies.executor)
        } else {
            let running = facts.executors_running;
            (
                format!("the task was queued for {minutes} minutes; executors running: {running}"),
                remedies::BUSY,
            )
        }
    })
}

/// Whether a stop reason is a launch that the queue repeats without counting an attempt.
fn is_postponement(reason: &str) -> bool {
    let errors = [LaunchError::Throttled(String::new()), LaunchError::NoCapacity(String::new())];
    errors.iter().any(|error| reason.starts_with(&error.to_string()))
}

/// Appends the task's error and the platform's reason, of which one often quotes the other.
fn with_reasons(summary: &str, facts: &Facts) -> String {
    match (&facts.task_error, &facts.stop_reason) {
        (Some(error), Some(reason)) if reason.contains(error) => format!("{summary}: {reason}"),
        (Some(error), Some(reason)) if !error.contains(reason) => format!("{summary}: {error} ({reason})"),
        (Some(reason), _) | (None, Some(reason)) => format!("{summary}: {reason}"),
        (None, None) => summary.to_owned(),
    }
}

fn check(name: &'static str, probe: Option<Probe>, remedy: &'static str) -> SelfTestCheck {
    let (status, detail, remedy) = match probe {
        Some(Probe::Passed(detail)) => (CheckStatus::Ok, detail, None),
        Some(Probe::Off(detail)) => (CheckStatus::Warning, detail, None),
        Some(Probe::Failed(detail)) => (CheckStatus::Failed, detail, Some(remedy)),
        None => (CheckStatus::NotChecked, "no executor reported a result".into(), None),
    };
    SelfTestCheck { name, status, detail, remedy }
}
