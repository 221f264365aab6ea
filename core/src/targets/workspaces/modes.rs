//! Reads the execution mode and the upload mode of workspaces.

use std::collections::HashMap;

use super::execution_modes::ExecutionMode;
use crate::formats::ids::WorkspaceId;
use crate::formats::uploads::UploadMode;
use crate::platform::db::{DbError, Query, Row, word};

const OF_WORKSPACES: &str =
    "SELECT id, execution_mode, uploads, repo_url FROM workspaces WHERE id = ANY ($1)";

/// The effective modes of the workspaces that exist.
pub async fn of_workspaces(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<HashMap<WorkspaceId, (ExecutionMode, UploadMode)>, DbError> {
    let rows = query.query(OF_WORKSPACES, &[&ids.to_vec()]).await?;
    rows.iter().map(|row| Ok((row.get("id"), read(row)?))).collect()
}

pub(super) fn read(row: &Row) -> Result<(ExecutionMode, UploadMode), DbError> {
    let uploads = match row.get::<_, Option<&str>>("uploads") {
        Some(_) => word(row, "uploads", UploadMode::parse)?,
        None if row.get::<_, &str>("repo_url").is_empty() => UploadMode::Apply,
        None => UploadMode::Off,
    };
    Ok((word(row, "execution_mode", ExecutionMode::parse)?, uploads))
}
