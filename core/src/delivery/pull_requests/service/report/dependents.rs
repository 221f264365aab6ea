//! Finds the workspaces that are planned again because a pull request changes the outputs of a workspace they depend on.

use crate::delivery::pull_requests::model::{FollowUp, FollowUpProgress, PullRequest, ReportRow};
use crate::delivery::pull_requests::store::{self, Stored};
use crate::delivery::repositories::ApplyMode;
use crate::delivery::runs::{self, RunError, RunStatus};
use crate::formats::forges::PullRequestStatus;
use crate::platform::db::Query;

/// Sorted by name. Leaves out what `rows` already show.
pub(super) async fn follow_ups(
    query: &impl Query,
    stored: &Stored,
    pull: &PullRequest,
    rows: &[ReportRow],
) -> Result<Vec<FollowUp>, RunError> {
    let applies = rows.iter().filter_map(|row| row.apply.as_ref());
    let applied = Vec::from_iter(applies.filter(|run| run.status == RunStatus::Applied).map(|run| run.id));
    let changing = rows.iter().filter(|row| will_change_outputs(row, stored.is_landed));
    let changing = Vec::from_iter(changing.map(|row| row.workspace.workspace_id));
    if pull.status == PullRequestStatus::Closed || (applied.is_empty() && changing.is_empty()) {
        return Ok(Vec::new());
    }
    let found =
        store::dependencies::followers(query, pull.business_unit_id, applied, changing, pull.id).await?;
    if found.is_empty() {
        return Ok(Vec::new());
    }
    let ids = found.iter().filter_map(|one| one.run_id);
    let runs = runs::service::find_all(query, ids.collect()).await?;
    let follow_ups = found.iter().filter_map(|one| {
        let own = rows.iter().find(|row| row.workspace.workspace_id == one.id);
        let own_apply = own.and_then(|row| row.apply.as_ref());
        let progress = match runs.iter().find(|run| Some(run.id) == one.run_id) {
            // The pull request's own run reads the outputs.
            _ if own.is_some() && !stored.is_landed => return None,
            _ if own_apply.is_some_and(|run| run.status == RunStatus::Pending) => return None,
            _ if one.is_queued => FollowUpProgress::Queued,
            Some(run) if own_apply.is_some_and(|own| own.id >= run.id) => return None,
            Some(run) => FollowUpProgress::Started(Box::new(run.clone())),
            None if own.is_some() => return None,
            None => FollowUpProgress::Expected,
        };
        Some(FollowUp { name: one.name.clone(), progress })
    });
    Ok(follow_ups.collect())
}

fn will_change_outputs(row: &ReportRow, is_landed: bool) -> bool {
    let run = row.apply.as_ref().or(row.plan.as_ref().filter(|_| !is_landed));
    row.workspace.apply_mode != ApplyMode::PlanOnly
        && run.is_some_and(|run| {
            matches!(run.status, RunStatus::Planned | RunStatus::AwaitingApproval | RunStatus::Applying)
                && run.plan_summary.as_ref().is_some_and(|summary| summary.outputs > 0)
        })
}
