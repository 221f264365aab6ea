//! Finds the plans that failed only because an upstream workspace of the same pull request has not been applied yet.

use std::collections::BTreeMap;

use super::model::ReportRow;
use crate::Deps;
use crate::delivery::runs::{EndReason, RunError, RunStatus, plans};
use crate::formats::ids::{PullRequestId, RunId, WorkspaceId};
use crate::formats::notices::{Notice, Notices};
use crate::platform::db::Query as _;

// An upstream workspace that was applied before the failed plan began cannot explain the failure.
const UPSTREAMS: &str = "
    WITH RECURSIVE upstream (workspace_id, id) AS (
        SELECT id, unnest(depends_on) FROM workspaces WHERE id = ANY ($2)
        UNION SELECT upstream.workspace_id, unnest(w.depends_on) FROM upstream JOIN workspaces w ON w.id = upstream.id)
    SELECT upstream.workspace_id, upstream.id, plan.id, plan.status = 'planned', plan.base_serial IS NULL
    FROM upstream
    JOIN pull_request_workspaces own ON own.pull_request_id = $1 AND own.workspace_id = upstream.workspace_id
    JOIN runs failed ON failed.id = own.plan_run_id
    JOIN pull_request_workspaces l ON l.pull_request_id = $1 AND l.workspace_id = upstream.id
    JOIN runs plan ON plan.id = l.plan_run_id
    WHERE NOT EXISTS (
        SELECT 1 FROM runs r WHERE r.id = l.apply_run_id AND r.status = 'applied' AND r.completed_at < failed.created_at)";

/// What the upstream workspaces of one workspace will provide once they are applied.
#[derive(Default)]
pub(super) struct Awaited {
    pub(super) outputs: Vec<String>,
    /// Whether one of them has no state yet.
    pub(super) has_first_state: bool,
    /// Whether one of them is deferred too, so that its outputs are unknown.
    pub(super) has_unknown_outputs: bool,
}

impl Awaited {
    /// Whether there are errors, and the applies can resolve all of them. A misspelled output is not deferred.
    pub(super) fn explains(&self, notices: &Notices) -> bool {
        let mut errors = notices.notices.iter().filter(|notice| notice.is_error()).peekable();
        notices.notices_omitted == 0 && errors.peek().is_some() && errors.all(|error| self.resolves(error))
    }

    fn resolves(&self, error: &Notice) -> bool {
        let detail = error.detail.as_deref().unwrap_or_default();
        let is_direct = detail.contains("data.terraform_remote_state.");
        let names = |name: &String| {
            let forms =
                [format!("named \"{name}\""), format!("[\"{name}\"]"), format!(".outputs.{name} is ")];
            forms.iter().any(|form| detail.contains(form))
        };
        match error.summary.as_str() {
            "Unable to find remote state" => self.has_first_state,
            "Unsupported attribute" | "Invalid index" if is_direct && self.has_unknown_outputs => true,
            // The outputs are often assigned to a local value first.
            "Unsupported attribute" | "Invalid index" => {
                (is_direct || detail.contains("│ local.")) && self.outputs.iter().any(names)
            }
            _ => false,
        }
    }
}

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
    let pairs = deps.db.conn().await?.query(UPSTREAMS, &[&id, &failed]).await?;
    let mut outputs: BTreeMap<RunId, Vec<String>> = BTreeMap::new();
    let mut awaited: BTreeMap<WorkspaceId, Awaited> = BTreeMap::new();
    for pair in &pairs {
        let (plan, is_planned): (RunId, bool) = (pair.get(2), pair.get(3));
        let one = awaited.entry(pair.get(0)).or_default();
        if is_planned {
            let written = match outputs.get(&plan) {
                Some(known) => known.clone(),
                None => plans::written_outputs(deps, plan).await?,
            };
            one.has_first_state |= pair.get::<_, bool>(4);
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
        for pair in pairs.iter().filter(|pair| pair.get::<_, WorkspaceId>(1) == row.workspace.workspace_id) {
            awaited.entry(pair.get(0)).or_default().has_unknown_outputs = true;
        }
    }
    Ok(())
}
