//! Reads runs for clients of the HCP Terraform API.

mod log_tokens;
pub mod logs;

use std::collections::HashMap;

use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::remote::{RemoteRun, RemoteStatus, offers_confirmation};
use crate::delivery::runs::service::records::access::operation_for;
use crate::delivery::runs::store::{self, StoredRun};
use crate::formats::ids::{RunId, WorkspaceId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::grants::{self, Operation};

/// The newest runs of a workspace that can be listed.
const LISTED_MAX: i64 = 10_000;

/// One run.
pub async fn get(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<RemoteRun, RunError> {
    get_all(deps, ctx, vec![id]).await?.pop().ok_or(RunError::NotFound("run"))
}

/// Those of the runs that the caller can read, newest first.
#[plumbline_macros::boxed]
pub async fn get_all(deps: &Deps, ctx: &Ctx, ids: Vec<RunId>) -> Result<Vec<RemoteRun>, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let mut found = store::remote::find_all(&conn, ids).await?;
    found.retain(|StoredRun { run, .. }| {
        ctx.scope.unit().is_none_or(|unit| unit == run.business_unit_id) && ctx.reaches(run.workspace_id)
    });
    let mut workspaces = Vec::from_iter(found.iter().map(|stored| stored.run.workspace_id));
    workspaces.dedup();
    let allowed = grants::service::operations(&conn, ctx, &workspaces).await?;
    let views = store::views::views(&conn, found.iter().map(|stored| stored.run.clone()).collect()).await?;
    let mut costs: HashMap<_, _> = views.into_iter().map(|view| (view.run.id, view.cost_change)).collect();
    let mut runs = Vec::new();
    for StoredRun { run, remote, upload_id: upload, .. } in found {
        let may =
            |operation: Operation| allowed.get(&run.workspace_id).is_some_and(|all| all.contains(&operation));
        let (may_approve, may_cancel) = (may(Operation::Approve), may(operation_for(run.command)));
        let cost_change = costs.remove(&run.id).flatten();
        let is_confirmable = offers_confirmation(&run, remote, ctx.now);
        runs.push(RemoteRun { run, remote, upload, cost_change, is_confirmable, may_approve, may_cancel });
    }
    Ok(runs)
}

/// The IDs and reported statuses of a workspace's runs, newest first.
pub async fn statuses(
    deps: &Deps,
    ctx: &Ctx,
    workspace: WorkspaceId,
) -> Result<Vec<(RunId, RemoteStatus)>, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    Ok(store::remote::statuses(&conn, ctx.scope.unit(), workspace, LISTED_MAX).await?)
}
