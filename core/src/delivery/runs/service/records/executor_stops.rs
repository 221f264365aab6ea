//! Notices about executors that the platform stopped, lost or could not start.

use super::notices;
use crate::delivery::runs::Run;
use crate::formats::ids::RunId;
use crate::formats::notices::Notice;
use crate::formats::protocol::FailureKind;
use crate::platform::db::{DbError, Query};
use crate::platform::profiles::memory_remedy;
use crate::platform::tasks::ClaimedTask;

const CODE: &str = "executor_stopped";

// Until an executor has stopped, its `stop_reason` is only Plumbline's own request.
const STARTED: &str = "
    SELECT CASE WHEN x.status = 'stopped' THEN x.stop_reason END, r.executor_profile, w.name
    FROM executors x JOIN runs r ON r.id = x.subject_id JOIN workspaces w ON w.id = r.workspace_id
    WHERE x.task_id = $1 AND x.lease_token = $2 AND r.completed_at IS NULL AND r.cancel_requested_at IS NULL
      AND (x.traded_at IS NOT NULL
           OR (x.handle IS NOT NULL AND (x.status = 'stopped' OR x.startup_reason IS NOT NULL)))";

// The previous launch's reason stays visible until the next launch has one of its own, or connects.
const STARTUP_REASON: &str = "
    SELECT CASE WHEN traded_at IS NULL THEN startup_reason END FROM executors
    WHERE subject_id = $1 AND (traded_at IS NOT NULL OR startup_reason IS NOT NULL)
    ORDER BY id DESC LIMIT 1";

/// Why a run that has not ended is waiting for its executor, if the platform gave a reason.
pub(super) async fn find_delay(query: &impl Query, run: RunId) -> Result<Option<String>, DbError> {
    let row = query.query_opt(STARTUP_REASON, &[&run]).await?;
    let reason = row.and_then(|row| row.get::<_, Option<String>>(0));
    Ok(reason.map(|reason| format!("the executor has not started: {reason}")))
}

/// Records that the executor of a run's last attempt ended without a report. Returns the run's error, with the
/// platform's reason if there is one. The caller has locked the workspace and the run.
pub(crate) async fn unreported(
    query: &impl Query,
    task: &ClaimedTask,
    error: &str,
) -> Result<String, DbError> {
    let Some(row) = query.query_opt(STARTED, &[&task.lease.task_id, &task.lease.token]).await? else {
        return Ok(error.to_owned());
    };
    let error = match row.get::<_, Option<&str>>(0).filter(|reason| !error.contains(reason)) {
        Some(reason) => format!("{error}; the executor stopped: {reason}"),
        None => error.to_owned(),
    };
    let mut notice = Notice::error(CODE, &error);
    if ["out of memory", "OOMKilled", "OutOfMemory"].iter().any(|words| error.contains(words)) {
        notice = notice.remedy(format!(
            "Lower the run's parallelism, or give it more memory: {}",
            memory_remedy(row.get(1), row.get(2))
        ));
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
    notices::add(query, run.id, &[Notice::error(CODE, summary)]).await
}
