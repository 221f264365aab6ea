//! The discovered stacks at or below the current directory, and their import.

use std::path::Path;

use plumbline_core::targets::discovery::NeedInput;
use serde_json::{Value, json};

use super::source::{Existing, Source};
use crate::api::routes;
use crate::app::App;
use crate::commands::tasks;
use crate::commands::workspaces::candidates;
use crate::commands::workspaces::import::{rows, text};

pub(super) struct Stack {
    pub(super) name: String,
    /// `None` before the import.
    pub(super) workspace_id: Option<String>,
    /// The input of each need that an answer can supply.
    pub(super) inputs: Vec<NeedInput>,
    /// Whether those answers suffice. The server does not assess Helm charts, and does not import a moved directory.
    pub(super) is_answerable: bool,
    /// As discovery reports it.
    pub(super) candidate: Value,
}

impl Stack {
    pub(super) fn is_ready(&self) -> bool {
        self.workspace_id.is_some() && self.is_answerable && self.inputs.is_empty()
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

    fn new(candidate: &Value) -> Self {
        let needs =
            Vec::from_iter(rows(candidate, &["needs"]).iter().filter(|need| need["is_undetermined"] != true));
        let inputs = Vec::from_iter(
            needs.iter().filter_map(|need| serde_json::from_value::<NeedInput>(need["input"].clone()).ok()),
        );
        Self {
            name: text(candidate, "name"),
            workspace_id: candidate["workspace_id"].as_str().map(str::to_owned),
            is_answerable: inputs.len() == needs.len()
                && candidate["kind"] == "terraform"
                && candidate["moved_from"].is_null(),
            inputs,
            candidate: candidate.clone(),
        }
    }
}

/// Those that are closest to a plan come first.
pub(super) fn select(found: &Value, source: &Source, directory: &str) -> anyhow::Result<Vec<Stack>> {
    let is_here = |row: &&Value| directory == "." || Path::new(&text(row, "path")).starts_with(directory);
    let mut stacks = Vec::new();
    for candidate in rows(found, &["candidates"]).iter().filter(is_here) {
        let (path, stack) = (text(candidate, "path"), Stack::new(candidate));
        if candidate["already_imported"] == true {
            anyhow::ensure!(
                stack.workspace_id.is_some() || candidate["kind"] != "terraform",
                "this server is too old for `plumb init`; continue with `plumb run plan {}`",
                stack.name
            );
        } else if let Some(other) = source
            .existing
            .iter()
            .find(|one| one.tf_working_dir == path && one.repo_url != source.url.as_str())
        {
            anyhow::bail!(
                "{path} is imported from another URL of this repository, and would get a second workspace. Use one URL: \
                 plumb workspace update {} --repo-url {}",
                other.id,
                source.url.as_str()
            );
        }
        stacks.push(stack);
    }
    anyhow::ensure!(
        !stacks.is_empty(),
        "{} has no stack at or below `{directory}`; to see what was skipped: plumb workspace discover {}",
        text(found, "ref"),
        source.url.as_str()
    );
    stacks.sort_by_key(|stack| (rows(&stack.candidate, &["depends_on"]).len(), stack.inputs.len()));
    Ok(stacks)
}

/// Creates the missing workspaces, and sets their IDs. Returns whether any were missing.
pub(super) async fn import(app: &App, found: &Value, stacks: &mut [Stack]) -> anyhow::Result<bool> {
    let mut new =
        Vec::from_iter(stacks.iter_mut().filter(|stack| stack.candidate["already_imported"] != true));
    if new.is_empty() {
        return Ok(false);
    }
    let mut entries = Vec::from_iter(new.iter().map(|stack| stack.candidate.clone()));
    for entry in &mut entries {
        // The server ignores them, and they are most of the request's size.
        entry["needs"] = json!([]);
    }
    let body = json!({ "repo_url": found["repo_url"], "ref": found["ref"], "entries": entries });
    let started = app.client.call(routes::IMPORT_WORKSPACES, []).body(body).creates(None).send().await?;
    let result = tasks::wait(app, &started, "importing workspaces").await?.1.result.unwrap_or_default();
    let created = rows(&result, &["created"]);
    for stack in &mut new {
        stack.workspace_id = created.iter().find(|row| row["name"] == stack.name).map(|row| text(row, "id"));
    }
    if !created.is_empty() {
        let names = Vec::from_iter(created.iter().map(|row| text(row, "name")));
        app.screen.note(&format!("Imported: {}", names.join(", ")));
    }
    candidates::note_skipped(&app.screen, rows(found, &["errors"]).iter());
    candidates::note_imported(&app.screen, &result);
    Ok(true)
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
