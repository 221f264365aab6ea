//! Finds the outputs that a pull request removes from a workspace on which others depend.
//!
//! A run reads all outputs of a workspace at once, so Plumbline does not know which of them it uses. The result is therefore a
//! warning: a failed status would make it impossible to remove an output that nothing reads.

use crate::Deps;
use crate::delivery::pull_requests::model::{Dependent, RemovedOutputs, ReportRow};
use crate::delivery::pull_requests::store;
use crate::delivery::runs::{Run, RunError, plans};
use crate::formats::ids::{PullRequestId, RunId};

/// Sets `removed_outputs`.
pub(super) async fn mark(deps: &Deps, id: PullRequestId, rows: &mut [ReportRow]) -> Result<(), RunError> {
    let changing = rows.iter().filter(|row| row.workspace.is_removed || output_plan(row).is_some());
    let changing = Vec::from_iter(changing.map(|row| row.workspace.workspace_id));
    if changing.is_empty() {
        return Ok(());
    }
    let pairs = store::dependencies::dependents(&deps.db.conn().await?, id, changing).await?;
    for row in rows {
        let own = pairs.iter().filter(|pair| pair.upstream_id == row.workspace.workspace_id);
        let dependents = Vec::from_iter(
            own.map(|pair| Dependent { name: pair.name.clone(), is_affected: pair.is_affected }),
        );
        let names = match output_plan(row) {
            _ if dependents.is_empty() => continue,
            Some(plan) => plans::deleted_outputs(deps, plan).await?,
            None => Vec::new(),
        };
        let is_notable = row.workspace.is_removed || !names.is_empty();
        row.removed_outputs = is_notable.then_some(RemovedOutputs { names, dependents });
    }
    Ok(())
}

/// The latest run with a plan, if that plan changes an output.
fn output_plan(row: &ReportRow) -> Option<RunId> {
    let run: &Run = row.apply.iter().chain(&row.plan).find(|run| run.has_changes.is_some())?;
    run.plan_summary.as_ref().is_some_and(|summary| summary.outputs > 0).then_some(run.id)
}
