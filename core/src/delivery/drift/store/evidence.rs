//! Reads what drift verdicts depend on, with one statement for any number of workspaces.

use std::collections::HashSet;

use chrono::{DateTime, TimeDelta, Utc};
use uuid::Uuid;

use crate::delivery::drift::verdicts::{ChangedInput, Evidence, Obstacle, evaluate};
use crate::delivery::drift::{DriftBasis, DriftExamined, DriftVerdict};
use crate::delivery::evidence::{self, Selection, Tip};
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, from_row, word};
use crate::targets::workspaces::DriftStatus;

/// Omits workspaces that no longer exist.
pub(in crate::delivery::drift) async fn of(
    query: &impl Query,
    selection: &Selection,
) -> Result<Vec<Evidence>, DbError> {
    evidence::read(query, selection, false).await?.iter().map(read).collect()
}

/// The verdict of a row of [`evidence::read`].
pub(crate) fn verdict_in(row: &Row) -> Result<DriftVerdict, DbError> {
    Ok(evaluate(&read(row)?))
}

fn read(row: &Row) -> Result<Evidence, DbError> {
    let status = word(row, "drift_status", DriftStatus::parse)?;
    let examined = row.get::<_, Option<DateTime<Utc>>>("drift_checked_at").map(|at| {
        from_row!(DriftExamined {
            by: if row.get("is_apply") { DriftBasis::Apply } else { DriftBasis::Check },
            at: at,
            run_id,
            commit_sha,
            upload_sha256,
            state_serial: row.get("base_serial"),
            ..row
        })
    });
    let count = |column: &'static str| (i64::from(row.get::<_, i32>(column)), column);
    let additions = count("additions").0;
    let added = (additions, if additions == 1 { "unmanaged addition" } else { "unmanaged additions" });
    Ok(from_row!(Evidence {
        workspace_id: row.get("id"),
        now,
        status: status,
        found: vec![
            count("modified"),
            count("deleted"),
            (count("mismatch").0, "with unapplied changes"),
            added,
        ],
        additions: additions,
        partly_checked: row.get::<_, Option<Vec<String>>>("partly_checked").unwrap_or_default(),
        predates_additions,
        changed_input: examined
            .as_ref()
            .filter(|_| status == DriftStatus::Clean)
            .and_then(|one| changed_input(row, one)),
        examined: examined,
        stale_reason: row.get("stored_reason"),
        obstacle: row.get::<_, Option<&str>>("obstacle").and_then(Obstacle::parse),
        is_skipped,
        is_unfinished,
        period: row.get::<_, Option<i64>>("period_seconds").map(TimeDelta::seconds),
        ..row
    }))
}

fn changed_input(row: &Row, examined: &DriftExamined) -> Option<ChangedInput> {
    let is_set = |column: &str| row.get::<_, Option<bool>>(column) == Some(true);
    let seen_at = row.get::<_, Option<_>>("examined_commit_seen_at")?;
    [
        (is_set("has_new_state"), ChangedInput::State),
        (
            Tip::read(row).is_some_and(|tip| {
                tip.has_left(examined.commit_sha.as_deref(), seen_at, is_set("is_commit_unsynced"))
            }),
            ChangedInput::Code,
        ),
        (is_set("has_new_variables"), ChangedInput::Variables),
        (is_set("has_new_outputs"), ChangedInput::SharedOutputs),
        (is_set("has_new_plan"), ChangedInput::Plan),
    ]
    .into_iter()
    .find_map(|(has_changed, input)| has_changed.then_some(input))
}

const SCANNED: &str = concat!(
    facts!(),
    "SELECT f.id FROM facts f ",
    include_str!("../sql/regions.sql"),
    "WHERE (f.is_listed OR $2 IS NOT NULL) AND ",
    include_str!("../sql/scanned.sql"),
    "AND NOT EXISTS (SELECT 1 FROM inventory_counts c WHERE c.iac_status = 'undetermined' AND ",
    include_str!("../sql/in_place.sql"),
    ")"
);

/// The workspaces whose count of unmanaged assets is complete, among `only` or else among those that lists show.
pub(crate) async fn scanned(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    only: Option<Vec<Uuid>>,
) -> Result<HashSet<WorkspaceId>, DbError> {
    Ok(query.query(SCANNED, &[&unit, &only]).await?.iter().map(|row| row.get(0)).collect())
}
