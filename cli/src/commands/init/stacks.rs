//! A stack, with the answers that have not been stored yet.

use std::collections::BTreeMap;

use plumbline_core::targets::discovery::{NeedInput, NeededState};
use serde::Deserialize as _;
use serde_json::{Map, Value, json};

use super::source::Existing;
use super::uploads::Uploads;
use crate::commands::workspaces::import::{rows, text};

#[derive(Default)]
pub(super) struct Stack {
    pub(super) name: String,
    pub(super) path: String,
    /// `None` before the import.
    pub(super) workspace_id: Option<String>,
    /// As discovery reports it, without the needs that have been answered.
    pub(super) candidate: Value,
    pub(super) omission: Option<Omission>,
    pub(super) uploads: Uploads,
    /// Workspace settings to change.
    pub(super) settings: Map<String, Value>,
    /// AWS accounts to link, by profile name.
    pub(super) profiles: BTreeMap<String, String>,
    /// Requests that create variables.
    pub(super) variables: Vec<Value>,
    pub(super) starts_empty: bool,
    /// No account was chosen for a need, possibly that of its backend.
    pub(super) lacks_account: bool,
}

/// Why a stack is neither imported nor planned.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Omission {
    /// Its backend has no state.
    Absent,
    /// Its state has no resources.
    Destroyed,
    /// Without its local state, an apply would create everything again.
    StateWithheld,
    /// A local state could belong to several stacks.
    StateAmbiguous,
}

impl Stack {
    pub(super) fn new(candidate: &Value) -> Self {
        Self {
            name: text(candidate, "name"),
            path: text(candidate, "path"),
            workspace_id: candidate["workspace_id"].as_str().map(str::to_owned),
            candidate: candidate.clone(),
            ..Self::default()
        }
    }

    pub(super) fn is_imported(&self) -> bool {
        self.candidate["already_imported"] == true
    }

    /// Whether answers can lead to a plan. The server does not assess Helm charts, and does not import a moved directory.
    pub(super) fn is_answerable(&self) -> bool {
        self.omission.is_none()
            && self.candidate["kind"] == "terraform"
            && self.candidate["moved_from"].is_null()
    }

    /// A missing dependency affects only the order of later runs.
    pub(super) fn is_complete(&self) -> bool {
        self.is_answerable() && self.needs().all(|need| need["kind"] == "dependency")
    }

    pub(super) fn can_plan(&self) -> bool {
        self.workspace_id.is_some() && self.is_complete()
    }

    pub(super) fn needs(&self) -> impl Iterator<Item = &Value> {
        rows(&self.candidate, &["needs"]).iter().filter(|need| need["is_undetermined"] != true)
    }

    pub(super) fn inputs(&self) -> Vec<NeedInput> {
        self.needs().filter_map(|need| NeedInput::deserialize(&need["input"]).ok()).collect()
    }

    pub(super) fn needed_state(&self) -> Option<NeededState> {
        self.inputs()
            .into_iter()
            .find_map(|input| if let NeedInput::State(state) = input { Some(state) } else { None })
    }

    /// Whether its code reads the outputs of the stack with this name.
    pub(super) fn reads(&self, upstream: &str) -> bool {
        let missing = self.needs().flat_map(|need| rows(&need["input"], &["names"]));
        missing.chain(rows(&self.candidate, &["depends_on"])).any(|name| name == upstream)
    }

    /// Removes the need that has this input.
    pub(super) fn resolve(&mut self, input: &NeedInput) {
        if let Some(needs) = self.candidate["needs"].as_array_mut() {
            needs.retain(|need| NeedInput::deserialize(&need["input"]).ok().as_ref() != Some(input));
        }
    }

    /// `None` for the default workspace.
    pub(super) fn terraform_workspace(&self) -> Option<&str> {
        self.candidate["terraform_workspace"].as_str().filter(|name| *name != "default")
    }

    pub(super) fn var_files(&self) -> impl Iterator<Item = &str> {
        rows(&self.candidate, &["var_files"]).iter().filter_map(Value::as_str)
    }

    /// The result of the state check, if there was one.
    pub(super) fn checked(&self) -> Option<&str> {
        self.candidate["state_check"]["status"].as_str()
    }

    /// The stack as an entry of a discovery or an import.
    pub(super) fn entry(&self) -> Value {
        let mut entry = self.candidate.clone();
        // The server ignores them, and they are most of the request's size.
        entry["needs"] = json!([]);
        // The state check also looks beside the states of imported stacks.
        entry["already_imported"] = json!(false);
        for (field, value) in self.settings.iter().filter(|(field, _)| *field != "backend_config") {
            entry[field] = value.clone();
        }
        entry
    }

    /// An imported stack is planned on its workspace's branch, whichever branch discovery has read.
    pub(super) fn branch_warning(&self, existing: &[Existing], read: &str) -> Option<String> {
        let tracked = &existing.iter().find(|one| Some(&one.id) == self.workspace_id.as_ref())?.repo_ref;
        (tracked.trim_start_matches("refs/heads/") != read.trim_start_matches("refs/heads/")).then(|| {
            format!(
                "runs of {} use {tracked} as pushed, not {read}; `plumb plan --branch` selects another branch.",
                self.name
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{Existing, Stack, json};

    #[test]
    fn an_imported_stack_warns_that_it_tracks_another_branch() {
        let existing = json!([{ "id": "1", "repo_url": "", "repo_ref": "main", "tf_working_dir": "." }]);
        let existing: Vec<Existing> = serde_json::from_value(existing).unwrap();
        let stack = Stack::new(&json!({ "name": "app", "workspace_id": "1" }));

        assert!(stack.branch_warning(&existing, "feat").unwrap().contains("use main as pushed, not feat"));
        assert_eq!(stack.branch_warning(&existing, "refs/heads/main"), None);
    }
}
