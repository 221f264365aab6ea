//! SQL of retention. Deleting a row of `blobs` queues the removal of its object.

use std::time::Duration;

use crate::delivery::runs::pipeline::names;
use crate::formats::ids::RunId;
use crate::platform::db::{DbError, Query};

const DELETE_OBJECTS: &str = concat!(
    "WITH ",
    include_str!("../sql/expired_objects.sql"),
    ", artifact AS (DELETE FROM artifacts WHERE blob_id = ANY (ARRAY(SELECT id FROM expired))),
    step AS (
        UPDATE run_steps SET log_blob_id = NULL, log_bytes = 0, log_truncated = true, notices = without_details(notices)
        WHERE run_id = ANY (ARRAY(SELECT split_part(key, '/', 3)::uuid FROM expired))
          AND log_blob_id = ANY (ARRAY(SELECT id FROM expired)))
    DELETE FROM blobs WHERE id = ANY (ARRAY(SELECT id FROM expired))"
);

/// Deletes objects of runs that ended at least `days` ago. `kinds` lists artifact kinds, and `log` for logs.
pub(crate) async fn delete_objects(
    query: &impl Query,
    kinds: &[&str],
    days: i32,
    limit: i64,
) -> Result<u64, DbError> {
    query.execute(DELETE_OBJECTS, &[&kinds, &days, &limit]).await
}

const COUNT_OBJECTS: &str = concat!(
    "WITH ",
    include_str!("../sql/expired_objects.sql"),
    "SELECT count(*), coalesce(sum(size_bytes), 0)::bigint FROM (SELECT * FROM expired LIMIT $3) counted"
);

/// The number and the bytes of at most `limit` objects that [`delete_objects`] would delete.
pub(crate) async fn count_objects(
    query: &impl Query,
    kinds: &[&str],
    days: i32,
    limit: i64,
) -> Result<(i64, i64), DbError> {
    let row = query.query_one(COUNT_OBJECTS, &[&kinds, &days, &limit]).await?;
    Ok((row.get(0), row.get(1)))
}

// A plan that can still be applied, such as a saved plan, has no `completed_at`.
macro_rules! due {
    () => {
        "SELECT id FROM runs
         WHERE completed_at IS NOT NULL AND details_expired_at IS NULL
           AND retention_kind(command, status, has_changes, apply_begun_at) = $1
           AND coalesce(retained_since, completed_at) <= (SELECT plumbline_now() - make_interval(days => $2))
         ORDER BY coalesce(retained_since, completed_at)"
    };
}

// Passes over the runs that another sweep is expiring.
const LIST_DUE: &str = concat!(due!(), " LIMIT $3 FOR NO KEY UPDATE SKIP LOCKED");

/// The oldest runs of a kind whose retention period has ended.
pub(crate) async fn list_due(
    query: &impl Query,
    kind: &str,
    days: i32,
    limit: i64,
) -> Result<Vec<RunId>, DbError> {
    Ok(query.query(LIST_DUE, &[&kind, &days, &limit]).await?.iter().map(|row| row.get(0)).collect())
}

const LOCK: &str =
    "SELECT id FROM runs WHERE id = ANY ($1) AND details_expired_at IS NULL FOR NO KEY UPDATE SKIP LOCKED";

/// Locks those of the runs that have not expired and that no other transaction holds.
pub(crate) async fn lock(query: &impl Query, runs: Vec<RunId>) -> Result<Vec<RunId>, DbError> {
    Ok(query.query(LOCK, &[&runs]).await?.iter().map(|row| row.get(0)).collect())
}

const SAMPLE_DUE: &str = concat!(
    "WITH due AS (",
    due!(),
    ") SELECT (SELECT count(*) FROM due), ARRAY(SELECT id FROM due ORDER BY uuid_hash(id) LIMIT $3)"
);

/// The number of due runs, and an evenly spread sample of them.
pub(crate) async fn sample_due(
    query: &impl Query,
    kind: &str,
    days: i32,
    limit: i64,
) -> Result<(i64, Vec<RunId>), DbError> {
    let row = query.query_one(SAMPLE_DUE, &[&kind, &days, &limit]).await?;
    Ok((row.get(0), row.get(1)))
}

const NEEDED: &str = concat!(
    "WITH ",
    include_str!("../sql/outdated_reads.sql"),
    // The runs that health refers to do not depend on the settings.
    ", settings AS (SELECT NULL::uuid AS id, NULL::text AS md5),",
    include_str!("../../evidence/sql/run_inputs.sql"),
    ",",
    include_str!("../../evidence/sql/health.sql"),
    include_str!("../sql/needed_runs.sql")
);

/// Splits due runs into those that are still needed and those that can expire.
pub(crate) async fn split_needed(
    query: &impl Query,
    due: Vec<RunId>,
) -> Result<(Vec<RunId>, Vec<RunId>), DbError> {
    let rows = query.query(NEEDED, &[&due, &super::gates::COMPLETED_SCAN]).await?;
    let needed: Vec<RunId> = rows.iter().map(|row| row.get(0)).collect();
    Ok(due.into_iter().partition(|id| needed.contains(id)))
}

const POSTPONE: &str =
    "UPDATE runs SET retained_since = plumbline_now() - make_interval(days => $2 - 1) WHERE id = ANY ($1)";

/// Makes runs with a retention period of `days` due again tomorrow.
pub(crate) async fn postpone(query: &impl Query, runs: Vec<RunId>, days: i32) -> Result<(), DbError> {
    query.execute(POSTPONE, &[&runs, &days]).await.map(drop)
}

// An errored state may be the only record of what an apply created.
macro_rules! run_objects {
    () => {
        "WITH run_objects (id) AS (
            SELECT blob_id FROM artifacts WHERE run_id = ANY ($1) AND kind <> 'errored_state'
            UNION ALL
            SELECT log_blob_id FROM run_steps WHERE run_id = ANY ($1) AND log_blob_id IS NOT NULL)"
    };
}

const EXPIRE: &str = concat!(run_objects!(), ", ", include_str!("../sql/expire_runs.sql"));

/// Removes the details of runs, and returns the number of their objects.
pub(crate) async fn expire(query: &impl Query, runs: Vec<RunId>) -> Result<u64, DbError> {
    let summaries: &[&str] = &[names::COST, names::HELM_DIFF];
    query.execute(EXPIRE, &[&runs, &summaries]).await
}

const MEASURE: &str = concat!(
    run_objects!(),
    " SELECT count(*), coalesce(sum(coalesce(stored_bytes, size_bytes)), 0)::bigint
      FROM blobs WHERE id = ANY (ARRAY(SELECT id FROM run_objects))"
);

/// The number and the bytes of the objects that [`expire`] would delete.
pub(crate) async fn measure(query: &impl Query, runs: Vec<RunId>) -> Result<(i64, i64), DbError> {
    let row = query.query_one(MEASURE, &[&runs]).await?;
    Ok((row.get(0), row.get(1)))
}

// A task that is still queued counts its earlier executors.
const DELETE_EXECUTORS: &str = "
    DELETE FROM executors WHERE id = ANY (ARRAY(
        SELECT x.id FROM executors x
        WHERE x.status = 'stopped' AND coalesce(x.stopped_at, x.launched_at) <= (SELECT plumbline_now() - make_interval(secs => $1))
          AND (SELECT true FROM tasks t WHERE t.id = x.task_id) IS NOT TRUE
        ORDER BY coalesce(x.stopped_at, x.launched_at) LIMIT $2 FOR UPDATE SKIP LOCKED))";

/// Deletes executors that stopped at least `age` ago, with their tickets, whether or not they belong to a run.
pub(crate) async fn delete_executors(query: &impl Query, age: Duration, limit: i64) -> Result<(), DbError> {
    query.execute(DELETE_EXECUTORS, &[&age.as_secs_f64(), &limit]).await.map(drop)
}

/// What retention has removed of a run.
#[derive(Default)]
pub(crate) struct Removed {
    pub(crate) steps: bool,
    pub(crate) logs: bool,
    pub(crate) artifacts: bool,
    /// The unredacted plan, which is purged with the run's other secrets.
    pub(crate) plan_json: bool,
}

// The settings for logs and for artifacts leave no mark on the run, in any release. Only they empty a truncated log, or remove
// artifacts whose digest the run has recorded.
const REMOVED: &str = "
    SELECT r.details_expired_at IS NOT NULL,
        EXISTS (SELECT FROM run_steps s WHERE s.run_id = $1 AND s.log_truncated AND s.log_bytes = 0),
        r.plan_sha256 IS NOT NULL AND r.completed_at <= plumbline_now() - interval '1 day'
            AND NOT EXISTS (SELECT FROM artifacts a WHERE a.run_id = $1 AND a.kind <> 'errored_state')
        OR r.gates_sha256 IS NOT NULL AND NOT EXISTS (SELECT FROM artifacts a WHERE a.run_id = $1 AND a.kind = 'gate_results'),
        r.plan_json_sha256 IS NOT NULL AND NOT EXISTS (SELECT FROM artifacts a WHERE a.run_id = $1 AND a.kind = 'plan_json')
    FROM runs r WHERE r.id = $1 AND r.completed_at IS NOT NULL";

pub(crate) async fn removed(query: &impl Query, run: RunId) -> Result<Removed, DbError> {
    let Some(row) = query.query_opt(REMOVED, &[&run]).await? else { return Ok(Removed::default()) };
    let (steps, logs, artifacts): (bool, bool, bool) = (row.get(0), row.get(1), row.get(2));
    Ok(Removed { steps, logs: steps || logs, artifacts: steps || artifacts, plan_json: row.get(3) })
}
