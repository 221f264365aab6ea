//! Deletes the objects of ended runs: the plan file and the working directory at once, logs and other artifacts after the
//! configured number of days.
//!
//! An object is deleted before its row, so an interrupted sweep leaves nothing that the next one cannot find.

use std::time::Duration;

use futures::StreamExt as _;

use crate::Deps;
use crate::delivery::runs::RunError;
use crate::formats::ids::RunId;
use crate::formats::protocol::ArtifactKind;
use crate::platform::config;
use crate::platform::db::Query as _;

/// These hold every secret of the plan, and only the apply reads them.
const FOR_APPLY_ONLY: [ArtifactKind; 2] = [ArtifactKind::PlanFile, ArtifactKind::WorkingDirectory];
/// Objects of one class that one sweep deletes.
const BATCH: i64 = 500;
const DELETES_AT_ONCE: usize = 8;

const EXPIRED: &str = include_str!("../../sql/expired_objects.sql");
const DELETE_ROWS: &str = "
    WITH artifact AS (DELETE FROM artifacts WHERE blob_id = ANY ($1)),
    step AS (
        UPDATE run_steps
        SET log_blob_id = NULL, log_bytes = 0, log_truncated = true,
            -- The details of notices quote the log.
            notices = jsonb_set(notices, '{notices}', (
                SELECT coalesce(jsonb_agg(notice - 'detail' ORDER BY number), '[]')
                FROM jsonb_array_elements(notices -> 'notices') WITH ORDINALITY AS listed (notice, number)))
        WHERE run_id = ANY ($2) AND log_blob_id = ANY ($1)
    )
    DELETE FROM blobs WHERE id = ANY ($1)";

/// Returns how many objects were deleted.
pub async fn sweep(deps: &Deps) -> Result<usize, RunError> {
    let (log_age, artifact_age) =
        config::service::run_retention(&deps.db.conn().await?, &deps.limits).await?;
    let mut deleted = delete(deps, &FOR_APPLY_ONLY.map(ArtifactKind::as_str), Duration::ZERO).await?;
    deleted += delete(deps, &["self_test"], Duration::ZERO).await?;
    if let Some(age) = log_age {
        deleted += delete(deps, &["log"], age).await?;
    }
    if let Some(age) = artifact_age {
        // An errored state may be the only record of what an apply created.
        let kinds = ArtifactKind::ALL.into_iter().filter(|kind| *kind != ArtifactKind::ErroredState);
        deleted += delete(deps, &Vec::from_iter(kinds.map(ArtifactKind::as_str)), age).await?;
    }
    Ok(deleted)
}

async fn delete(deps: &Deps, kinds: &[&str], age: Duration) -> Result<usize, RunError> {
    let expired = deps.db.conn().await?.query(EXPIRED, &[&kinds, &age.as_secs_f64(), &BATCH]).await?;
    let deletions = futures::stream::iter(expired).map(async |row| {
        let key: String = row.get("key");
        match deps.blobs.delete(&key).await {
            Ok(()) => Some((row.get::<_, uuid::Uuid>("id"), row.get::<_, Option<RunId>>("run_id"))),
            Err(error) => {
                tracing::warn!(blob.key = key, %error, "failed to delete an expired run artifact or log");
                None
            }
        }
    });
    let deleted: Vec<_> = deletions.buffer_unordered(DELETES_AT_ONCE).collect().await;
    let blobs: Vec<uuid::Uuid> = deleted.iter().flatten().map(|(blob, _)| *blob).collect();
    let runs: Vec<uuid::Uuid> =
        deleted.iter().flatten().filter_map(|(_, run)| Some(run.as_ref()?.0)).collect();
    if !blobs.is_empty() {
        deps.db.conn().await?.execute(DELETE_ROWS, &[&blobs, &runs]).await?;
    }
    Ok(blobs.len())
}
