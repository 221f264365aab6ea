//! Finds workspaces by how their latest run stands.

use super::store::{self, Reach};
use crate::Deps;
use crate::delivery::runs::{EndReason, RunStatus};
use crate::formats::ids::WorkspaceId;
use crate::platform::access::{Ctx, Permission};
use crate::targets::workspaces::{InvalidField, WorkspaceError};

/// The workspaces that the caller can access whose latest run has this status or status reason, or for `none`, that have no
/// run. A finished drift check also matches `drift_found` or `no_changes`. `among` limits the search.
#[plumbline_macros::boxed]
pub(crate) async fn find(
    deps: &Deps,
    ctx: &Ctx,
    word: &str,
    among: Option<Vec<WorkspaceId>>,
) -> Result<Vec<WorkspaceId>, WorkspaceError> {
    ctx.require(Permission::Read)?;
    if !["none", "drift_found"].contains(&word)
        && RunStatus::parse(word).is_none()
        && EndReason::parse(word).is_none()
    {
        return Err(InvalidField::new(
            "last_run",
            "must be a run status, a status reason, drift_found or none",
        )
        .into());
    }
    let workspaces = match among {
        Some(ids) => Some(ids.into_iter().filter(|id| ctx.reaches(*id)).map(|id| id.0).collect()),
        None => ctx.workspaces_param(),
    };
    let conn = deps.db.conn().await?;
    Ok(store::with_last_run(&conn, &Reach { unit: ctx.scope.unit(), workspaces }, word).await?)
}
