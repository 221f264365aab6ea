//! Takes the state that an executor left on its agent's host, and blocks the workspace until a user has decided on it.

use serde_json::json;

use super::{AgentCaller, store};
use crate::Deps;
use crate::formats::protocol::agents::{UnsavedReceipt, UnsavedState};
use crate::platform::access::Actor;
use crate::platform::audit::{self, Action, Entry};
use crate::state_backend::tfstates::StateError;
use crate::state_backend::tfstates::service::{Receipt, receive_unsaved};
use crate::targets::workspaces;

const REASON: &str =
    "an agent delivered state that an apply could not save; promote or discard the quarantined state";

impl AgentCaller {
    /// The agent repeats the request until it needs no upload, so the block follows even after a crash.
    pub async fn deliver(&self, deps: &Deps, state: &UnsavedState) -> Result<UnsavedReceipt, StateError> {
        let id = state.origin.workspace_id;
        let found = store::find_origin(&deps.db.conn().await?, self.pool_id, state.origin).await?;
        let (unit, run_id) = found.ok_or(StateError::NotFound("workspace of this pool"))?;
        match receive_unsaved(deps, id, run_id, &state.file).await? {
            Receipt::Upload(request) => return Ok(UnsavedReceipt { upload: Some(request) }),
            Receipt::Resolved => return Ok(UnsavedReceipt { upload: None }),
            Receipt::Quarantined => {}
        }
        let mut conn = deps.db.conn().await?;
        let tx = conn.begin().await?;
        if workspaces::service::block_without_run(&tx, id, REASON).await? {
            let details = json!({ "reason": REASON, "agent_id": self.id });
            let entry =
                Entry::new(Some(unit), Actor::System, Action::WorkspaceBlock, "workspace", id, details);
            audit::service::record(&tx, &entry.in_workspace(id).in_run(run_id)).await?;
        }
        tx.commit().await?;
        Ok(UnsavedReceipt { upload: None })
    }
}
