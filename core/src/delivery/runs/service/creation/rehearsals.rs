//! The runs of a rehearsal, which end without a plan.

use serde_json::json;
use uuid::Uuid;

use super::{Asker, Origin, create_in};
use crate::Deps;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::ending::{self, drift};
use crate::delivery::runs::service::records::leases;
use crate::delivery::runs::{NewRun, RunError, RunStatus, store};
use crate::formats::ids::RunId;
use crate::formats::protocol::RunCommand;
use crate::formats::protocol::rehearsals::Upgrade;
use crate::platform::access::Actor;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::Tx;
use crate::targets::workspaces::Workspace;

/// The caller has locked the workspace, whose unit is in use.
pub(crate) async fn trigger(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    rehearsal: Uuid,
    upgrade: &Upgrade,
) -> Result<RunId, RunError> {
    let message = Some(format!("Rehearsal of {upgrade}"));
    let new = NewRun { message, ..NewRun::new(workspace.id, RunCommand::Plan) };
    let asker = Asker {
        run_id: deps.ids.mint(),
        actor: Actor::System,
        traceparent: None,
        details: json!({ "rehearsal_id": rehearsal }),
        authors: Vec::new(),
    };
    Ok(create_in(tx, deps, workspace, asker, &new, &Origin::new(Source::Rehearsal)).await?.id)
}

/// Ends the run, and returns why its comparison proves nothing, if so: a summary and its detail.
///
/// The run gets no `planned_at`, so no statement takes it for a plan.
pub(crate) async fn finish(
    tx: &Tx<'_>,
    deps: &Deps,
    caller: &ExecutorCaller,
) -> Result<Option<(&'static str, Option<String>)>, RunError> {
    let (stored, workspace) = leases::lock_both(tx, caller).await?;
    let (run, workspace) = (&stored.run, workspace.ok_or(RunError::NotFound("workspace"))?);
    if run.source() != Source::Rehearsal {
        return Err(RunError::NotFound("rehearsal"));
    }
    let doubt = if drift::was_disturbed(tx, &stored, &workspace).await? {
        Some(("an apply or a state change overlapped the plans", None))
    } else {
        drift::doubt_in(tx, run).await?.map(|notice| ("the current plan is in doubt", Some(notice.summary)))
    };
    if !store::end(tx, run.id, RunStatus::Planned, None, None).await? {
        return Err(RunError::IllegalMove { from: run.status, to: RunStatus::Planned });
    }
    ending::close_without_plan(tx, caller, run).await?;
    drift::release_slot(tx, deps.ids, run).await?;
    Ok(doubt)
}
