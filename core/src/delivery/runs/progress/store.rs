//! SQL of the progress index.

use serde_json::json;

use super::{ChangeProgress, ChangeStatus, PlannedChange, ProgressCounts};
use crate::delivery::runs::store::progress::parse;
use crate::formats::ids::{BlobId, RunId};
use crate::formats::progress::ResourceReport;
use crate::platform::db::{DbError, Param, Query as _, Row, Tx};

/// The index of one plan.
pub(super) struct Index {
    pub(super) id: BlobId,
    pub(super) basis: String,
    pub(super) counts: ProgressCounts,
}

/// A planned change in the index.
pub(super) struct Entry {
    pub(super) position: i32,
    pub(super) planned: PlannedChange,
    /// `None` until it has been derived.
    pub(super) progress: Option<ChangeProgress>,
}

const CREATE: &str = "
    INSERT INTO progress_indexes (blob_id, business_unit_id, basis, counts)
    SELECT id, business_unit_id, '', $2 FROM blobs WHERE key = $1 ON CONFLICT DO NOTHING";

/// Creates an empty index for the plan views at `key`. `false` if it exists.
pub(super) async fn create(tx: &Tx<'_>, key: &str) -> Result<bool, DbError> {
    Ok(tx.execute(CREATE, &[&key, &json!(ProgressCounts::default()).to_string()]).await? > 0)
}

// The statistics never know a running apply, so the planner would expect few rows and read all of them. The settings
// end with the transaction.
const LOCK: &str = "
    SELECT blob_id, basis, counts, set_config('enable_seqscan', 'off', true),
           set_config('enable_bitmapscan', 'off', true), set_config('enable_sort', 'off', true)
    FROM progress_indexes WHERE blob_id = (SELECT id FROM blobs WHERE key = $1) FOR UPDATE";

pub(super) async fn lock(tx: &Tx<'_>, key: &str) -> Result<Option<Index>, DbError> {
    let Some(row) = tx.query_opt(LOCK, &[&key]).await? else { return Ok(None) };
    Ok(Some(Index { id: row.get("blob_id"), basis: row.get("basis"), counts: parse(row.get("counts"))? }))
}

// Waiting for a report that is being replaced could deadlock with its writer. It is returned, and stays unindexed.
const TAKE_REPORTS: &str = "
    WITH unindexed AS (
        SELECT ctid AS version, report FROM apply_progress
        WHERE run_id = $1 AND indexed_revision IS DISTINCT FROM revision ORDER BY revision
    ),
    marked AS (
        UPDATE apply_progress SET indexed_revision = revision
        WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM apply_progress WHERE ctid = ANY (ARRAY(SELECT version FROM unindexed))
            FOR NO KEY UPDATE SKIP LOCKED))
    )
    SELECT report FROM unindexed";

/// The reports that the index does not reflect. The caller must index them in this transaction.
pub(super) async fn take_reports(tx: &Tx<'_>, run: RunId) -> Result<Vec<ResourceReport>, DbError> {
    tx.query(TAKE_REPORTS, &[&run]).await?.iter().map(|row| parse(row.get("report"))).collect()
}

const ENTRIES: &str = "SELECT position, planned, progress FROM progress_entries WHERE blob_id = $1";

pub(super) async fn entries(tx: &Tx<'_>, index: BlobId) -> Result<Vec<Entry>, DbError> {
    tx.query(ENTRIES, &[&index]).await?.iter().map(entry).collect()
}

// Only the primary key has this order, which keeps the planner from filtering all entries of the plan.
const ENTRIES_AT: &str = "
    SELECT e.position, e.planned, e.progress FROM unnest($2::bytea[]) AS a (address), LATERAL (
        SELECT * FROM progress_entries WHERE blob_id = $1 AND address_sha256 = sha256(a.address) ORDER BY position) e";

/// All entries at the addresses of these reports.
pub(super) async fn entries_at(
    tx: &Tx<'_>,
    index: BlobId,
    reports: &[ResourceReport],
) -> Result<Vec<Entry>, DbError> {
    let addresses: Vec<&[u8]> = reports.iter().map(|report| report.address.as_bytes()).collect();
    tx.query(ENTRIES_AT, &[&index, &addresses]).await?.iter().map(entry).collect()
}

const SAVE: &str = "
    WITH head AS (UPDATE progress_indexes SET basis = $2, counts = $3 WHERE blob_id = $1)
    INSERT INTO progress_entries (blob_id, address_sha256, position, status_rank, planned, progress)
    SELECT $1, sha256(e.address), e.position, e.status_rank, e.planned, e.progress
    FROM unnest($4::bytea[], $5::integer[], $6::smallint[], $7::text[], $8::text[])
        AS e (address, position, status_rank, planned, progress)
    ON CONFLICT (blob_id, address_sha256, position)
    DO UPDATE SET status_rank = excluded.status_rank, progress = excluded.progress";

/// Stores the index, and the new progress of these entries.
pub(super) async fn save(
    tx: &Tx<'_>,
    index: &Index,
    changed: &[(Entry, ChangeProgress)],
) -> Result<(), DbError> {
    let addresses: Vec<&[u8]> = changed.iter().map(|(_, new)| new.address.as_bytes()).collect();
    let positions: Vec<i32> = changed.iter().map(|(entry, _)| entry.position).collect();
    let ranks: Vec<i16> = changed.iter().map(|(_, new)| new.status as i16).collect();
    let planned: Vec<String> = changed.iter().map(|(entry, _)| json!(entry.planned).to_string()).collect();
    let progress: Vec<String> = changed.iter().map(|(_, new)| json!(new).to_string()).collect();
    let counts = json!(index.counts).to_string();
    let params: [&dyn Param; 8] =
        [&index.id, &index.basis, &counts, &addresses, &positions, &ranks, &planned, &progress];
    tx.execute(SAVE, &params).await.map(drop)
}

const PAGE: &str = "
    SELECT progress FROM progress_entries WHERE blob_id = $1 AND status_rank BETWEEN $2 AND $3
    ORDER BY status_rank, position OFFSET $4 LIMIT $5";

/// Changes by status, and then as in the plan.
pub(super) async fn page(
    tx: &Tx<'_>,
    index: BlobId,
    status: Option<ChangeStatus>,
    from: usize,
    limit: usize,
) -> Result<Vec<ChangeProgress>, DbError> {
    let (first, last) = status.map_or((0, i16::MAX), |status| (status as i16, status as i16));
    let [from, limit] = [from, limit].map(|number| i32::try_from(number).unwrap_or(i32::MAX));
    let rows = tx.query(PAGE, &[&index, &first, &last, &from, &limit]).await?;
    rows.iter().map(|row| parse(row.get("progress"))).collect()
}

fn entry(row: &Row) -> Result<Entry, DbError> {
    Ok(Entry {
        position: row.get("position"),
        planned: parse(row.get("planned"))?,
        progress: Some(parse(row.get("progress"))?),
    })
}
