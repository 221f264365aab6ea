//! Changes of where a workspace's state is stored, none of which may leave a state behind.
//!
//! An external state becomes a managed one only by an adoption, and a managed one never becomes external.

use crate::formats::ids::WorkspaceId;
use crate::platform::db::{DbError, Tx};
use crate::state_backend::tfstates::{external, store};
use crate::targets::workspaces::backends::{self, Backend, StateMode};
use crate::targets::workspaces::{InvalidField, WorkspaceError};

/// Follows an edit of a workspace's `state_mode` in its transaction, or refuses it. The caller has locked the workspace.
pub(crate) async fn follow_mode(tx: &Tx<'_>, id: WorkspaceId, to: StateMode) -> Result<(), WorkspaceError> {
    require_no_state(tx, id, to).await?;
    Ok(external::remove_pin(tx, id).await?)
}

/// Makes an external state a managed one, in the transaction that adopts it. The caller has locked the workspace, then its
/// state, and audits the adoption. Runs that were created before can no longer plan or apply.
pub(super) async fn make_managed(tx: &Tx<'_>, id: WorkspaceId) -> Result<(), DbError> {
    let wrapper = backends::find(tx, id).await?.wrapper;
    backends::update(tx, id, &Backend { wrapper, ..Backend::default() }).await?;
    external::remove_pin(tx, id).await
}

async fn require_no_state(tx: &Tx<'_>, id: WorkspaceId, to: StateMode) -> Result<(), WorkspaceError> {
    // Under the row's lock, no write or state lock can arrive before the change commits.
    let row = store::lock_row(tx, None, id).await?;
    let is_in_use = row.is_some_and(|row| row.head.is_some() || row.lock.is_some());
    let is_pinned = external::find_pin(tx, id).await?.is_some_and(|pin| pin.location.is_some());
    let reason = match to {
        StateMode::External if is_in_use => {
            "Plumbline stores or has locked this workspace's state, which its backend would lack. Move the state with \
             `plumb state pull` and `terraform state push`, then create the workspace again"
        }
        StateMode::Managed if is_in_use || is_pinned => {
            "the state is in the workspace's own backend; move it with `plumb workspace adopt`"
        }
        StateMode::External | StateMode::Managed => return Ok(()),
    };
    Err(InvalidField::new("state_mode", reason).into())
}
