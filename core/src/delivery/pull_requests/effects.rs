//! Loads what the plans of a pull request do beyond their changes.
//!
//! `outbound` may not read all facts of a decision, so this reads only the stored effects and the deployment that each plan found.

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::model::ReportRow;
use crate::formats::ids::{PullRequestId, RunId};
use crate::platform::db::{DbError, Query, Row};

// A pull request's plan does not undo the pull request's own earlier apply.
const OF_RUNS: &str = "
    SELECT r.id, r.effects - 'addresses' - 'types' AS effects,
           (SELECT jsonb_build_array(d.run_id, d.deviation)
            FROM deployment_deviation(r.workspace_id, r.planned_at) d JOIN runs earlier ON earlier.id = d.run_id
            WHERE earlier.pull_request_id IS DISTINCT FROM $2) AS undoes
    FROM runs r WHERE r.id = ANY ($1)";

/// Sets `effects` and `undoes`.
pub(super) async fn mark(
    query: &impl Query,
    id: PullRequestId,
    rows: &mut [ReportRow],
) -> Result<(), DbError> {
    let planned = |row: &ReportRow| {
        row.apply.as_ref().or(row.plan.as_ref()).filter(|run| run.has_changes.is_some()).map(|run| run.id)
    };
    let ids: Vec<RunId> = rows.iter().filter_map(planned).collect();
    if ids.is_empty() {
        return Ok(());
    }
    for found in query.query(OF_RUNS, &[&ids, &id]).await? {
        if let Some(row) = rows.iter_mut().find(|row| planned(row) == found.get::<_, Option<RunId>>("id")) {
            row.effects = parse(&found, "effects").unwrap_or_default();
            row.undoes = parse(&found, "undoes");
        }
    }
    Ok(())
}

fn parse<T: DeserializeOwned>(row: &Row, column: &str) -> Option<T> {
    serde_json::from_value(row.get::<_, Option<Value>>(column)?).ok()
}
