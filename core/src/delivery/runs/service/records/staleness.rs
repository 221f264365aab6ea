//! Whether the state has changed since a plan.

use super::external;
use crate::delivery::runs::store::StoredRun;
use crate::formats::ids::StateVersionId;
use crate::platform::db::{DbError, Query};
use crate::state_backend::tfstates;

/// The planned and the current state, described, if they differ. `head` is the current state's ID, lineage and serial.
pub(crate) async fn compare(
    query: &impl Query,
    run: &StoredRun,
    head: Option<(StateVersionId, &str, i64)>,
) -> Result<Option<(String, String)>, DbError> {
    if let Some(moved) = external::find_adoption(query, run).await? {
        return Ok(Some(moved));
    }
    let now = head.map(|(_, lineage, serial)| (lineage, serial));
    let is_current = now == run.base() || external::is_ahead_of_copy(run, head.map(|head| head.0));
    let describe = |state: Option<(&str, i64)>| match state {
        Some((lineage, serial)) => format!("serial {serial} of lineage {lineage}"),
        None => "no state".to_owned(),
    };
    Ok((!is_current).then(|| (describe(run.base()), describe(now))))
}

pub(crate) async fn is_stale(query: &impl Query, run: &StoredRun) -> Result<bool, DbError> {
    let head = tfstates::service::find_head(query, run.run.workspace_id).await?;
    let head = head.as_ref().map(|head| (head.version_id, head.lineage.as_str(), head.serial));
    Ok(compare(query, run, head).await?.is_some())
}
