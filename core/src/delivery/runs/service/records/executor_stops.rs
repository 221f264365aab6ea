//! Notices about executors that the platform stopped, lost or could not start.

use super::notices;
use crate::delivery::runs::{Run, store};
use crate::formats::actions::Action;
use crate::formats::ids::RunId;
use crate::formats::notices::{EXECUTOR_STOPPED, Notice};
use crate::formats::protocol::FailureKind;
use crate::platform::db::{DbError, Query};
use crate::platform::profiles;
use crate::platform::tasks::ClaimedTask;

/// Records that the executor of a run's last attempt ended without a report. Returns the run's error, with the
/// platform's reason if there is one. The caller has locked the workspace and the run.
pub(crate) async fn unreported(
    query: &impl Query,
    task: &ClaimedTask,
    error: &str,
) -> Result<String, DbError> {
    let Some(executor) = store::executors::find_started(query, task.lease).await? else {
        return Ok(error.to_owned());
    };
    let error = match executor.stop_reason.as_deref().filter(|reason| !error.contains(reason)) {
        Some(reason) => format!("{error}; the executor stopped: {reason}"),
        None => error.to_owned(),
    };
    let mut notice = Notice::error(EXECUTOR_STOPPED, &error);
    if ["out of memory", "OOMKilled", "OutOfMemory"].iter().any(|words| error.contains(words)) {
        let profile = executor.profile.as_deref().unwrap_or(profiles::DEFAULT);
        let advice = format!(
            "Lower the run's parallelism, or give it more memory. The run used the executor profile `{profile}`; select a \
             larger one."
        );
        notice = notice.resolved_by(advice, Action::setting("profile", "NAME"));
    }
    notices::add(query, RunId(task.subject_id), &[notice]).await?;
    Ok(error)
}

/// Records a stop that the executor reported, unless a user asked for it.
pub(crate) async fn reported(
    query: &impl Query,
    run: &Run,
    kind: FailureKind,
    error: &str,
) -> Result<(), DbError> {
    let summary = match kind {
        FailureKind::TimedOut => error,
        FailureKind::Cancelled if !run.cancel_requested => {
            "the platform stopped the executor; no user cancelled the run"
        }
        FailureKind::Cancelled | FailureKind::Permanent | FailureKind::Transient => return Ok(()),
    };
    notices::add(query, run.id, &[Notice::error(EXECUTOR_STOPPED, summary)]).await
}
