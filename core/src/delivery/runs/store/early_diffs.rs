//! SQL of early diffs. The statements that start an attempt, store a plan or end a run clear the column.

use std::collections::HashMap;
use std::time::Duration;

use serde_json::json;

use crate::delivery::runs::pipeline::names;
use crate::formats::ids::RunId;
use crate::formats::plans::EarlyDiff;
use crate::platform::db::{DbError, Query, Row};

/// A condition on `runs`.
macro_rules! has_no_plan_yet {
    () => {
        "status IN ('running', 'planning') AND plan_sha256 IS NULL"
    };
}

const SET: &str = concat!("UPDATE runs SET early_diff = $2 WHERE id = $1 AND ", has_no_plan_yet!());

/// `false` if the run is not planning.
pub(crate) async fn set(query: &impl Query, id: RunId, diff: &EarlyDiff) -> Result<bool, DbError> {
    Ok(query.execute(SET, &[&id, &json!(diff).to_string()]).await? == 1)
}

const OF_RUNS: &str = concat!(
    "SELECT id, early_diff FROM runs WHERE id = ANY ($1) AND early_diff IS NOT NULL AND ",
    has_no_plan_yet!()
);

/// Omits the runs that have none.
pub(crate) async fn of_runs(
    query: &impl Query,
    ids: Vec<RunId>,
) -> Result<HashMap<RunId, EarlyDiff>, DbError> {
    let read = |row: &Row| {
        let diff =
            serde_json::from_str(row.get(1)).map_err(|_| DbError::Row("the early diff is invalid".into()));
        Ok((row.get(0), diff?))
    };
    query.query(OF_RUNS, &[&ids]).await?.iter().map(read).collect()
}

const EXISTS: &str =
    concat!("SELECT FROM runs WHERE id = $1 AND early_diff IS NOT NULL AND ", has_no_plan_yet!());

pub(crate) async fn exists(query: &impl Query, id: RunId) -> Result<bool, DbError> {
    Ok(query.query_opt(EXISTS, &[&id]).await?.is_some())
}

const IS_SLOW_WITHOUT: &str = "
    SELECT FROM runs r JOIN workspaces w ON w.id = r.workspace_id JOIN run_steps s ON s.run_id = r.id
    WHERE r.id = $1 AND NOT w.early_diff AND w.instance_id IS NULL AND w.proposed_by IS NULL
      AND s.name = $2 AND s.completed_at - s.started_at >= make_interval(secs => $3)";

/// Whether `terraform plan` took at least this long, in a workspace that could opt in and has not.
pub(crate) async fn is_slow_without(query: &impl Query, id: RunId, least: Duration) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_SLOW_WITHOUT, &[&id, &names::PLAN, &least.as_secs_f64()]).await?.is_some())
}
