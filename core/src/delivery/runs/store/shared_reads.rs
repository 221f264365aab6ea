//! SQL of the shared outputs that a run has read.

use crate::formats::ids::RunId;
use crate::platform::db::{DbError, Query};

const CHANGED_UPSTREAMS: &str = concat!(
    "WITH\n",
    include_str!("../sql/outdated_reads.sql"),
    "SELECT w.name FROM outdated_reads o JOIN workspaces w ON w.id = o.workspace_id WHERE o.run_id = $1 ORDER BY w.name"
);

/// The names of the workspaces whose outputs have changed since the run read them.
pub(crate) async fn changed_upstreams(query: &impl Query, run: RunId) -> Result<Vec<String>, DbError> {
    Ok(query.query(CHANGED_UPSTREAMS, &[&run]).await?.iter().map(|row| row.get(0)).collect())
}
