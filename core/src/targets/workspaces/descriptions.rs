//! The description of a workspace: plain text for its users, without any effect on runs.

use std::collections::HashMap;

use super::InvalidField;
use crate::formats::ids::WorkspaceId;
use crate::platform::db::{DbError, Query};

const CHARS_MAX: usize = 1_000;

/// The text to store; `None` if it is blank.
pub(crate) fn check(text: &str) -> Result<Option<String>, InvalidField> {
    let text = text.trim().replace("\r\n", "\n");
    if text.chars().count() > CHARS_MAX
        || text.contains(|c: char| c.is_control() && !matches!(c, '\n' | '\t'))
    {
        let reason = "must be at most 1,000 characters, without control characters";
        return Err(InvalidField::new("description", reason));
    }
    Ok(Some(text).filter(|text| !text.is_empty()))
}

const OF_WORKSPACES: &str =
    "SELECT id, description FROM workspaces WHERE id = ANY ($1) AND description IS NOT NULL";

/// Omits the workspaces that have none.
pub(crate) async fn of_workspaces(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<HashMap<WorkspaceId, String>, DbError> {
    let rows = query.query(OF_WORKSPACES, &[&ids.to_vec()]).await?;
    Ok(rows.iter().map(|row| (row.get(0), row.get(1))).collect())
}
