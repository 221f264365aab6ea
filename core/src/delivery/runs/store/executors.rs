//! SQL of what the platform reported about a run's executors.

use crate::platform::db::{DbError, Query};
use crate::platform::tasks::Lease;

/// An executor that the platform started or tried to start.
pub(crate) struct Started {
    /// The platform's reason, once the executor has stopped.
    pub(crate) stop_reason: Option<String>,
    pub(crate) profile: Option<String>,
}

// Until an executor has stopped, its `stop_reason` is only Plumbline's own request.
const STARTED: &str = "
    SELECT CASE WHEN x.status = 'stopped' THEN x.stop_reason END, r.executor_profile
    FROM executors x JOIN runs r ON r.id = x.subject_id
    WHERE x.task_id = $1 AND x.lease_token = $2 AND r.completed_at IS NULL AND r.cancel_requested_at IS NULL
      AND (x.traded_at IS NOT NULL
           OR (x.handle IS NOT NULL AND (x.status = 'stopped' OR x.startup_reason IS NOT NULL)))";

/// The executor of an attempt. `None` also if its run has ended or is being cancelled.
pub(crate) async fn find_started(query: &impl Query, lease: Lease) -> Result<Option<Started>, DbError> {
    let row = query.query_opt(STARTED, &[&lease.task_id, &lease.token]).await?;
    Ok(row.map(|row| Started { stop_reason: row.get(0), profile: row.get(1) }))
}
