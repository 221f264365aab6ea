//! Where `terraform plan` and `terraform apply` run for a configuration with a `cloud` block. The mode only instructs
//! the client: who can write state is decided by `state_writes`, and other runs are not affected.

use serde_json::json;

use super::{InvalidField, StateWrites, Workspace, WorkspaceError, WorkspaceKind, service, store};
use crate::Deps;
use crate::formats::ids::WorkspaceId;
use crate::formats::text::words;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::business_units;
use crate::platform::db::{Query, Tx};

words! {
    /// Where Terraform runs for a configuration with a `cloud` block.
    ExecutionMode {
        /// In a Plumbline run, with gates and approvals.
        Remote => "remote",
        /// On the user's machine, without gates or approvals. Plumbline only stores and locks the state.
        Local => "local",
    }
}

impl ExecutionMode {
    /// Refuses local execution where its result could not be stored.
    pub fn check(self, workspace: &Workspace) -> Result<(), InvalidField> {
        let reason = match (self, workspace.kind, workspace.state_writes) {
            (Self::Remote, ..) | (Self::Local, WorkspaceKind::Terraform, StateWrites::RunsAndPeople) => {
                return Ok(());
            }
            (Self::Local, WorkspaceKind::Helm, _) => "applies only to Terraform workspaces",
            (Self::Local, WorkspaceKind::Terraform, StateWrites::RunsOnly) => {
                "local execution writes state outside runs; first allow state writes by users, in the workspace's \
                 settings or with `--state-writes runs_and_people`"
            }
        };
        Err(InvalidField::new("execution_mode", reason))
    }
}

/// Changes a workspace's mode.
#[plumbline_macros::boxed]
pub async fn set(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    mode: ExecutionMode,
) -> Result<Workspace, WorkspaceError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let workspace = set_in(&tx, ctx, id, mode).await?;
    tx.commit().await?;
    Ok(workspace)
}

const SET: &str = "
    UPDATE workspaces SET execution_mode = $2, version = version + 1, updated_at = plumbline_now()
    WHERE id = $1 AND execution_mode <> $2";

/// [`set`] in the caller's transaction.
pub async fn set_in(
    tx: &Tx<'_>,
    ctx: &Ctx,
    id: WorkspaceId,
    mode: ExecutionMode,
) -> Result<Workspace, WorkspaceError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let workspace = store::lock(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    business_units::service::require_in_use::<WorkspaceError>(tx, ctx, workspace.business_unit_id).await?;
    mode.check(&workspace)?;
    let is_changed = tx.execute(SET, &[&id, &mode.as_str()]).await? == 1;
    let after = store::find(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    let changed = Vec::from_iter(is_changed.then_some("execution_mode"));
    let details = json!({ "changed": changed, "execution_mode": mode });
    audit::service::record(tx, &service::entry(ctx, Action::WorkspaceUpdate, &after, details)).await?;
    Ok(after)
}
