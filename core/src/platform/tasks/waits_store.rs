//! SQL that reads what keeps tasks from getting an executor.

use uuid::Uuid;

use super::waits::{Facts, POSITION_MAX, PoolFacts};
use crate::formats::protocol::VERSION;
use crate::platform::db::{DbError, Param, Query, Row, from_row};
use crate::platform::limits::Limits;

/// The subjects that have a queued or launching executor task.
pub(super) async fn list(
    query: &impl Query,
    subjects: &[Uuid],
    limits: &Limits,
) -> Result<Vec<(Uuid, Facts)>, DbError> {
    let params: [&dyn Param; 6] = [
        &subjects,
        &limits.unit_executors_max,
        &limits.executors_max,
        &limits.launches_per_second,
        &POSITION_MAX,
        &i64::from(VERSION),
    ];
    let rows = query.query(include_str!("sql/waits.sql"), &params).await?;
    Ok(rows.iter().map(|row| (row.get("subject_id"), facts(row))).collect())
}

fn facts(row: &Row) -> Facts {
    from_row!(Facts {
        is_launching,
        due_seconds,
        freeze: row.get("frozen"),
        pause: row.get("paused"),
        startup_reason,
        last_error,
        ahead,
        unit_max,
        unit_room,
        installation_room,
        launch_room,
        pool: row.get::<_, Option<String>>("pool").map(|name| from_row!(PoolFacts {
            name: name,
            profile,
            is_online,
            last_seen_at,
            other_protocol,
            room: row.get("pool_room"),
            ..row
        })),
        ..row
    })
}
