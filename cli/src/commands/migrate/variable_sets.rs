//! Copies variable sets, and attaches each to the copies of the workspaces that it applies to.
//!
//! A global set is attached in the same way: the business unit may have other workspaces, which must not get its values.

use std::cmp::Reverse;

use serde_json::{Value, json};

use super::Migration;
use super::journal::Field;
use super::organization::VariableSet;
use super::report::{Item, Notes, Report, Stage};
use super::variables::Owner;
use crate::api::{routes, views};

impl Migration<'_> {
    pub(super) async fn copy_variable_sets(&mut self, report: &mut Report) -> anyhow::Result<()> {
        let source = self.source;
        let existing: Vec<views::VariableSet> =
            self.app.client.call(routes::LIST_VARIABLE_SETS, []).all().await?;
        for (priority, set) in by_precedence(&source.variable_sets).into_iter().enumerate() {
            let name = set.object.text("name");
            self.progress.now(&format!("variable set {name}"));
            let users = source.workspaces.iter().zip(&report.items).filter(|(it, _)| set.applies_to(it));
            let stages = Vec::from_iter(users.map(|(_, item)| item.stage));
            let mut notes = Notes::default();
            if set.object.is("priority") {
                notes
                    .not_copied
                    .push("it is a priority set, and no set overrides a workspace's variables".into());
            } else if stages.contains(&Stage::Pending) || !stages.contains(&Stage::CutOver) {
                let result =
                    Box::pin(self.copy_set(set, priority, &existing, &mut notes, &mut report.items)).await;
                notes.attempted(result);
            }
            for (workspace, item) in source.workspaces.iter().zip(&mut report.items) {
                if item.stage != Stage::Pending || !set.applies_to(workspace) {
                    continue;
                }
                if set.object.is("priority") {
                    item.notes.not_copied.push(format!("the values of the priority set {name}"));
                } else if !notes.problems.is_empty() {
                    item.notes.problems.push(format!("the variable set {name} has a problem"));
                }
                item.has_new_inputs |= !notes.copied.is_empty();
            }
            report.variable_sets.insert(name.to_owned(), notes);
        }
        Ok(())
    }

    async fn copy_set(
        &mut self,
        set: &VariableSet,
        priority: usize,
        existing: &[views::VariableSet],
        notes: &mut Notes,
        items: &mut [Item],
    ) -> anyhow::Result<()> {
        let (app, source_id, name) = (self.app, set.object.id.as_str(), set.object.text("name"));
        let origin = format!("Copied from HCP Terraform ({source_id}).");
        let field = |is_there| Field::presence(source_id, "the variable set", is_there);
        let namesake = existing.iter().find(|it| it.name == name);
        let marked =
            existing.iter().find(|it| it.description.as_ref().is_some_and(|text| text.contains(&origin)));
        let copy = marked.or(namesake.filter(|_| self.journal.knows(&field(true))));
        anyhow::ensure!(
            copy.is_some() || namesake.is_none(),
            "the business unit has another variable set of this name; rename one of them"
        );
        let description = format!("{} {origin}", set.object.text("description"));
        let body = json!({ "name": name, "description": description.trim(), "priority": priority });
        let call = app.client.call(routes::CREATE_VARIABLE_SET, []).body(body).creates(None);
        let created = self.journal.copy(notes, field(copy.is_some()), call).await?;
        let created = created.map(|document| document.read::<views::VariableSet>()).transpose()?;
        let Some(copy) = created.as_ref().or(copy) else {
            // A dry run would have created it. Otherwise a user has deleted it.
            if !notes.copied.is_empty() {
                self.copy_variables(Owner::Set, ("", name), &set.variables, notes).await?;
            }
            return Ok(());
        };
        let id = copy.id.as_str();
        let document = app.client.call(routes::GET_VARIABLE_SET, [id]).send().await?;
        let current = document.read::<views::VariableSet>()?.priority;
        let call = app.client.call(routes::UPDATE_VARIABLE_SET, [id]).if_match(&document);
        let field = Field::new(id, "the priority", json!(priority), json!(current));
        self.journal.copy(notes, field, call.body(json!({ "priority": priority }))).await?;
        self.copy_variables(Owner::Set, (id, name), &set.variables, notes).await?;
        Box::pin(self.attach(set, id, items)).await
    }

    async fn attach(&mut self, set: &VariableSet, id: &str, items: &mut [Item]) -> anyhow::Result<()> {
        let (app, source) = (self.app, self.source);
        let attached: Vec<Value> = app.client.call(routes::LIST_VARIABLE_SET_WORKSPACES, [id]).all().await?;
        let label = format!("the attachment of the variable set {}", set.object.text("name"));
        for (workspace, item) in source.workspaces.iter().zip(items) {
            let Some(workspace_id) = item.pending_id() else { continue };
            let is_wanted = set.applies_to(workspace);
            let is_attached = attached.iter().any(|it| it["workspace_id"] == workspace_id.as_str());
            let route = if is_wanted { routes::ATTACH_VARIABLE_SET } else { routes::DETACH_VARIABLE_SET };
            let [wanted, current] = [is_wanted, is_attached].map(|it| json!(it.then_some(true)));
            if is_wanted || is_attached {
                let field = Field::new(&format!("{id} {workspace_id}"), &label, wanted, current);
                let call = app.client.call(route, [id, workspace_id.as_str()]);
                self.journal.copy(&mut item.notes, field, call).await?;
            }
        }
        Ok(())
    }
}

/// Lowest first. In HCP Terraform, a project's sets beat the organization's, then the narrower scope wins, and then the
/// name that sorts first.
fn by_precedence(sets: &[VariableSet]) -> Vec<&VariableSet> {
    let rank = |set: &VariableSet| {
        let relationships = &set.object.relationships;
        let is_of_project = relationships["parent"]["data"]["type"] == "projects";
        let has_workspaces = !relationships["workspaces"]["data"][0].is_null();
        let is_scoped = !set.object.is("global");
        (is_of_project, is_scoped, is_scoped && has_workspaces, Reverse(set.object.text("name").to_owned()))
    };
    let mut ordered = Vec::from_iter(sets);
    ordered.sort_by_cached_key(|set| rank(set));
    ordered
}

#[cfg(test)]
mod tests {
    use super::super::hcp::Object;
    use super::*;

    #[test]
    fn the_narrower_scope_wins_and_then_the_first_name() {
        let sets = [("a", "workspaces"), ("b", "workspaces"), ("c", "projects"), ("d", "global")].map(
            |(name, scope)| {
                let attributes = json!({ "name": name, "global": scope == "global" });
                let relationships = json!({ scope: { "data": [{ "id": "1" }] } });
                VariableSet {
                    object: Object { id: name.into(), attributes, relationships },
                    variables: Vec::new(),
                }
            },
        );

        let ordered = Vec::from_iter(by_precedence(&sets).into_iter().map(|set| set.object.id.as_str()));

        assert_eq!(ordered, ["d", "c", "b", "a"]);
    }
}
