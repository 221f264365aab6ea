//! Reads the execution mode and the upload mode of workspaces.

use std::collections::HashMap;

use super::execution_modes::ExecutionMode;
use crate::formats::ids::WorkspaceId;
use crate::formats::uploads::UploadMode;
use crate::platform::db::{DbError, Query, Row, word};

const OF_WORKSPACES: &str = "
    SELECT id, execution_mode, coalesce(uploads, CASE WHEN repo_url = '' THEN 'apply' ELSE 'off' END) AS uploads
    FROM workspaces WHERE id = ANY ($1)";

/// The effective modes of the workspaces that exist.
pub async fn of_workspaces(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<HashMap<WorkspaceId, (ExecutionMode, UploadMode)>, DbError> {
    let rows = query.query(OF_WORKSPACES, &[&ids.to_vec()]).await?;
    rows.iter().map(|row| Ok((row.get("id"), read(row)?))).collect()
}

fn read(row: &Row) -> Result<(ExecutionMode, UploadMode), DbError> {
    Ok((word(row, "execution_mode", ExecutionMode::parse)?, word(row, "uploads", UploadMode::parse)?))
}
