//! Whether another workspace of the business unit has the state that a user is about to make current.
//!
//! States that were copied from one template share a lineage, so their resources decide. Writes through the state protocol are not
//! checked: clients copy a state with them, to move or split it.

use super::bodies::{BodyAt, stream};
use crate::Deps;
use crate::formats::ids::WorkspaceId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::Tx;
use crate::state_backend::tfstates::contents::Objects;
use crate::state_backend::tfstates::store::{self, NewVersion, StateRow};
use crate::state_backend::tfstates::{StateError, StateHead, StateHeld};

/// A new version compared with the states of its lineage. Reading it uses the object store, so the caller holds no
/// connection.
#[derive(Default)]
pub(super) struct Compared {
    /// The workspaces that do not conflict with it.
    distinct: Vec<WorkspaceId>,
    /// The first one that does.
    overlapping: Option<WorkspaceId>,
}

impl Compared {
    /// States that cannot be compared count as the same.
    pub(super) async fn for_adoption(
        deps: &Deps,
        workspace_id: WorkspaceId,
        new: &NewVersion<'_>,
    ) -> Result<Self, StateError> {
        Self::read(deps, workspace_id, new, false).await
    }

    /// For a rollback or a promotion. Only a proven conflict counts.
    pub(super) async fn for_write(
        deps: &Deps,
        workspace_id: WorkspaceId,
        new: &NewVersion<'_>,
    ) -> Result<Self, StateError> {
        let head = store::find_head(&deps.db.conn().await?, workspace_id).await?;
        if changes_lineage(head.as_ref(), new.lineage) {
            Self::read(deps, workspace_id, new, true).await
        } else {
            Ok(Self::default())
        }
    }

    /// `None` if the workspace may get the lineage. That stays true until the transaction ends. The other workspace is
    /// named only if `caller` can read it.
    pub(super) async fn refusal(
        &self,
        tx: &Tx<'_>,
        caller: &Ctx,
        row: &StateRow,
        lineage: &str,
    ) -> Result<Option<StateHeld>, StateError> {
        let holders = store::lock_holders(tx, row.workspace_id, lineage).await?;
        let holder = holders.into_iter().find(|holder| !self.distinct.contains(&holder.id));
        Ok(holder.map(|holder| {
            let is_visible = caller.require(Permission::Read).is_ok() && caller.reaches(holder.id);
            let other = if is_visible {
                format!("the workspace {}", holder.name)
            } else {
                "another workspace".into()
            };
            if self.overlapping == Some(holder.id) { StateHeld::Same(other) } else { StateHeld::Raced(other) }
        }))
    }

    /// [`Self::refusal`], unless the workspace has the lineage already.
    pub(super) async fn write_refusal(
        &self,
        tx: &Tx<'_>,
        caller: &Ctx,
        row: &StateRow,
        lineage: &str,
    ) -> Result<Option<StateHeld>, StateError> {
        if changes_lineage(row.head.as_ref(), lineage) {
            self.refusal(tx, caller, row, lineage).await
        } else {
            Ok(None)
        }
    }

    async fn read(
        deps: &Deps,
        workspace_id: WorkspaceId,
        new: &NewVersion<'_>,
        needs_proof: bool,
    ) -> Result<Self, StateError> {
        let holders = store::list_holders(&deps.db.conn().await?, workspace_id, new.lineage).await?;
        let mut compared = Self::default();
        if holders.is_empty() {
            return Ok(compared);
        }
        let body = BodyAt::open(deps, new.store_id, new.key, new.size_bytes).await?;
        let ours = stream(&body, Objects::read).await?.ok();
        for holder in holders {
            let mut is_distinct =
                needs_proof && holder.head.as_ref().is_none_or(|head| head.sha256 != new.sha256);
            if let (Some(ours), Some(head)) = (&ours, &holder.head) {
                let body = BodyAt::of_head(deps, head).await?;
                if let Ok(theirs) = stream(&body, Objects::read).await? {
                    is_distinct = ours.is_disjoint(&theirs);
                }
            }
            if !is_distinct {
                compared.overlapping = Some(holder.id);
                break;
            }
            compared.distinct.push(holder.id);
        }
        Ok(compared)
    }
}

/// A workspace's first state counts as a change.
fn changes_lineage(head: Option<&StateHead>, lineage: &str) -> bool {
    head.is_none_or(|head| head.lineage != lineage)
}
