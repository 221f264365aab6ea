//! The runs of a state check, which end without a plan.

use std::time::Duration;

use super::{Origin, create};
use crate::Deps;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::ending;
use crate::delivery::runs::service::records::leases;
use crate::delivery::runs::{NewRun, Run, RunError, RunStatus, store};
use crate::formats::protocol::RunCommand;
use crate::platform::access::Ctx;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::Tx;
use crate::targets::workspaces::Workspace;

pub(crate) const WORKSPACE_NAME: &str = "state-check";

pub(crate) async fn trigger(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    workspace: &Workspace,
    commit: &str,
) -> Result<Run, RunError> {
    let new = NewRun {
        message: Some("List the states in the repository's backends".into()),
        ..NewRun::new(workspace.id, RunCommand::Plan)
    };
    create(tx, deps, ctx, &new, &Origin { commit: Some(commit), ..Origin::new(Source::StateCheck) }).await
}

pub(crate) async fn finish(tx: &Tx<'_>, caller: &ExecutorCaller) -> Result<(), RunError> {
    let mut run = leases::lock(tx, caller).await?;
    if run.run.source() != Source::StateCheck {
        return Err(RunError::NotFound("state check"));
    }
    let (from, to) = (run.run.status, RunStatus::Planned);
    store::plans::finish(tx, &mut run, to, Duration::ZERO)
        .await?
        .ok_or(RunError::IllegalMove { from, to })?;
    ending::close_without_plan(tx, caller, &run.run).await
}

/// The workspace of a check has no state, and is about to be deleted.
pub(super) async fn refuse_other_runs(
    tx: &Tx<'_>,
    workspace: &Workspace,
    source: Source,
) -> Result<(), RunError> {
    let may_be_other = source != Source::StateCheck && workspace.name == WORKSPACE_NAME;
    if may_be_other && store::insertion::is_check_workspace(tx, workspace.id).await? {
        let reason = "belongs to a state check; import the stacks to run them".into();
        return Err(RunError::Invalid { field: "workspace_id".into(), reason });
    }
    Ok(())
}
