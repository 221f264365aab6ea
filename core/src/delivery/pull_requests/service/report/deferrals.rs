//! Finds the plans that failed only because an upstream workspace of the same pull request has not been applied yet.

use std::collections::BTreeMap;

use crate::Deps;
use crate::delivery::pull_requests::deferrals::Awaited;
use crate::delivery::pull_requests::model::ReportRow;
use crate::delivery::pull_requests::store;
use crate::delivery::runs::{EndReason, RunError, RunStatus, plans};
use crate::formats::ids::{PullRequestId, RunId, WorkspaceId};
use crate::formats::notices::Notices;

/// Sets `is_deferred`. `notices` has the notices of the plans that are not in their rows.
pub(super) async fn mark(
    deps: &Deps,
    id: PullRequestId,
    rows: &mut [ReportRow],
    notices: &std::collections::HashMap<RunId, Notices>,
) -> Result<(), RunError> {
    let has_failed = |row: &&ReportRow| {
        let plan = row.plan.as_ref();
        plan.is_some_and(|plan| {
            plan.status == RunStatus::Failed && plan.status_reason == Some(EndReason::Error)
        })
    };
    let failed = Vec::from_iter(rows.iter().filter(has_failed).map(|row| row.workspace.workspace_id));
    if failed.is_empty() {
        return Ok(());
    }
    let pairs = store::dependencies::upstreams(&deps.db.conn().await?, id, failed).await?;
    let mut outputs: BTreeMap<RunId, Vec<String>> = BTreeMap::new();
    let mut awaited: BTreeMap<WorkspaceId, Awaited> = BTreeMap::new();
    for pair in &pairs {
        let plan = pair.plan;
        let one = awaited.entry(pair.downstream_id).or_default();
        if pair.is_planned {
            let written = match outputs.get(&plan) {
                Some(known) => known.clone(),
                None => plans::written_outputs(deps, plan).await?,
            };
            one.has_first_state |= pair.lacks_state;
            one.outputs.extend(written.iter().cloned());
            outputs.insert(plan, written);
        }
    }
    // Each round defers one more workspace, which can explain the failures downstream of it.
    while let Some(row) = rows.iter_mut().find(|row| {
        let errors = row.workspace.plan_run_id.and_then(|plan| notices.get(&plan)).unwrap_or(&row.notices);
        !row.is_deferred && awaited.get(&row.workspace.workspace_id).is_some_and(|one| one.explains(errors))
    }) {
        row.is_deferred = true;
        for pair in pairs.iter().filter(|pair| pair.id == row.workspace.workspace_id) {
            awaited.entry(pair.downstream_id).or_default().has_unknown_outputs = true;
        }
    }
    Ok(())
}
