//! Adds what the runs have reported to the rows of a report.

use std::collections::HashMap;

use crate::Deps;
use crate::delivery::pull_requests::model::{Detail, ReportRow};
use crate::delivery::pull_requests::store;
use crate::delivery::runs::{self, EndReason, RunError, RunStatus, plans};
use crate::formats::ids::{PullRequestId, RunId};
use crate::formats::notices::{NEW_STATE, Notices, OUTDATED_BASE_CODE};
use crate::platform::db::Query;

/// Workspaces whose changes are read: as many as are planned automatically.
const DETAILED_ROWS_MAX: usize = 50;

/// Moves the notices of each row's current run into the row.
pub(super) async fn add_notices(
    query: &impl Query,
    rows: &mut [ReportRow],
    notices: &mut HashMap<RunId, Notices>,
) -> Result<(), RunError> {
    let mut computed =
        runs::notices::computed(query, &Vec::from_iter(rows.iter().filter_map(ReportRow::current))).await?;
    for row in rows {
        let current = row.current().and_then(|run| computed.remove(&run.id)).unwrap_or_default();
        row.notices = row.current().and_then(|run| notices.remove(&run.id)).unwrap_or_default();
        row.notices.notices.extend(current);
        // The comment has its own notes about a hold and a refused base, which public repositories get too.
        let is_held = row.held_by.is_some();
        row.has_outdated_base =
            row.notices.notices.iter().any(|one| one.code == OUTDATED_BASE_CODE && one.is_error());
        row.notices
            .notices
            .retain(|notice| notice.code != OUTDATED_BASE_CODE || !(is_held || notice.is_error()));
        if row.current().is_some_and(|run| run.approved_at.is_some()) {
            row.notices.notices.retain(|notice| notice.code != NEW_STATE);
        }
    }
    Ok(())
}

/// Adds the cost, the effects and the attribution of each finished plan, and what a failed apply has changed.
pub(super) async fn add_facts(
    query: &impl Query,
    pull: PullRequestId,
    rows: &mut [ReportRow],
) -> Result<(), RunError> {
    let planned = |row: &ReportRow| row.shown().filter(|run| run.approval_digest.is_some()).map(|run| run.id);
    let ids = Vec::from_iter(rows.iter().filter_map(planned));
    if ids.is_empty() {
        return Ok(());
    }
    let mut costs = store::reports::costs(query, ids.clone()).await?;
    let mut attributions = store::reports::attributions(query, pull, ids.clone()).await?;
    for (id, effects, history) in runs::service::effects_and_histories(query, ids).await? {
        let Some(row) = rows.iter_mut().find(|row| planned(row) == Some(id)) else { continue };
        (row.effects, row.history, row.cost) = (effects, Some(history), costs.remove(&id));
        row.attribution = attributions.remove(&id).unwrap_or_default();
        if let Some(failed) = row.apply.as_ref().filter(|run| run.status == RunStatus::Failed) {
            let mut reports = runs::service::resource_reports(query, failed.id).await?;
            reports.retain(|one| one.write.completed > 0 || one.delete.completed > 0);
            row.completed = reports.into_iter().map(|one| one.address).collect();
            row.completed.sort();
        }
    }
    Ok(())
}

/// Adds the early diffs of the runs that are still planning.
pub(super) async fn add_early_diffs(
    query: &impl Query,
    detail: Detail,
    rows: &mut [ReportRow],
) -> Result<(), RunError> {
    let planning = |row: &ReportRow| {
        let run = row.shown().filter(|run| matches!(run.status, RunStatus::Running | RunStatus::Planning))?;
        (row.detail(detail) != Detail::Counts).then_some(run.id)
    };
    let ids = Vec::from_iter(rows.iter().filter_map(planning).take(DETAILED_ROWS_MAX));
    if ids.is_empty() {
        return Ok(());
    }
    let mut diffs = runs::service::early_diffs::of_runs(query, ids).await?;
    for row in rows {
        if let Some(diff) = planning(row).and_then(|id| diffs.remove(&id)) {
            (row.changes, row.changes_left_out, row.is_preliminary) =
                (diff.changes, diff.omitted as usize, true);
        }
    }
    Ok(())
}

/// A finding's message can quote values, so only a comment with attribute diffs gets them.
pub(super) async fn add_findings(
    deps: &Deps,
    detail: Detail,
    rows: &mut [ReportRow],
) -> Result<(), RunError> {
    let stopped = rows.iter_mut().filter_map(|row| {
        let run = row.current().filter(|run| run.status_reason == Some(EndReason::GateClosed))?.id;
        (row.detail(detail) == Detail::Diffs).then_some((run, row))
    });
    for (run, row) in Vec::from_iter(stopped.take(DETAILED_ROWS_MAX)) {
        row.findings = runs::gates::blocking_findings(deps, run).await?;
    }
    Ok(())
}

/// A plan whose changes are not read, or have expired, has `changes_left_out` but no changes.
pub(super) async fn add_changes(deps: &Deps, detail: Detail, rows: &mut [ReportRow]) -> Result<(), RunError> {
    let shown = |row: &ReportRow| {
        let run = row
            .shown()
            .filter(|run| run.has_changes == Some(true) && row.detail(detail) != Detail::Counts)?;
        Some((std::cmp::Reverse(run.risk), run.id))
    };
    let mut wanted = Vec::from_iter(rows.iter().enumerate().filter_map(|(at, row)| Some((shown(row)?, at))));
    wanted.sort();
    for (rank, ((_, run), at)) in wanted.into_iter().enumerate() {
        let row = &mut rows[at];
        if rank < DETAILED_ROWS_MAX {
            (row.changes, row.changes_left_out) = plans::first_changes(deps, run).await?;
        }
        row.changes_left_out = row.changes_left_out.max(usize::from(row.changes.is_empty()));
    }
    Ok(())
}
