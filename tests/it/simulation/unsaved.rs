//! State that a killed apply left on an agent's host, and property 17.

use bytes::Bytes;
use plumbline_test_support::store::state_client::announce;
use serde_json::json;

use super::operations::{User, Workspace};
use super::world::{World, id_of};

const UNDECIDED: &str = "17: delivered state blocks its workspace until a user has decided on it";

impl World<'_> {
    /// The host's agent offers it at any later time, also when the workspace has been unblocked and runs again.
    pub async fn deliver_state(&mut self) -> Option<()> {
        let at = self.hosts.iter().position(|host| host.is_up() && !host.unsaved.is_empty())?;
        let (run, workspace) = self.hosts[at].unsaved.remove(0);
        let mut tfstate = self.clouds.get(&workspace)?.next_tfstate(workspace);
        tfstate["outputs"] = json!({ "run": { "value": run, "type": "string" } });
        let (serial, text) = (tfstate["serial"].as_i64().unwrap(), tfstate.to_string());
        let offer = json!({
            "origin": { "workspace_id": self.workspaces.get(&workspace)?, "run_id": run },
            "file": announce(None, serial, &workspace.to_string(), &text),
        });
        let receipt = self.hosts[at].offer(offer.clone()).await;
        let url = receipt["upload"]["url"].as_str().unwrap();
        let key = url.split('?').next().unwrap().split("/blobs/").nth(1).unwrap();
        self.plane.deps.blobs.put(key, Bytes::from(text), "application/json").await.unwrap();
        let receipt = self.hosts[at].offer(offer).await;
        self.model.require(receipt["upload"].is_null(), UNDECIDED, workspace, || receipt.to_string());
        let history = self.model.history(workspace);
        history.is_blocked = true;
        history.undecided_states += 1;
        Some(())
    }

    /// The admin's step before an unblock.
    pub async fn discard_delivered_states(&mut self, workspace: Workspace) {
        let expected = std::mem::take(&mut self.model.history(workspace).undecided_states);
        if expected == 0 {
            return;
        }
        let (unblock, note) = (self.path(workspace, "/unblock"), json!({ "note": "too early" }));
        let (status, _) = self.send(User::Admin, "POST", &unblock, Some(note)).await;
        let listed = self.as_admin("GET", &self.path(workspace, "/quarantined-states"), None).await;
        let open = Vec::from_iter(
            listed["items"].as_array().unwrap().iter().filter(|one| one["resolution"].is_null()),
        );
        let holds = status == 409 && open.len() == expected;
        self.model.require(holds, UNDECIDED, workspace, || format!("{status} {listed}"));
        for state in open {
            self.as_admin("POST", &format!("quarantined-states/{}/discard", id_of(&state["id"])), json!({}))
                .await;
        }
    }
}
