//! Deletes the objects of ended runs: the plan file and the working directory at once, logs and other artifacts after the
//! configured number of days.
//!
//! An object is deleted before its row, so an interrupted sweep leaves nothing that the next one cannot find.

use std::time::Duration;

use futures::StreamExt as _;

use crate::Deps;
use crate::delivery::runs::{RunError, store};
use crate::formats::protocol::ArtifactKind;
use crate::platform::config;

/// These hold every secret of the plan, and only the apply reads them.
const FOR_APPLY_ONLY: [ArtifactKind; 2] = [ArtifactKind::PlanFile, ArtifactKind::WorkingDirectory];
/// Objects of one class that one sweep deletes.
const BATCH: i64 = 500;
const DELETES_AT_ONCE: usize = 8;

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
    let expired = store::retention::expired(&deps.db.conn().await?, kinds, age, BATCH).await?;
    let deletions = futures::stream::iter(expired).map(async |object| {
        match deps.blobs.delete(&object.key).await {
            Ok(()) => Some(object),
            Err(error) => {
                tracing::warn!(blob.key = object.key, %error, "failed to delete an expired run artifact or log");
                None
            }
        }
    });
    let results: Vec<_> = deletions.buffer_unordered(DELETES_AT_ONCE).collect().await;
    let deleted = Vec::from_iter(results.into_iter().flatten());
    if !deleted.is_empty() {
        store::retention::delete(&deps.db.conn().await?, &deleted).await?;
    }
    Ok(deleted.len())
}
