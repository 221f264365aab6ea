//! How users start runs.

use plumbline_core::formats::digest::Sha256Digest;
use plumbline_test_support::api::runs::uploads::{archive, send as send_upload};
use plumbline_test_support::forges::MAIN;
use serde_json::{Value, json};

use super::cloud::Part;
use super::code::Item;
use super::model::Origin;
use super::operations::{Command, Extra, Operation, Outcome, Source, Workspace};
use super::policies::Right;
use super::world::{World, id_of};

/// Users start no run in a workspace that has this many unfinished ones.
const UNFINISHED_MAX: usize = 2;
pub const EMERGENCY: &str = "the site is down";

impl World<'_> {
    pub async fn start_run(
        &mut self,
        operation: Operation,
        command: Command,
        source: Source,
        extra: Extra,
    ) -> Outcome {
        let Operation { user, workspace, .. } = operation;
        if self.is_busy(workspace) {
            return Outcome::Skipped;
        }
        let mutates = matches!(command, Command::Apply | Command::Destroy);
        let mut new = json!({ "workspace_id": self.workspaces[&workspace], "command": command });
        match source {
            Source::Tracked => {}
            Source::Branch => match self.repository.feature(workspace.stack) {
                Some(branch) => new["branch"] = json!(branch),
                None => return Outcome::Skipped,
            },
            Source::Upload(item) => match self.upload(operation, item).await {
                Ok(id) => new["upload_id"] = id,
                Err(_) => return Outcome::Refused,
            },
        }
        let approves_no_changes =
            mutates && matches!(extra, Extra::ApproveIfNoChanges | Extra::SkipIfNoChanges);
        new["auto_approve_if_no_changes"] = json!(approves_no_changes);
        new["auto_approve_skip_apply"] = json!(mutates && extra == Extra::SkipIfNoChanges);
        match extra {
            Extra::Variable => {
                new["variables"] = json!([{ "key": "size", "value": self.next_version().to_string() }])
            }
            Extra::Partial(Part::Exclude(item)) => new["selection"] = json!({ "exclude": [item.address()] }),
            Extra::Partial(Part::Invoke) if command == Command::Destroy => return Outcome::Skipped,
            Extra::Partial(Part::Invoke) => new["selection"] = json!({ "invoke": "action.a.b" }),
            Extra::Partial(Part::Target(item)) => new["options"] = json!({ "targets": [item.address()] }),
            Extra::BreakGlass => new["break_glass"] = json!(EMERGENCY),
            Extra::Saved => return self.save_plan(operation).await,
            Extra::Plain | Extra::ApproveIfNoChanges | Extra::SkipIfNoChanges => {}
        }
        let needs = if mutates { Right::Apply } else { Right::Plan };
        let Ok(run) = self.call(operation.post(needs, "runs"), new).await else { return Outcome::Refused };
        // A destroy uses the code that was applied last.
        let destroyed = self.model.applies(workspace).pop().filter(|_| command == Command::Destroy);
        let origin = Origin {
            starter: Some(user),
            is_customized: source != Source::Tracked
                || matches!(extra, Extra::Variable | Extra::Partial(_))
                || destroyed.is_some_and(|run| run.plan().inputs.position.is_none()),
            is_experiment: matches!(extra, Extra::Variable | Extra::Partial(_)),
            is_pinned: destroyed.is_some(),
            skips_empty_apply: extra == Extra::SkipIfNoChanges || matches!(source, Source::Upload(_)),
            breaks_glass: extra == Extra::BreakGlass,
            has_variables: extra == Extra::Variable,
            approves_no_changes: approves_no_changes
                && self.model.policies.may(user, workspace, Right::Approve),
            ..Origin::default()
        };
        self.model.created(id_of(&run["id"]), workspace, origin);
        Outcome::Done
    }

    pub async fn destroy_group(&mut self, operation: Operation) -> Outcome {
        let Some(workspace) = operation.workspace.dependent() else { return Outcome::Skipped };
        let mut destroy = async |operation| {
            self.start_run(operation, Command::Destroy, Source::Tracked, Extra::Plain).await
        };
        let outcome = destroy(operation).await;
        if outcome == Outcome::Done {
            destroy(Operation { workspace, ..operation }).await;
        }
        outcome
    }

    pub fn is_busy(&self, workspace: Workspace) -> bool {
        self.model.runs_of(workspace).filter(|(_, run)| !run.progress.is_finished).count() >= UNFINISHED_MAX
    }

    /// Returns the upload's ID.
    async fn upload(&mut self, operation: Operation, item: Item) -> Result<Value, Value> {
        let (version, mut tree) = (self.next_version(), self.repository.tip(MAIN).tree.clone());
        tree[operation.workspace.stack].edit(item, version);
        let bytes = archive(&format!("{version}.tf"));
        self.uploads.insert(Sha256Digest::of(&bytes).to_string(), tree);
        let path = self.path(operation.workspace, "/uploads");
        let created = self.call(operation.post(Right::Apply, &path), json!({})).await?;
        send_upload(self.plane, &created, bytes).await;
        let finish = format!("{path}/{}/finish", id_of(&created["id"]));
        Ok(self.call(operation.post(Right::Apply, &finish), json!({})).await.unwrap()["id"].take())
    }

    /// Only the HCP Terraform API saves plans.
    async fn save_plan(&mut self, Operation { user, workspace, .. }: Operation) -> Outcome {
        let target =
            json!({ "type": "workspaces", "id": format!("ws-{}", self.workspaces[&workspace].simple()) });
        let new = json!({ "attributes": { "save-plan": true }, "relationships": { "workspace": { "data": target } } });
        let token = self.accounts[&user].token.as_str();
        let (status, _, run) =
            self.plane.call_with("POST", "/api/v2/runs", token, json!({ "data": new }), &[]).await;
        if status.is_client_error() {
            return Outcome::Refused;
        }
        let id = run["data"]["id"].as_str().unwrap().trim_start_matches("run-").parse().unwrap();
        self.model.created(
            id,
            workspace,
            Origin { starter: Some(user), is_saved: true, ..Origin::default() },
        );
        Outcome::Done
    }
}
