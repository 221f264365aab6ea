//! SQL of the pause and of freezes.

use chrono::{DateTime, Utc};

use super::holds::{InstallationPause, InstallationStatus};
use crate::formats::ids::BusinessUnitId;
use crate::platform::db::{DbError, Query};

const STATUS: &str = "
    SELECT paused_at, paused_by, pause_reason,
           running + (SELECT count(*) FROM tasks WHERE class = 'agent' AND status = 'running') AS running,
           (SELECT count(*) FROM tasks WHERE class <> 'short' AND status = 'queued') AS queued
    FROM launch_budget WHERE id = 1";

pub(super) async fn status(query: &impl Query) -> Result<InstallationStatus, DbError> {
    let row = query.query_one(STATUS, &[]).await?;
    let paused_at: Option<DateTime<Utc>> = row.get("paused_at");
    Ok(InstallationStatus {
        paused: paused_at.map(|at| InstallationPause {
            at,
            by: row.get("paused_by"),
            reason: row.get("pause_reason"),
        }),
        executors_running: row.get("running"),
        executors_queued: row.get("queued"),
    })
}

// Waits for a claim that holds the row, so `running` cannot rise after the commit.
const PAUSE: &str = "
    UPDATE launch_budget SET paused_at = coalesce(paused_at, plumbline_now()), paused_by = $1, pause_reason = $2
    WHERE id = 1";

pub(super) async fn pause(query: &impl Query, by: &str, reason: &str) -> Result<(), DbError> {
    query.execute(PAUSE, &[&by, &reason]).await?;
    Ok(())
}

const RESUME: &str = "
    UPDATE launch_budget SET paused_at = NULL, paused_by = NULL, pause_reason = NULL
    WHERE id = 1 AND paused_at IS NOT NULL";

/// Returns whether the installation was paused.
pub(super) async fn resume(query: &impl Query) -> Result<bool, DbError> {
    Ok(query.execute(RESUME, &[]).await? == 1)
}

// Both classes: the operations of a module's instance are short tasks. The trigger `queue_units_freeze_pools` copies
// the kinds to the class `agent`.
const SET_HELD_KINDS: &str = "
    INSERT INTO queue_units (business_unit_id, class, held_kinds) VALUES ($1, 'executor', $2), ($1, 'short', $2)
    ON CONFLICT (business_unit_id, class) DO UPDATE SET held_kinds = excluded.held_kinds";

pub(super) async fn set_held_kinds(
    query: &impl Query,
    unit: BusinessUnitId,
    kinds: &[&str],
) -> Result<(), DbError> {
    query.execute(SET_HELD_KINDS, &[&unit, &kinds]).await?;
    Ok(())
}
