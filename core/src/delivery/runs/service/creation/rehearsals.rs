//! The runs of a rehearsal, which end without a plan.

use serde_json::json;
use uuid::Uuid;

use super::{Asker, Origin, create_in};
use crate::Deps;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::ending::drift;
use crate::delivery::runs::service::records::{self, leases};
use crate::delivery::runs::{NewRun, RunError, RunStatus, StepPhase, store};
use crate::formats::ids::RunId;
use crate::formats::protocol::RunCommand;
use crate::formats::protocol::rehearsals::Upgrade;
use crate::platform::access::Actor;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::audit::{self, Action};
use crate::platform::db::Tx;
use crate::platform::tasks::{self, FinishedOutcome};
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
    let new = NewRun { command: RunCommand::Plan, message, ..NewRun::drift_check(workspace.id) };
    let asker = Asker {
        run_id: deps.ids.mint(),
        actor: Actor::System,
        traceparent: None,
        details: json!({ "rehearsal_id": rehearsal }),
        authors: Vec::new(),
    };
    Ok(create_in(tx, deps, workspace, asker, &new, &Origin::new(Source::Rehearsal)).await?.id)
}

/// Why the comparison of an executor's run proves nothing: a summary and its detail. Locks the workspace and the run.
pub(crate) async fn find_doubt(
    tx: &Tx<'_>,
    caller: &ExecutorCaller,
) -> Result<Option<(&'static str, Option<String>)>, RunError> {
    let (run, workspace) = leases::lock_both(tx, caller).await?;
    if drift::was_disturbed(tx, &run, &workspace.ok_or(RunError::NotFound("workspace"))?).await? {
        return Ok(Some(("an apply or a state change overlapped the plans", None)));
    }
    Ok(drift::doubt_in(tx, &run.run)
        .await?
        .map(|notice| ("the current plan is in doubt", Some(notice.summary))))
}

/// The run gets no `planned_at`, so no statement takes it for a plan.
pub(crate) async fn finish(tx: &Tx<'_>, deps: &Deps, caller: &ExecutorCaller) -> Result<(), RunError> {
    let run = leases::lock(tx, caller).await?.run;
    let (from, to) = (run.status, RunStatus::Planned);
    if !store::end(tx, run.id, to, None, None).await? {
        return Err(RunError::IllegalMove { from, to });
    }
    store::steps::close_phase(tx, run.id, StepPhase::Plan).await?;
    tasks::service::finish(tx, caller.lease, FinishedOutcome::Done, None, None).await?;
    drift::release_slot(tx, deps.ids, &run).await?;
    let details = json!({ "status": to, "commit": run.commit_sha });
    audit::service::record(tx, &records::entry(&run, Actor::System, Action::RunPlanned, details)).await?;
    Ok(())
}
