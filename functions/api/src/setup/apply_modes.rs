//! A workspace's `apply_mode` defaults to the `default_apply_mode` of its repository in the same file.

use std::collections::HashMap;

use plumbline_core::formats::forges::repository_key;
use plumbline_core::formats::repositories::{LocalRepos, RepoUrl};
use serde_json::Value;

use super::entry::{Entry, text};

/// By workspace name, the default of its repository among `entries`, if that has one.
pub(super) fn defaults(entries: &[Entry], workspaces: &[Entry]) -> HashMap<String, Value> {
    let repositories = entries.iter().filter(|entry| entry.kind.noun == "repository");
    let modes: HashMap<&String, &Value> =
        repositories.map(|entry| (&entry.name, &entry.fields["default_apply_mode"])).collect();
    let default = |workspace: &Entry| {
        let url = RepoUrl::parse(text(&workspace.fields["repo_url"]), LocalRepos::Allowed).ok()?;
        let mode = modes.get(&repository_key(&url))?.as_str()?;
        Some((workspace.name.clone(), Value::from(mode)))
    };
    workspaces.iter().filter(|entry| entry.kind.noun == "workspace").filter_map(default).collect()
}

/// Completes the entries of a file, so that its diff shows each workspace that a default switches.
pub(super) fn inherit(entries: &mut [Entry]) {
    let mut defaults = defaults(entries, entries);
    for entry in entries.iter_mut().filter(|entry| entry.kind.section == "git" && !entry.is_invalid) {
        let is_stated = entry.node.as_ref().is_some_and(|node| node.get("apply_mode").is_some());
        if let Some(mode) = defaults.remove(&entry.parent).filter(|_| !is_stated) {
            entry.fields["apply_mode"] = mode;
        }
    }
}
