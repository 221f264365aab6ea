//! SQL that keeps the stored evidence up to date.

use std::sync::LazyLock;

use crate::formats::digest::Sha256Digest;
use crate::formats::plans::additions::parent_types;
use crate::platform::db::{DbError, MIGRATIONS, Query, Tx};

macro_rules! definitions {
    () => {
        concat!(
            "WITH ",
            include_str!("../runs/sql/outdated_reads.sql"),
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
pub const DEFINITIONS: &str = definitions!();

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

const FILL: &str = concat!(definitions!(), include_str!("sql/fill.sql"));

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
