//! What users read: views that must keep secrets (property 5), and the records of finished runs (property 6).

use serde_json::{Value, json};
use uuid::Uuid;

use super::operations::{Action, Operation, Outcome, View, Workspace};
use super::policies::Right;
use super::world::World;

/// The views that make up a run's record, below the run's path.
const RECORD: [&str; 4] = ["", "/approvals", "/variables", "/plan"];
/// Fields of these views that describe the present, and the `detail` of a notice, which expires with its log.
const CURRENT: [&str; 4] = ["detail", "actions", "workspace_name", "is_stale"];

impl World<'_> {
    /// [`World::call`] checks the response.
    pub async fn read(&mut self, operation: Operation, view: View) -> Outcome {
        let workspace = operation.workspace;
        let run = self.model.runs_of(workspace).rfind(|(_, run)| run.plan.is_some()).map(|(id, _)| id);
        let of_run = |rest: &str| run.map(|id| format!("runs/{id}{rest}"));
        let (needs, path) = match view {
            View::Run => (Right::Read, of_run("")),
            View::Review => (Right::Read, of_run("/review")),
            View::Changes => (Right::Read, of_run("/plan/changes")),
            View::Logs => (Right::ReadLogs, of_run("/logs?position=1")),
            View::PlanJson => (Right::ReadState, of_run("/artifacts/plan_json")),
            View::RunVariables => (Right::Read, of_run("/variables")),
            View::Variables => (Right::Read, Some(self.path(workspace, "/variables"))),
            View::Outputs => (Right::Read, Some(self.path(workspace, "/outputs"))),
            View::SensitiveOutputs => {
                (Right::ReadState, Some(self.path(workspace, "/outputs?sensitive=true")))
            }
            View::Drift => (Right::Read, Some(format!("drift/{}", self.workspaces[&workspace]))),
            View::Permissions => (Right::Read, Some(self.path(workspace, ""))),
        };
        let Some(path) = path else { return Outcome::Skipped };
        let Ok(shown) = self.call(operation.get(needs, &path), None).await else { return Outcome::Refused };
        if view == View::Permissions {
            use Right::{Apply, Approve, EditVariables, Plan, ReadLogs, ReadState};
            let listed = shown["permissions"].as_array().unwrap();
            let is_right = |right| {
                listed.contains(&json!(right)) == self.model.policies.may(operation.user, workspace, right)
            };
            let agrees = [ReadLogs, Plan, Apply, Approve, EditVariables, ReadState].into_iter().all(is_right);
            let check = "3: a user has exactly the rights of their role and grants";
            self.model.require(agrees, check, workspace, || format!("{:?} has {listed:?}", operation.user));
        }
        Outcome::Done
    }

    pub async fn record(&mut self, workspace: Workspace) -> Outcome {
        let mut finished =
            self.model.runs_of(workspace).filter(|(_, run)| run.progress.is_finished && run.mutates());
        let newest = finished.next_back().map(|(id, _)| id).filter(|id| !self.records.contains_key(id));
        drop(finished);
        let Some(id) = newest else { return Outcome::Skipped };
        let record = self.read_record(workspace, id).await;
        self.records.insert(id, record);
        Outcome::Done
    }

    pub async fn compare_records(&mut self, workspace: Workspace) -> Outcome {
        let noted = self
            .records
            .extract_if(.., |id, _| self.model.runs[id].workspace == workspace)
            .collect::<Vec<_>>();
        for (id, old) in &noted {
            let new = self.read_record(workspace, *id).await;
            let says_expired = new[0]["expired"]["artifacts"] == true;
            for (view, (old, new)) in RECORD.iter().zip(old.iter().zip(&new)) {
                let has_expired = !new["removed_at"].is_null() || (*view == "/plan" && says_expired);
                let loss = find_loss(old, new).filter(|_| !has_expired);
                let check = "6: the record of a finished run only grows, or says that it expired";
                self.model.require(loss.is_none(), check, workspace, || {
                    format!("runs/{id}{view}: {}", loss.unwrap())
                });
            }
        }
        if noted.is_empty() { Outcome::Skipped } else { Outcome::Done }
    }

    /// Null for a view that does not exist.
    async fn read_record(&mut self, workspace: Workspace, id: Uuid) -> Vec<Value> {
        let reader = Operation::by_admin(workspace, Action::Record);
        let mut views = Vec::new();
        for view in RECORD {
            views.push(
                self.call(reader.get(Right::Read, &format!("runs/{id}{view}")), None)
                    .await
                    .unwrap_or_default(),
            );
        }
        views
    }
}

/// Describes the first part of `old` that `new` lacks.
fn find_loss(old: &Value, new: &Value) -> Option<String> {
    match old {
        Value::Null => None,
        Value::Object(fields) => (fields.iter().filter(|(name, _)| !CURRENT.contains(&name.as_str())))
            .find_map(|(name, old)| Some(format!(".{name}{}", find_loss(old, &new[name])?))),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .find_map(|(at, old)| Some(format!("[{at}]{}", find_loss(old, &new[at])?))),
        Value::Bool(_) | Value::Number(_) | Value::String(_) => {
            (old != new && new != "expired").then(|| format!(" was {old}, and is {new}"))
        }
    }
}
