//! The merged plans with changes that no run has applied.

use crate::Deps;
use crate::delivery::pull_requests::omissions::{Effects, Omission};
use crate::delivery::pull_requests::store;
use crate::delivery::runs::RunError;
use crate::delivery::runs::service::{effect, visit_changes};
use crate::formats::ids::{PullRequestId, RunId, WorkspaceId};
use crate::platform::db::DbError;

/// The applies that are compared with one merged plan.
const APPLIES_MAX: usize = 20;

pub(crate) struct Found {
    pub(crate) pull: PullRequestId,
    pub(crate) workspace: WorkspaceId,
    pub(crate) omission: Omission,
    /// The later run has its plan, and is not applied yet.
    pub(crate) is_pending: bool,
}

/// Plans are compared once, and the result is stored. The caller holds no database connection.
pub(crate) async fn find(deps: &Deps, pulls: Vec<PullRequestId>) -> Result<Vec<Found>, DbError> {
    let candidates = store::merges::not_applied(&deps.db.conn().await?, pulls).await?;
    let mut found = Vec::new();
    for one in candidates {
        let row = (one.pull_request_id, one.workspace_id);
        let omission = match (one.later_run_id, one.omission) {
            (None, _) => Omission::All,
            (_, Some(stored)) => stored,
            (Some(later), None) => match compare(deps, one.plan_run_id, &one.applies).await {
                Ok(omission) => {
                    store::merges::set_omission(&deps.db.conn().await?, row, later, &omission).await?;
                    omission
                }
                Err(error) => {
                    tracing::warn!(%error, run.id = %later, "a run could not be compared with a merged plan");
                    Omission::Unknown
                }
            },
        };
        found.push(Found { pull: row.0, workspace: row.1, omission, is_pending: one.is_pending });
    }
    Ok(found)
}

async fn compare(deps: &Deps, plan: RunId, applies: &[RunId]) -> Result<Omission, RunError> {
    if applies.is_empty() {
        return Ok(Omission::All);
    }
    let (mut planned, mut applied) = (Effects::default(), Effects::default());
    let mut is_read = applies.len() <= APPLIES_MAX && read(deps, plan, &mut planned).await?;
    for run in applies {
        is_read = is_read && read(deps, *run, &mut applied).await?;
    }
    Ok(if is_read { planned.omitted_by(&applied) } else { Omission::Unknown })
}

/// False if the plan has expired.
async fn read(deps: &Deps, run: RunId, effects: &mut Effects) -> Result<bool, RunError> {
    let parts = effect(&deps.db.conn().await?, run).await?.map(|effect| effect.parts).unwrap_or_default();
    visit_changes(deps, run, |one| effects.add(one, &parts)).await
}
