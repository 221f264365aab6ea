//! Reads what drift verdicts depend on, with one statement for any number of workspaces.

use std::collections::HashSet;

use chrono::{DateTime, TimeDelta, Utc};
use uuid::Uuid;

use crate::delivery::drift::verdicts::{ChangedInput, Evidence, Obstacle};
use crate::delivery::drift::{DriftBasis, DriftExamined};
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::formats::plans::additions::parent_types;
use crate::platform::db::{DbError, Query, Row, word};
use crate::targets::workspaces::DriftStatus;

const LISTED: &str = "
    SELECT w.id FROM workspaces w JOIN business_units u ON u.id = w.business_unit_id
    WHERE ($1::uuid IS NULL OR u.id = $1) AND ($2::uuid[] IS NULL OR w.id = ANY ($2)) AND w.instance_id IS NULL AND w.proposed_by IS NULL
      AND ($3 OR u.archived_at IS NULL)
    ORDER BY w.id DESC";

/// The workspaces that lists show, newest first.
pub(crate) async fn listed(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    only: Option<Vec<Uuid>>,
    has_archived: bool,
) -> Result<Vec<WorkspaceId>, DbError> {
    Ok(query.query(LISTED, &[&unit, &only, &has_archived]).await?.iter().map(|row| row.get(0)).collect())
}

const OF: &str = concat!(
    include_str!("../sql/facts.sql"),
    ",",
    include_str!("../../runs/sql/outdated_reads.sql"),
    include_str!("../sql/evidence.sql")
);

/// Omits workspaces that no longer exist.
pub(in crate::delivery::drift) async fn of(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<Vec<Evidence>, DbError> {
    let rows = query
        .query(OF, &[&None::<BusinessUnitId>, &None::<Vec<Uuid>>, &ids.to_vec(), &parent_types()])
        .await?;
    rows.iter().map(evidence).collect()
}

fn evidence(row: &Row) -> Result<Evidence, DbError> {
    let examined = row.get::<_, Option<DateTime<Utc>>>("drift_checked_at").map(|at| DriftExamined {
        by: if row.get("is_apply") { DriftBasis::Apply } else { DriftBasis::Check },
        at,
        run_id: row.get("run_id"),
        commit_sha: row.get("commit_sha"),
        upload_sha256: row.get("upload_sha256"),
        state_serial: row.get("base_serial"),
    });
    let count = |column: &'static str| (i64::from(row.get::<_, i32>(column)), column);
    let additions = count("additions").0;
    let added = (additions, if additions == 1 { "unmanaged addition" } else { "unmanaged additions" });
    Ok(Evidence {
        workspace_id: row.get("id"),
        now: row.get("now"),
        status: word(row, "drift_status", DriftStatus::parse)?,
        found: vec![
            count("modified"),
            count("deleted"),
            (count("mismatch").0, "with unapplied changes"),
            added,
        ],
        additions,
        partly_checked: row.get::<_, Option<Vec<String>>>("partly_checked").unwrap_or_default(),
        predates_additions: row.get("predates_additions"),
        examined,
        stale_reason: row.get("stored_reason"),
        obstacle: row.get::<_, Option<&str>>("obstacle").and_then(Obstacle::parse),
        is_skipped: row.get("is_skipped"),
        is_unfinished: row.get("is_unfinished"),
        period: row.get::<_, Option<i64>>("period_seconds").map(TimeDelta::seconds),
        changed_input: row.get::<_, Option<&str>>("changed_input").and_then(ChangedInput::parse),
    })
}

const SCANNED: &str =
    concat!("SELECT f.id FROM workspaces f WHERE f.id = ANY ($1) AND ", include_str!("../sql/scanned.sql"));

/// Those of the workspaces whose cloud account an inventory scan has listed.
pub(crate) async fn scanned(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<HashSet<WorkspaceId>, DbError> {
    Ok(query.query(SCANNED, &[&ids.to_vec()]).await?.iter().map(|row| row.get(0)).collect())
}
