//! Copies what refers to other workspaces or to files: run triggers, state consumers and trigger paths.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::Migration;
use super::journal::Field;
use super::organization::Workspace;
use super::report::{Item, Stage};
use super::settings::{Settings, texts};
use crate::api::routes;
use crate::api::views::StateConsumers;

/// Compared in place of a list of consumers.
const ALL_WORKSPACES: &str = "all";

/// The IDs of the copies, by the ID of their source.
pub(super) fn ids(sources: &[Workspace], items: &[Item]) -> BTreeMap<String, String> {
    let pairs = sources.iter().zip(items).filter(|(_, item)| !item.adoption.workspace_id.is_empty());
    pairs.map(|(source, item)| (source.object.id.clone(), item.adoption.workspace_id.clone())).collect()
}

impl Migration<'_> {
    pub(super) async fn copy_links(
        &mut self,
        source: &Workspace,
        ids: &BTreeMap<String, String>,
        item: &mut Item,
    ) -> anyhow::Result<()> {
        if item.stage == Stage::Pending && source.object.is("global-remote-state") {
            item.warnings.push("global state sharing gives its outputs, including sensitive ones, to every workspace of the business unit, also those that were not migrated".into());
        }
        let Some(id) = item.pending_id() else { return Ok(()) };
        let (app, organization, notes) = (self.app, self.source, &mut item.notes);
        let readers = organization.workspaces.iter().filter(|reader| source.shares_state_with(reader));
        let wanted = json!(BTreeSet::from_iter(readers.filter_map(|reader| ids.get(&reader.object.id))));
        let document = app.client.call(routes::LIST_STATE_CONSUMERS, [&id]).send().await?;
        let current: StateConsumers = document.read()?;
        let mut current = json!(BTreeSet::from_iter(current.items.iter().map(|it| &it.workspace_id)));
        if document.read::<Value>()?["all_workspaces"] == true {
            current = json!(ALL_WORKSPACES);
        }
        let (body, wanted) = if source.object.is("global-remote-state") {
            (json!({ "workspace_ids": [], "all_workspaces": true }), json!(ALL_WORKSPACES))
        } else {
            (json!({ "workspace_ids": wanted }), wanted)
        };
        let call = app.client.call(routes::SHARE_STATE, [&id]).body(body).without_notices();
        let field = Field::new(&id, "the list of state consumers", wanted, current).initially(json!([]));
        let result = self.journal.copy(notes, field, call).await;
        notes.unless_invalid(result)?;
        if source.repo_url().is_empty() {
            if !source.upstream_ids.is_empty() {
                notes.not_copied.push("run triggers, which need a repository".into());
            }
            return Ok(());
        }
        let git: Value = app.client.call(routes::GET_WORKSPACE_GIT, [&id]).send().await?.read()?;
        let upstream = BTreeSet::from_iter(source.upstream_ids.iter().filter_map(|it| ids.get(it)).cloned());
        if source.upstream_ids.iter().any(|it| !ids.contains_key(it)) {
            notes.not_copied.push("run triggers from workspaces that have no copy".into());
        }
        let paths = BTreeSet::from_iter(Settings::of(source).trigger_paths);
        for (name, wanted) in [("depends_on", upstream), ("trigger_paths", paths)] {
            let current = json!(BTreeSet::from_iter(texts(&git[name])));
            let field = Field::new(&id, &format!("the Git setting {name}"), json!(wanted), current);
            let call = app.client.call(routes::UPDATE_WORKSPACE_GIT, [&id]).body(json!({ name: wanted }));
            let result = self.journal.copy(notes, field.initially(json!([])), call).await;
            notes.unless_invalid(result)?;
        }
        Ok(())
    }
}
