//! SQL that selects the run of a workspace's verdict.

use crate::formats::ids::{RunId, WorkspaceId};
use crate::platform::db::{DbError, Query, from_row};

pub(crate) struct Latest {
    pub(crate) id: RunId,
    /// The plan found no state, or an empty one.
    pub(crate) is_empty: bool,
    /// The workspace has had a state in its own backend.
    pub(crate) is_pinned: bool,
    pub(crate) has_other_settings: bool,
    pub(crate) unmatched_state: Option<String>,
}

const LATEST: &str = concat!(
    "WITH settings AS (SELECT ",
    include_str!("../sql/settings.sql"),
    " FROM workspaces w WHERE w.id = $1)\n",
    include_str!("../sql/verdict.sql")
);

pub(crate) async fn find_latest(
    query: &impl Query,
    workspace: WorkspaceId,
) -> Result<Option<Latest>, DbError> {
    Ok(query
        .query_opt(LATEST, &[&workspace])
        .await?
        .map(|row| from_row!(Latest { id, is_empty, is_pinned, has_other_settings, unmatched_state, ..row })))
}
