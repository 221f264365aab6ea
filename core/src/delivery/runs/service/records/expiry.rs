//! Which details of a run have expired. Every reader of details asks here before it reports one as missing.

use serde::Serialize;

use crate::Deps;
use crate::delivery::runs::store::artifacts::{self, StoredArtifact};
use crate::delivery::runs::store::retention::{self, Removed};
use crate::delivery::runs::{Run, RunError, RunStatus, store};
use crate::formats::ids::{BusinessUnitId, RunId};
use crate::formats::protocol::ArtifactKind;
use crate::platform::db::{DbError, Query};

/// The details of a run that retention has removed. Requests for them fail with `details-expired`.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct ExpiredDetails {
    /// The planned changes, the findings and the other artifacts, except an errored state.
    pub artifacts: bool,
    /// The logs.
    pub logs: bool,
    /// The steps, except those with a failure, a notice or a cost estimate.
    pub steps: bool,
    /// A sentence for display.
    pub message: String,
}

/// What has expired of a run that the caller has read.
pub async fn show(deps: &Deps, run: &Run) -> Result<Option<ExpiredDetails>, RunError> {
    find(&deps.db.conn().await?, run).await
}

pub(crate) async fn find(query: &impl Query, run: &Run) -> Result<Option<ExpiredDetails>, RunError> {
    let Removed { steps, logs, artifacts, .. } = removed(query, run).await?;
    let what = match (steps, logs, artifacts) {
        (true, ..) => "steps, logs, planned changes and findings",
        (false, true, true) => "logs, planned changes and findings",
        (false, true, false) => "logs",
        (false, false, true) => "planned changes and findings",
        (false, false, false) => return Ok(None),
    };
    let message =
        format!("This run's {what} have expired. Its summary, gate results and approvals are kept.");
    Ok(Some(ExpiredDetails { artifacts, logs, steps, message }))
}

pub(crate) async fn removed(query: &impl Query, run: &Run) -> Result<Removed, RunError> {
    if run.completed_at.is_none() {
        return Ok(Removed::default());
    }
    Ok(retention::removed(query, run.id).await?)
}

/// `false` also if the business unit has no such run.
pub(crate) async fn has_expired_artifacts(
    query: &impl Query,
    unit: BusinessUnitId,
    id: RunId,
) -> Result<bool, DbError> {
    let is_known = store::find(query, Some(unit), id).await?.is_some();
    Ok(is_known && retention::removed(query, id).await?.artifacts)
}

/// For a log that is missing or empty: fails if the run's logs have expired.
pub(crate) async fn check_logs(query: &impl Query, run: &Run) -> Result<(), RunError> {
    if removed(query, run).await?.logs { Err(RunError::NotFound(RunError::EXPIRED)) } else { Ok(()) }
}

/// An artifact of the run. `None` if the run did not produce it, and an error if it has expired.
pub(crate) async fn find_artifact(
    query: &impl Query,
    run: &Run,
    kind: ArtifactKind,
) -> Result<Option<StoredArtifact>, RunError> {
    let found = artifacts::find(query, run.id, kind).await?;
    if found.is_some() || kind == ArtifactKind::ErroredState {
        return Ok(found);
    }
    let removed = removed(query, run).await?;
    let is_purged = match kind {
        ArtifactKind::PlanJson => removed.plan_json,
        ArtifactKind::Outputs => removed.plan_json && run.status == RunStatus::Applied,
        _ => false,
    };
    if removed.artifacts || is_purged { Err(RunError::NotFound(RunError::EXPIRED)) } else { Ok(None) }
}
