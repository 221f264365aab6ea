//! An admin's decision that another backend, another state or no state at all is right for a workspace.

use serde::Deserialize;
use serde_json::json;

use crate::Deps;
use crate::delivery::runs::{RunError, store};
use crate::formats::ids::{RunId, WorkspaceId};
use crate::formats::protocol::RunPhase;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::Tx;
use crate::state_backend::tfstates::external;
use crate::state_backend::tfstates::pins::{self, Found};
use crate::targets::workspaces::{self, Workspace};

/// Request to accept the backend of a workspace whose state is external. Set exactly one field.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BackendAcceptance {
    /// Pins the backend and state that this run of the workspace found, even if the state is empty.
    #[serde(default)]
    pub run_id: Option<RunId>,
    /// Declares a new stack: the next run of the tracked branch may pin a backend without a state. Only before the first pin.
    #[serde(default)]
    pub start_empty: bool,
}

/// Replaces the workspace's pin.
#[plumbline_macros::boxed]
pub async fn accept(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    acceptance: &BackendAcceptance,
) -> Result<Workspace, RunError> {
    ctx.require(Permission::AdministerState)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let workspace =
        workspaces::service::lock(&tx, ctx.scope, id).await?.ok_or(RunError::NotFound("workspace"))?;
    business_units::service::require_in_use::<RunError>(&tx, ctx, workspace.business_unit_id).await?;
    if !workspace.backend.is_external() {
        return Err(invalid("id", "Plumbline stores this workspace's state; see `plumb workspace adopt`"));
    }
    external::lock_choices(&tx, workspace.business_unit_id).await?;
    let before = external::find_pin(&tx, id).await?;
    let pinned = before.as_ref().and_then(|pin| pin.location.as_ref());
    let found = match (acceptance.run_id, acceptance.start_empty) {
        (Some(run), false) => Some(found_by(&tx, &workspace, run).await?),
        (None, true) if pinned.is_none() => None,
        (None, true) => {
            return Err(invalid(
                "start_empty",
                "a backend is pinned already; plan, then accept what that run found",
            ));
        }
        _ => return Err(invalid("run_id", "set either run_id or start_empty")),
    };
    // A state that is pinned already keeps its lineage, also if a destroy has emptied it.
    let is_known = |found: &Found| pinned.is_some() && pins::mismatch(before.as_ref(), found).is_none();
    if !found.as_ref().is_some_and(is_known) {
        let (location, lineage) =
            found.as_ref().map(|found| (&found.location, found.lineage_to_pin())).unzip();
        external::set_pin(&tx, id, location, lineage.flatten()).await?;
        external::set_confirmed(&tx, id, false).await?;
    }
    if let Some(found) = &found {
        external::choose(&tx, workspace.business_unit_id, id, &found.location).await?;
    }
    if !is_overtaken(&tx, id, acceptance.run_id.zip(found.as_ref())).await? {
        external::set_unaccepted(&tx, id, None).await?;
    }
    let details = json!({
        "from": { "location": pinned.map(ToString::to_string), "lineage": before.as_ref().map(|pin| &pin.lineage) },
        "to": found.as_ref().map(|found| json!({ "location": found.location.to_string(), "lineage": found.lineage_to_pin() })),
        "start_empty": found.as_ref().is_none_or(|found| found.is_empty),
    });
    let entry = Entry::new(
        Some(workspace.business_unit_id),
        ctx.actor.clone(),
        Action::StateAcceptBackend,
        "tfstate",
        id,
        details,
    );
    audit::service::record(&tx, &entry.in_workspace(id).in_run(acceptance.run_id)).await?;
    tx.commit().await?;
    Ok(workspace)
}

/// Whether a later run of the tracked branch has found something else, which still awaits a decision.
async fn is_overtaken(
    tx: &Tx<'_>,
    id: WorkspaceId,
    accepted: Option<(RunId, &Found)>,
) -> Result<bool, RunError> {
    let awaiting = external::views(tx, vec![id]).await?.remove(&id).and_then(|view| view.unaccepted);
    Ok(awaiting.zip(accepted).is_some_and(|(later, (run, found))| {
        later.run_id.0 > run.0
            && (later.location, later.is_empty) != (found.location.to_string(), found.is_empty)
    }))
}

async fn found_by(tx: &Tx<'_>, workspace: &Workspace, id: RunId) -> Result<Found, RunError> {
    let run = store::find(tx, Some(workspace.business_unit_id), id).await?;
    let run = run.filter(|run| run.run.workspace_id == workspace.id).ok_or(RunError::NotFound("run"))?;
    // What it found is outdated, and if it was empty, accepting it would let the state disappear unnoticed.
    if store::external::has_applied_since(tx, run.run.id).await? {
        return Err(invalid("run_id", "an apply has begun since this run; plan again, and accept that run"));
    }
    let found = store::external::find_found(tx, id, RunPhase::Plan).await?;
    found.ok_or_else(|| invalid("run_id", "this run has not reported a backend"))
}

fn invalid(field: &str, reason: &str) -> RunError {
    RunError::Invalid { field: field.into(), reason: reason.into() }
}
