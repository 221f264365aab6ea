//! Loads what a plan started from, and what its workspace's last apply left.

use serde_json::Value;

use crate::delivery::runs::decision::outside_changes::{Base, LastApply, Snapshot};
use crate::delivery::runs::pipeline::names;
use crate::formats::ids::{RunId, UserId};
use crate::platform::db::{DbError, Query, Row};

/// Also returns the codes of the notices that the executor reported, which saves each plan a statement.
pub(crate) async fn load(
    query: &impl Query,
    id: RunId,
) -> Result<(Base, Option<LastApply>, Vec<String>), DbError> {
    let row = &query
        .query_one(include_str!("../sql/snapshots.sql"), &[&id, &names::HELM_DIFF, &names::HELM_UPGRADE])
        .await?;
    let (is_helm, codes) = (row.get("is_helm"), row.get("notice_codes"));
    let base = Base {
        snapshot: if is_helm {
            release(row, "base_release")
        } else {
            state(row, "base_lineage", "base_serial")
        },
        is_empty: row.get("is_empty"),
        written: Option::zip(row.get("created_by"), row.get("created_at")),
    };
    let Some(run) = row.get("run_id") else { return Ok((base, None, codes)) };
    let left = match is_helm {
        false => state(row, "left_lineage", "left_serial"),
        true if row.get("is_skipped") => release(row, "planned_release"),
        true if row.get("has_destroyed") => Snapshot::Absent,
        true => release(row, "installed_release"),
    };
    let last = LastApply {
        run,
        left,
        outside_change: super::facts::required(row, "outside_change")?,
        is_whole: row.get("is_whole"),
        deviates: row.get("deviates"),
        has_changes: row.get("has_changes"),
        overlaps: row.get("is_overlapping"),
    };
    Ok((base, Some(last), codes))
}

const AUTHOR_NAME: &str = "SELECT coalesce(nullif(display_name, ''), email) FROM users WHERE id = $1";

pub(crate) async fn find_author_name(query: &impl Query, id: UserId) -> Result<Option<String>, DbError> {
    Ok(query.query_opt(AUTHOR_NAME, &[&id]).await?.map(|row| row.get(0)))
}

fn state(row: &Row, lineage: &str, serial: &str) -> Snapshot {
    let version = Option::zip(row.get(lineage), row.get(serial));
    version.map_or(Snapshot::Absent, |(lineage, serial)| Snapshot::State { lineage, serial })
}

/// An executor reports null if the release is not installed.
fn release(row: &Row, column: &str) -> Snapshot {
    match row.get(column) {
        Some(Value::Null) => Snapshot::Absent,
        Some(Value::Object(mut revision)) => {
            revision.insert("kind".into(), "release".into());
            serde_json::from_value(revision.into()).unwrap_or(Snapshot::Unknown)
        }
        _ => Snapshot::Unknown,
    }
}
