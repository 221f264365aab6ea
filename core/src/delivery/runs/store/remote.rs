//! SQL of runs that clients of the HCP Terraform API create and follow.

use chrono::{DateTime, Utc};
use serde_json::json;

use super::{FIND_ALL, StoredRun, stored_run};
use crate::delivery::runs::remote::transcripts::StepLog;
use crate::delivery::runs::remote::{self, RemoteOptions, RemoteStatus};
use crate::delivery::runs::{EndReason, RunStatus, StepPhase};
use crate::formats::ids::{ApiKeyId, BusinessUnitId, RunId, SourceUploadId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, from_row, word};

// A regenerated key keeps its ID. The prefix identifies the token that created the run.
const SET_OPTIONS: &str = "
    UPDATE runs
    SET remote = $2 || jsonb_build_object(
        'token_prefix', (SELECT k.token_prefix FROM api_keys k WHERE k.id = runs.triggered_by_key))
    WHERE id = $1";

pub(crate) async fn set_options(
    query: &impl Query,
    id: RunId,
    options: RemoteOptions,
) -> Result<(), DbError> {
    query.execute(SET_OPTIONS, &[&id, &json!(options)]).await?;
    Ok(())
}

pub(super) fn options(row: &Row) -> Result<Option<RemoteOptions>, DbError> {
    let options = row.get::<_, Option<serde_json::Value>>("remote").map(serde_json::from_value).transpose();
    options.map_err(|_| DbError::Row("runs.remote has an invalid format".into()))
}

const KEY: &str = "
    SELECT triggered_by_key, remote ->> 'token_prefix' FROM runs
    WHERE id = $1 AND triggered_by_key IS NOT NULL AND remote ->> 'token_prefix' IS NOT NULL";

/// The API key that created the run, and the prefix of its token at that time.
pub(crate) async fn find_key(query: &impl Query, id: RunId) -> Result<Option<(ApiKeyId, String)>, DbError> {
    Ok(query.query_opt(KEY, &[&id]).await?.map(|row| (row.get(0), row.get(1))))
}

// Reads only indexes. Without `OFFSET 0`, Postgres would read each run's row to avoid the sort.
const STATUSES: &str = "
    SELECT r.*, r.id IN (SELECT id FROM runs WHERE workspace_id = $2 AND remote @> '{\"is_saved\": true}') AS is_saved
    FROM (SELECT id, status, status_reason FROM runs WHERE workspace_id = $2 AND trigger_source <> 'rehearsal' OFFSET 0) r
    WHERE EXISTS (SELECT FROM workspaces WHERE id = $2 AND ($1::uuid IS NULL OR business_unit_id = $1))
    ORDER BY r.id DESC LIMIT $3";

/// The workspace's newest runs with their reported statuses.
pub(crate) async fn statuses(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    workspace: WorkspaceId,
    limit: i64,
) -> Result<Vec<(RunId, RemoteStatus)>, DbError> {
    query.query(STATUSES, &[&unit, &workspace, &limit]).await?.iter().map(status).collect()
}

fn status(row: &Row) -> Result<(RunId, RemoteStatus), DbError> {
    let reason = row.get::<_, Option<&str>>("status_reason").and_then(EndReason::parse);
    let status = remote::status(word(row, "status", RunStatus::parse)?, reason, row.get("is_saved"));
    Ok((row.get("id"), status))
}

/// Those of the runs that exist, newest first.
pub(crate) async fn find_all(query: &impl Query, ids: Vec<RunId>) -> Result<Vec<StoredRun>, DbError> {
    let rows = query.query(FIND_ALL, &[&ids]).await?;
    let mut runs: Vec<StoredRun> = rows.iter().map(stored_run).collect::<Result<_, _>>()?;
    runs.sort_by_key(|stored| std::cmp::Reverse(stored.run.id.0));
    Ok(runs)
}

const STEP_LOGS: &str = "
    SELECT s.position, s.name, s.attempt, s.log_bytes, s.log_discarded_bytes, b.key,
        s.status IN ('succeeded', 'failed', 'skipped') AS has_ended
    FROM run_steps s LEFT JOIN blobs b ON b.id = s.log_blob_id
    WHERE s.run_id = $1 AND s.phase = $2 ORDER BY s.position";

pub(crate) async fn step_logs(
    query: &impl Query,
    id: RunId,
    phase: StepPhase,
) -> Result<Vec<StepLog>, DbError> {
    let bytes = |row: &Row, column: &str| usize::try_from(row.get::<_, i64>(column)).unwrap_or(0);
    let step = |row: &Row| {
        from_row!(StepLog {
            position,
            name,
            attempt,
            length: bytes(row, "log_bytes"),
            discarded: bytes(row, "log_discarded_bytes"),
            has_ended,
            key,
            ..row
        })
    };
    Ok(query.query(STEP_LOGS, &[&id, &phase.as_str()]).await?.iter().map(step).collect())
}

// Clients poll at least every two seconds. Not every request needs a write.
const AWAIT_LOG: &str = "
    UPDATE runs SET log_awaited_phase = $2, log_awaited_at = plumbline_now()
    WHERE id = $1 AND (log_awaited_phase = $2 AND log_awaited_at > plumbline_now() - interval '5 seconds') IS NOT TRUE";
const STOP_AWAITING_LOG: &str =
    "UPDATE runs SET log_awaited_phase = NULL WHERE id = $1 AND log_awaited_phase = $2";

pub(crate) async fn set_log_awaited(
    query: &impl Query,
    id: RunId,
    phase: StepPhase,
    is_awaited: bool,
) -> Result<(), DbError> {
    query.execute(if is_awaited { AWAIT_LOG } else { STOP_AWAITING_LOG }, &[&id, &phase.as_str()]).await?;
    Ok(())
}

const IS_LOG_AWAITED: &str = "
    SELECT FROM runs WHERE id = $1 AND log_awaited_phase = $2 AND log_awaited_at > plumbline_now() - interval '15 seconds'";

pub(crate) async fn is_log_awaited(query: &impl Query, id: RunId, phase: StepPhase) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_LOG_AWAITED, &[&id, &phase.as_str()]).await?.is_some())
}

const NOW: &str = "SELECT plumbline_now()";

pub(crate) async fn now(query: &impl Query) -> Result<DateTime<Utc>, DbError> {
    Ok(query.query_one(NOW, &[]).await?.get(0))
}

const OF_UPLOAD: &str = "SELECT id FROM runs WHERE workspace_id = $1 AND upload_id = $2 LIMIT 1";

pub(crate) async fn find_of_upload(
    query: &impl Query,
    workspace: WorkspaceId,
    upload: SourceUploadId,
) -> Result<Option<RunId>, DbError> {
    Ok(query.query_opt(OF_UPLOAD, &[&workspace, &upload]).await?.map(|row| row.get(0)))
}
