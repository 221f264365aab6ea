//! SQL that reads the evidence, and keeps what is stored of it up to date.

use std::sync::LazyLock;

use uuid::Uuid;

use super::{Selection, Tip};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::formats::plans::additions::parent_types;
use crate::platform::db::{DbError, MIGRATIONS, Query, Row, Tx, from_row};

macro_rules! definitions {
    () => {
        concat!(
            include_str!("../runs/sql/outdated_reads.sql"),
            ", settings AS NOT MATERIALIZED (SELECT w.id,\n",
            include_str!("../runs/sql/settings.sql"),
            " FROM workspaces w),",
            include_str!("sql/run_inputs.sql"),
            ",",
            include_str!("sql/drift.sql"),
            ",",
            include_str!("sql/health.sql"),
            ",",
            include_str!("sql/last_run.sql")
        )
    };
}

/// The CTEs whose rows are stored.
pub const DEFINITIONS: &str = concat!("WITH ", definitions!());

macro_rules! read {
    ($view:literal, $live:expr, $wanted:expr) => {
        concat!(
            "WITH stored AS (SELECT workspace_id, drift, health FROM ",
            $view,
            // IS TRUE keeps the planner from expecting few matches.
            " WHERE (version = $4) IS TRUE)",
            include_str!("../drift/sql/facts.sql"),
            ",",
            $live,
            ", wanted AS (",
            $wanted,
            ")",
            include_str!("sql/read.sql")
        )
    };
}

// The subquery hides the array's length, so that one cached plan serves every page size. OFFSET keeps the join order.
// The condition makes the planner expect one row. Otherwise the estimate grows enough with the tables that Postgres gives
// up the cached plan, and planning costs more than reading.
macro_rules! of_ids {
    () => {
        "SELECT f.* FROM unnest((SELECT $5::uuid[])) AS ids (id), LATERAL (SELECT * FROM facts WHERE id = ids.id OFFSET 0) f
         WHERE num_nulls(ids.id) = 0"
    };
}
const OF_IDS: &str = read!("evidence_lookup", definitions!(), of_ids!());
// Postgres sets up every subquery of the definitions, also if no row needs them. That costs as much as reading 50 rows.
const STORED_OF_IDS: &str = read!(
    "evidence_lookup",
    concat!(
        include_str!("../runs/sql/outdated_reads.sql"),
        ", live_drift AS NOT MATERIALIZED (SELECT NULL::uuid AS id), live_health AS NOT MATERIALIZED (TABLE live_drift)"
    ),
    of_ids!()
);
// With OFFSET, each fact is evaluated once.
const OF_LISTED: &str = read!(
    "current_evidence",
    definitions!(),
    "SELECT * FROM facts WHERE is_listed AND ($5 OR is_unit_active) OFFSET 0"
);

/// One row of `sql/read.sql` for each of the workspaces that exists.
pub(crate) async fn read(
    query: &impl Query,
    selection: &Selection,
    with_health: bool,
) -> Result<Vec<Row>, DbError> {
    let types = parent_types();
    let of_ids = async |statement: &str, version: Option<&str>, ids: &Vec<WorkspaceId>| {
        let (unit, only) = (None::<BusinessUnitId>, None::<Vec<Uuid>>);
        query.query(statement, &[&unit, &only, &types, &version, ids, &with_health]).await
    };
    match selection {
        Selection::Ids(ids) => of_ids(OF_IDS, None, ids).await,
        Selection::Page(ids) if ids.len() == 1 => of_ids(OF_IDS, Some(version()), ids).await,
        Selection::Page(ids) => {
            let mut rows = of_ids(STORED_OF_IDS, Some(version()), ids).await?;
            let lacking =
                Vec::from_iter(rows.extract_if(.., |row| row.get("needs_history")).map(|row| row.get("id")));
            if !lacking.is_empty() {
                rows.extend(of_ids(OF_IDS, None, &lacking).await?);
            }
            Ok(rows)
        }
        Selection::Listed { unit, only, has_archived } => {
            query.query(OF_LISTED, &[unit, only, &types, &version(), has_archived, &with_health]).await
        }
    }
}

impl Tip {
    /// `None` until the repository has been synced.
    pub(crate) fn read(row: &Row) -> Option<Self> {
        let commit = row.get::<_, Option<_>>("tip")?;
        Some(from_row!(Self {
            commit: commit,
            changed_at: row.get("tip_changed_at"),
            synced_at,
            same_inputs_commit,
            ..row
        }))
    }
}

/// Identifies how this build computes evidence, so that no release reads what another one stored. Migrations count
/// because they can replace a function that the SQL calls.
pub(crate) fn version() -> &'static str {
    static VERSION: LazyLock<String> = LazyLock::new(|| {
        let source = [FILL.to_owned(), parent_types().join(","), MIGRATIONS.len().to_string()].concat();
        Sha256Digest::of(source.as_bytes()).to_string().chars().take(16).collect()
    });
    VERSION.as_str()
}

// All rows have the same version, because `discard` precedes every `fill`.
const IS_DUE: &str = "
    SELECT EXISTS (SELECT FROM evidence_changes)
        OR (SELECT version <> $1 FROM workspace_evidence ORDER BY workspace_id LIMIT 1) IS TRUE";

pub(super) async fn is_due(query: &impl Query) -> Result<bool, DbError> {
    Ok(query.query_one(IS_DUE, &[&version()]).await?.get(0))
}

const TRY_LOCK: &str = "SELECT pg_try_advisory_xact_lock(hashtextextended('evidence_refresh', 0))";

/// Returns `false` if another refresh is running.
pub(super) async fn try_lock(tx: &Tx<'_>) -> Result<bool, DbError> {
    Ok(tx.query_one(TRY_LOCK, &[]).await?.get(0))
}

// One statement has one snapshot: it deletes exactly the changes whose evidence it deletes.
const DISCARD: &str = "
    WITH seen AS (DELETE FROM evidence_changes)
    DELETE FROM workspace_evidence WHERE version <> $1 OR workspace_id IN (SELECT workspace_id FROM outdated_evidence)";

pub(super) async fn discard(tx: &Tx<'_>) -> Result<(), DbError> {
    tx.execute(DISCARD, &[&version()]).await?;
    Ok(())
}

const FILL: &str = concat!("WITH ", definitions!(), include_str!("sql/fill.sql"));

/// Returns how many workspaces got evidence.
pub(super) async fn fill(tx: &Tx<'_>, limit: u16) -> Result<usize, DbError> {
    let filled = tx.execute(FILL, &[&version(), &i64::from(limit), &parent_types()]).await?;
    Ok(usize::try_from(filled).unwrap_or(usize::MAX))
}

// No evidence has this subject.
const KEEP_DUE: &str =
    "INSERT INTO evidence_changes (subject_id) VALUES ('00000000-0000-0000-0000-000000000000')";

pub(super) async fn keep_due(tx: &Tx<'_>) -> Result<(), DbError> {
    tx.execute(KEEP_DUE, &[]).await?;
    Ok(())
}
