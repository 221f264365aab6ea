//! Stores the dependencies and the output sharing of a branch's Terragrunt units, at the end of an import, and the
//! dependencies that a run has found.

use std::collections::BTreeSet;

use serde_json::json;

use super::service::Payload;
use super::unit_edges::{self, Graph};
use super::{UpdatedDependencies, store};
use crate::formats::ids::{RunId, WorkspaceId};
use crate::platform::access::{Actor, Scope};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, ClaimedTask};
use crate::targets::workspaces;
use crate::targets::workspaces::imports::ImportError;

/// Returns the workspaces that existed before and whose dependencies differ from the code's.
pub(super) async fn update(
    tx: &Tx<'_>,
    task: &ClaimedTask,
    payload: &Payload,
    branch: &str,
    graph: &Graph,
    created: &BTreeSet<WorkspaceId>,
) -> Result<Vec<UpdatedDependencies>, ImportError> {
    let unit = task.business_unit_id;
    // Every edit of `depends_on` takes this lock, so that two of them cannot each add half of a cycle.
    business_units::service::lock(tx, unit).await?;
    let nodes = store::list_nodes(tx, unit, &payload.repo_url, branch).await?;
    let changes = unit_edges::reconcile(graph, &nodes, created);
    let rows =
        changes.updated.iter().map(|(one, depends_on)| json!({ "id": one.id, "depends_on": depends_on }));
    let changed = store::set_dependencies(tx, unit, &rows.collect()).await?;
    tasks::service::lock_held(tx, task.lease).await?;
    let by = payload.actor.user_id();
    for (id, details) in store::edit_consumers(tx, unit, by, &changes.shared, &changes.unshared).await? {
        let entry = Entry::new(Some(unit), payload.actor.clone(), Action::StateShare, "tfstate", id, details);
        audit::service::record(tx, &entry.in_workspace(id)).await?;
    }
    for (one, depends_on) in changes.updated.iter().filter(|(one, _)| changed.contains(&one.id)) {
        let (actor, details) = (payload.actor.clone(), json!({ "depends_on": depends_on }));
        let entry = Entry::new(Some(unit), actor, Action::WorkspaceUpdate, "workspace", one.id, details);
        audit::service::record(tx, &entry.in_workspace(one.id)).await?;
    }
    Ok(changes.updated.into_iter().map(|(one, _)| one).collect())
}

/// Makes the code's edits from `before` to `now` in a unit's `depends_on`, and shares no outputs. Returns the new upstream
/// workspaces. The caller has locked the business unit.
pub(crate) async fn follow_unit(
    tx: &Tx<'_>,
    (id, run): (WorkspaceId, RunId),
    before: &BTreeSet<String>,
    now: BTreeSet<String>,
) -> Result<Vec<WorkspaceId>, DbError> {
    let Some(workspace) = workspaces::service::lock(tx, Scope::All, id).await? else { return Ok(Vec::new()) };
    let unit = workspace.business_unit_id;
    let nodes = store::list_nodes(tx, unit, &workspace.repo_url, &workspace.repo_ref).await?;
    let old = nodes.iter().find(|node| node.id == id).map(|node| node.depends_on.clone()).unwrap_or_default();
    let mut new = unit_edges::follow(nodes, id, before, now);
    if new != old {
        store::set_dependencies(tx, unit, &json!([{ "id": id, "depends_on": new }])).await?;
        let details = json!({ "depends_on": new });
        let entry = Entry::new(Some(unit), Actor::System, Action::WorkspaceUpdate, "workspace", id, details);
        audit::service::record(tx, &entry.in_workspace(id).in_run(run)).await?;
    }
    new.retain(|id| !old.contains(id));
    Ok(new)
}
