//! SQL of the expired logs and artifacts of runs.

use std::time::Duration;

use uuid::Uuid;

use crate::platform::db::{DbError, Query, Row};

/// An object that is due for deletion.
pub(crate) struct Expired {
    pub(crate) key: String,
    blob: Uuid,
    /// `None` if the run has been deleted.
    run: Option<Uuid>,
}

const EXPIRED: &str = include_str!("../sql/expired_objects.sql");

/// The objects of runs that ended at least `age` ago. `kinds` lists artifact kinds, and `log` for logs.
pub(crate) async fn expired(
    query: &impl Query,
    kinds: &[&str],
    age: Duration,
    limit: i64,
) -> Result<Vec<Expired>, DbError> {
    let object = |row: &Row| Expired { key: row.get("key"), blob: row.get("id"), run: row.get("run_id") };
    Ok(query.query(EXPIRED, &[&kinds, &age.as_secs_f64(), &limit]).await?.iter().map(object).collect())
}

const DELETE_ROWS: &str = "
    WITH artifact AS (DELETE FROM artifacts WHERE blob_id = ANY ($1)),
    step AS (
        UPDATE run_steps
        SET log_blob_id = NULL, log_bytes = 0, log_truncated = true,
            -- The details of notices quote the log.
            notices = jsonb_set(notices, '{notices}', (
                SELECT coalesce(jsonb_agg(notice - 'detail' ORDER BY number), '[]')
                FROM jsonb_array_elements(notices -> 'notices') WITH ORDINALITY AS listed (notice, number)))
        WHERE run_id = ANY ($2) AND log_blob_id = ANY ($1)
    )
    DELETE FROM blobs WHERE id = ANY ($1)";

/// Removes every reference to objects that have been deleted.
pub(crate) async fn delete(query: &impl Query, objects: &[Expired]) -> Result<(), DbError> {
    let blobs: Vec<Uuid> = objects.iter().map(|object| object.blob).collect();
    let runs: Vec<Uuid> = objects.iter().filter_map(|object| object.run).collect();
    query.execute(DELETE_ROWS, &[&blobs, &runs]).await.map(drop)
}
