//! Statements over the workspaces of a business unit. `only` limits them to some workspaces.

use chrono::{DateTime, Utc};
use uuid::Uuid;

use crate::delivery::drift::verdicts::Obstacle;
use crate::delivery::drift::{
    CountedDrift, DriftCounts, DriftFilter, DriftFleetCounts, DriftSummary, FleetDriftScan, RequestedScan,
    SkippedWorkspace, WorkspaceDrift,
};
use crate::delivery::evidence::version;
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, Tx, from_row, word};
use crate::platform::page::PageRequest;
use crate::targets::workspaces::DriftStatus;

const ALL: Option<Vec<Uuid>> = None;

macro_rules! fleet {
    (@stored $($version:literal)?; $($rest:expr),+) => {
        concat!(facts!($($version)?), include_str!("../sql/fleet.sql"), $($rest),+)
    };
    ($rest:literal) => {
        fleet!(@stored; $rest)
    };
}

macro_rules! views {
    ($rest:literal $(, $version:literal)?) => {
        fleet!(
            @stored $($version)?;
            "SELECT f.*, (SELECT coalesce(sum(c.assets), 0)::bigint FROM inventory_counts c WHERE c.iac_status = 'unmanaged' AND ",
            include_str!("../sql/in_place.sql"),
            ") AS untracked FROM ",
            $rest,
            "\n",
            include_str!("../sql/regions.sql"),
            "ORDER BY f.id DESC"
        )
    };
}

fn view(row: &Row) -> Result<WorkspaceDrift, DbError> {
    let count = |column: &str| i64::from(row.get::<_, i32>(column));
    Ok(from_row!(WorkspaceDrift {
        workspace_id: row.get("id"),
        workspace_name: row.get("name"),
        environment,
        region,
        drift_status: word(row, "drift_status", DriftStatus::parse)?,
        counts: DriftCounts {
            modified: count("modified"),
            deleted: count("deleted"),
            mismatch: count("mismatch"),
            untracked: row.get("untracked"),
        },
        checked_at: row.get("drift_checked_at"),
        run_id,
        stale_reason,
        is_checking,
        ..row
    }))
}

const FIND: &str = views!("fleet f");

/// A workspace's status, and whether its findings are incomplete.
pub(crate) async fn find(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: WorkspaceId,
) -> Result<Option<(WorkspaceDrift, bool)>, DbError> {
    let Some(row) = query.query_opt(FIND, &[&unit, &vec![id]]).await? else { return Ok(None) };
    Ok(Some((view(&row)?, row.get::<_, bool>("is_truncated") || row.get::<_, bool>("lacks_report"))))
}

const LIST: &str = views!(
    "(SELECT * FROM fleet
      WHERE is_listed AND ($3::text IS NULL OR drift_status = $3) AND ($4::uuid IS NULL OR id < $4)
        AND ($6::boolean IS NULL OR (stale_reason IS NOT NULL) = $6)
        AND ($7::text IS NULL OR CASE $7 WHEN 'modified' THEN modified WHEN 'deleted' THEN deleted ELSE mismatch END > 0)
      ORDER BY id DESC LIMIT $5) f",
    "$8"
);

pub(crate) async fn list(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    only: Option<Vec<Uuid>>,
    filter: DriftFilter,
    page: PageRequest,
) -> Result<Vec<WorkspaceDrift>, DbError> {
    let status = filter.status.map(DriftStatus::as_str);
    let kind = filter.drift_type.map(|kind| match kind {
        CountedDrift::Modified => "modified",
        CountedDrift::Deleted => "deleted",
        CountedDrift::Mismatch => "mismatch",
    });
    query
        .query(
            LIST,
            &[&unit, &only, &status, &page.cursor, &(page.limit + 1), &filter.stale, &kind, &version()],
        )
        .await?
        .iter()
        .map(view)
        .collect()
}

const TOTALS: &str = fleet!(
    @stored "$3";
    ", places AS MATERIALIZED (
         SELECT DISTINCT business_unit_id, aws_account_id, regions, azure_subscription_id, gcp_project_id
         FROM fleet f ",
    include_str!("../sql/regions.sql"),
    "WHERE is_listed)
     SELECT count(*) AS total, count(*) FILTER (WHERE drift_status = 'drifted') AS drifted,
            count(*) FILTER (WHERE drift_status = 'unknown') AS unknown, count(stale_reason) AS stale,
            count(*) FILTER (WHERE is_checking) AS checking, coalesce(sum(modified), 0) AS modified,
            coalesce(sum(deleted), 0) AS deleted, coalesce(sum(mismatch), 0) AS mismatch,
            (SELECT coalesce(sum(c.assets), 0)::bigint FROM inventory_counts c
             WHERE ($1::uuid IS NULL OR c.business_unit_id = $1) AND c.iac_status = 'unmanaged'
               AND EXISTS (SELECT 1 FROM places f WHERE ",
    include_str!("../sql/in_place.sql"),
    ")) AS untracked FROM fleet WHERE is_listed"
);

/// The summary without its page of workspaces.
pub(crate) async fn totals(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    only: Option<Vec<Uuid>>,
) -> Result<DriftSummary, DbError> {
    let row = query.query_one(TOTALS, &[&unit, &only, &version()]).await?;
    Ok(DriftSummary {
        totals: from_row!(DriftCounts { modified, deleted, mismatch, untracked, ..row }),
        workspaces_total: row.get("total"),
        workspaces_drifted: row.get("drifted"),
        workspaces_unknown: row.get("unknown"),
        workspaces_stale: row.get("stale"),
        workspaces_checking: row.get("checking"),
        by_workspace: Vec::new(),
        next_cursor: None,
    })
}

const BY_STATUS: &str = fleet!(
    @stored "$3";
    "SELECT count(*) FILTER (WHERE drift_status = 'clean') AS clean,
            count(*) FILTER (WHERE drift_status = 'drifted') AS drifted,
            count(*) FILTER (WHERE drift_status = 'unknown') AS unknown, count(stale_reason) AS stale
     FROM fleet WHERE is_listed AND is_unit_active"
);

pub(crate) async fn count_by_status(query: &impl Query) -> Result<DriftFleetCounts, DbError> {
    let row = query.query_one(BY_STATUS, &[&None::<BusinessUnitId>, &ALL, &version()]).await?;
    Ok(from_row!(DriftFleetCounts { clean, drifted, unknown, stale, ..row }))
}

// KEY SHARE keeps a workspace from being deleted before its row is inserted. A skipped workspace gets a request too, which
// marks its verdict and starts a check once the obstacle is gone. The run that holds it may have locked the audit head and
// be about to write its report, so it is locked like any writer does, without waiting.
const REQUEST: &str = fleet!(
    ", ready AS (
         SELECT w.id FROM workspaces w JOIN fleet f ON f.id = w.id WHERE f.can_start AND f.is_listed ORDER BY w.id FOR KEY SHARE OF w
     ), deferred AS (
         SELECT w.id FROM workspaces w JOIN fleet f ON f.id = w.id
         WHERE f.is_listed AND NOT f.is_under_way AND f.obstacle NOT IN ('archived', 'not_applied')
         FOR NO KEY UPDATE OF w SKIP LOCKED
     ), requested AS (
         INSERT INTO drift_reports (business_unit_id, workspace_id, requested_at)
         SELECT $1, id, $3 FROM (TABLE ready UNION ALL TABLE deferred) AS wanted ORDER BY id
         ON CONFLICT (workspace_id) DO UPDATE SET requested_at = excluded.requested_at)
     SELECT id, name, CASE WHEN is_under_way THEN 'already_running' ELSE obstacle END AS obstacle
     FROM fleet WHERE is_listed ORDER BY id"
);

/// Requests a check of every workspace.
pub(crate) async fn request(tx: &Tx<'_>, unit: BusinessUnitId) -> Result<RequestedScan, DbError> {
    let requested_at: DateTime<Utc> = tx.query_one("SELECT plumbline_now()", &[]).await?.get(0);
    let (mut ids, mut skipped_workspaces) = (Vec::new(), Vec::new());
    for row in tx.query(REQUEST, &[&unit, &ALL, &requested_at]).await? {
        if row.get::<_, Option<&str>>("obstacle").is_none() {
            ids.push(row.get("id"));
            continue;
        }
        let Obstacle { code, reason } = word(&row, "obstacle", Obstacle::parse)?;
        skipped_workspaces.push(SkippedWorkspace {
            workspace_id: row.get("id"),
            workspace_name: row.get("name"),
            code: code.to_owned(),
            reason: reason.to_owned(),
        });
    }
    let [requested, skipped] =
        [ids.len(), skipped_workspaces.len()].map(|count| i64::try_from(count).unwrap_or(i64::MAX));
    let scan = FleetDriftScan { requested, skipped, workspace_ids: Some(ids) };
    Ok(RequestedScan { scan, requested_at, skipped_workspaces })
}

const HAS_DUE: &str = fleet!("SELECT EXISTS (SELECT 1 FROM fleet WHERE can_start AND is_due)");

pub(crate) async fn has_due(query: &impl Query, unit: BusinessUnitId) -> Result<bool, DbError> {
    Ok(query.query_one(HAS_DUE, &[&unit, &ALL]).await?.get(0))
}

// Longest waiting first, or a fleet that needs more than one interval would never reach its last workspaces. SKIP LOCKED
// never waits, so this order cannot deadlock.
const LOCK_DUE: &str = fleet!(
    "SELECT w.id FROM workspaces w JOIN fleet f ON f.id = w.id
     WHERE f.can_start AND f.is_due AND (w.pool_id = $4 OR (w.pool_id IS NULL AND $4 IS NULL))
     ORDER BY f.requested_at IS NULL, f.attempted_at NULLS FIRST, w.id LIMIT $3
     FOR NO KEY UPDATE OF w SKIP LOCKED"
);

/// Locks the workspaces to check next, requested ones first.
pub(crate) async fn lock_due(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    pool: Option<Uuid>,
    limit: i64,
) -> Result<Vec<WorkspaceId>, DbError> {
    Ok(tx.query(LOCK_DUE, &[&unit, &ALL, &limit, &pool]).await?.iter().map(|row| row.get(0)).collect())
}
