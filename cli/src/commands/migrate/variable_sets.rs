//! Copies variable sets, and attaches each to the copies of the workspaces that it applies to.
//!
//! A global set is attached in the same way: the business unit may have other workspaces, which must not get its values.

use std::cmp::Reverse;

use serde_json::{Value, json};

use super::hcp::Object;
use super::journal::Field;
use super::organization::{VariableSet, Workspace, defines};
use super::report::{Item, Notes, Report, Stage};
use super::variables::{Owner, label};
use super::{Migration, checks};
use crate::api::{routes, views};

/// In the description of a copy, before the ID of its source.
const ORIGIN: &str = "Copied from HCP Terraform (";

impl Migration<'_> {
    pub(super) async fn copy_variable_sets(&mut self, report: &mut Report) -> anyhow::Result<()> {
        let source = self.source;
        let existing: Vec<views::VariableSet> =
            self.app.client.call(routes::LIST_VARIABLE_SETS, []).all().await?;
        let ordered = by_precedence(&source.variable_sets);
        for (priority, set) in ordered.iter().enumerate() {
            let name = set.object.text("name");
            self.progress.now(&format!("variable set {name}"));
            let mut notes = Notes::default();
            if set.object.is("priority") {
                notes.not_copied.push("its priority over the variables of runs and workspaces".into());
            }
            let result =
                Box::pin(self.copy_set(set, priority, &existing, &mut notes, &mut report.items)).await;
            notes.attempted(result);
            for (workspace, item) in source.workspaces.iter().zip(&mut report.items) {
                if item.stage != Stage::Pending || !set.applies_to(workspace) {
                    continue;
                }
                if !notes.problems.is_empty() {
                    item.notes.problems.push(format!("the variable set {name} has a problem"));
                }
                item.has_new_inputs |= !notes.copied.is_empty();
            }
            report.variable_sets.insert(name.to_owned(), notes);
        }
        for (workspace, item) in source.workspaces.iter().zip(&mut report.items) {
            if item.stage == Stage::Pending {
                item.notes.problems.extend(misordered(&ordered, workspace));
            }
        }
        for copy in &existing {
            let text = copy.description.as_deref().unwrap_or_default();
            if text.contains(ORIGIN) && ordered.iter().all(|set| !text.contains(&origin(set))) {
                // Its source was deleted, so it applies to no workspace.
                let object = Object { attributes: json!({ "name": copy.name }), ..Object::default() };
                let deleted = VariableSet { object, variables: Vec::new() };
                Box::pin(self.attach(&deleted, &copy.id, &mut report.items)).await?;
            }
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
        let origin = origin(set);
        let field = |is_there| Field::presence(source_id, "the variable set", is_there);
        let namesake = existing.iter().find(|it| it.name == name);
        let marked =
            existing.iter().find(|it| it.description.as_ref().is_some_and(|text| text.contains(&origin)));
        let copy = marked.or(namesake.filter(|_| self.journal.knows(&field(true))));
        let users = self.source.workspaces.iter().zip(items.iter()).filter(|(it, _)| set.applies_to(it));
        let stages = Vec::from_iter(users.map(|(_, item)| item.stage));
        // Once its workspaces are cut over, only its place among the other sets is kept current.
        let is_final = stages.contains(&Stage::CutOver) && !stages.contains(&Stage::Pending);
        if is_final && copy.is_none() {
            return Ok(());
        }
        anyhow::ensure!(
            copy.is_some() || namesake.is_none(),
            "the business unit has another variable set of this name; rename one of them"
        );
        let description = format!("{} {origin}", set.object.text("description"));
        let body = json!({ "name": name, "description": description.trim(), "priority": priority });
        let presence = field(copy.is_some()).checked(checks::variable_set(&body));
        let call = app.client.call(routes::CREATE_VARIABLE_SET, []).body(body).creates(None);
        let created = self.journal.copy(notes, presence, call).await?;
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
        if !is_final {
            self.copy_variables(Owner::Set, (id, name), &set.variables, notes).await?;
        }
        Box::pin(self.attach(set, id, items)).await
    }

    async fn attach(&mut self, set: &VariableSet, id: &str, items: &mut [Item]) -> anyhow::Result<()> {
        let (app, source) = (self.app, self.source);
        let attached: Vec<Value> = app.client.call(routes::LIST_VARIABLE_SET_WORKSPACES, [id]).all().await?;
        let subject = format!("the attachment of the variable set {}", set.object.text("name"));
        for (workspace, item) in source.workspaces.iter().zip(items) {
            let Some(workspace_id) = item.pending_id() else { continue };
            let is_wanted = set.applies_to(workspace);
            let is_attached = attached.iter().any(|it| it["workspace_id"] == workspace_id.as_str());
            let route = if is_wanted { routes::ATTACH_VARIABLE_SET } else { routes::DETACH_VARIABLE_SET };
            let [wanted, current] = [is_wanted, is_attached].map(|it| json!(it.then_some(true)));
            if is_wanted || is_attached {
                let field = Field::new(&format!("{id} {workspace_id}"), &subject, wanted, current);
                let call = app.client.call(route, [id, workspace_id.as_str()]);
                self.journal.copy(&mut item.notes, field, call).await?;
            }
        }
        Ok(())
    }
}

fn origin(set: &VariableSet) -> String {
    format!("{ORIGIN}{}).", set.object.id)
}

/// The higher rank wins in HCP Terraform. A project's sets beat the organization's, then the narrower scope wins, and then
/// the name that sorts first. Priority sets beat all others, and among them the wider scope wins.
fn rank(set: &VariableSet, is_applied_directly: bool) -> (bool, i8, Reverse<String>) {
    let object = &set.object;
    let is_of_project = object.relationships["parent"]["data"]["type"] == "projects";
    let scope =
        if object.is("global") { 0 } else { 1 + i8::from(is_applied_directly) + 2 * i8::from(is_of_project) };
    let is_priority = object.is("priority");
    (is_priority, if is_priority { -scope } else { scope }, Reverse(object.text("name").to_owned()))
}

/// The environment variable that the workspace's runs get in HCP Terraform.
pub(super) fn effective<'a>(
    sets: &'a [VariableSet],
    workspace: &'a Workspace,
    key: &str,
) -> Option<&'a Object> {
    let mut sets = Vec::from_iter(sets.iter().filter(|set| set.applies_to(workspace)));
    sets.sort_by_cached_key(|set| {
        Reverse(rank(set, set.object.is_related_to("workspaces", &workspace.object.id)))
    });
    let mut all = workspace.variables.iter().chain(sets.into_iter().flat_map(|set| &set.variables));
    all.find(|it| it.text("category") == "env" && it.text("key") == key)
}

/// Lowest first.
fn by_precedence(sets: &[VariableSet]) -> Vec<&VariableSet> {
    let mut ordered = Vec::from_iter(sets);
    ordered.sort_by_cached_key(|set| rank(set, !set.object.relationships["workspaces"]["data"][0].is_null()));
    ordered
}

/// Describes the variables that the workspace would get from the wrong set. A set that is applied to both projects and
/// workspaces has two ranks in HCP Terraform, and one priority in Plumbline.
fn misordered(ordered: &[&VariableSet], workspace: &Workspace) -> Vec<String> {
    let sets = Vec::from_iter(ordered.iter().copied().filter(|set| set.applies_to(workspace)));
    let mut problems = Vec::new();
    for (at, set) in sets.iter().enumerate() {
        for variable in &set.variables {
            let defining = |others: &[&VariableSet]| others.iter().any(|it| defines(&it.variables, variable));
            if defines(&workspace.variables, variable) || defining(&sets[at + 1..]) {
                continue;
            }
            let candidates = sets.iter().filter(|it| defines(&it.variables, variable));
            let winner = candidates
                .max_by_key(|it| rank(it, it.object.is_related_to("workspaces", &workspace.object.id)));
            if let Some(winner) = winner.filter(|it| it.object.id != set.object.id) {
                problems.push(format!(
                    "{} would come from the set {} instead of {}; in HCP Terraform, apply each to either projects or \
                     workspaces",
                    label(variable.text("category"), variable.text("key")),
                    set.object.text("name"),
                    winner.object.text("name"),
                ));
            }
        }
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variable() -> Object {
        Object { attributes: json!({ "key": "region", "category": "terraform" }), ..Object::default() }
    }

    /// Applied to the workspace or the project with the ID 1. A capital name makes it a priority set.
    fn set(name: &str, scope: &str) -> VariableSet {
        let is_priority = name.starts_with(char::is_uppercase);
        let attributes = json!({ "name": name, "global": scope == "global", "priority": is_priority });
        let relationships = json!({ scope: { "data": [{ "id": "1" }] } });
        VariableSet {
            object: Object { id: name.into(), attributes, relationships },
            variables: vec![variable()],
        }
    }

    fn workspace(id: &str) -> Workspace {
        let relationships = json!({ "project": { "data": { "id": "1" } } });
        Workspace {
            object: Object { id: id.into(), relationships, ..Object::default() },
            ..Workspace::default()
        }
    }

    #[test]
    fn the_narrower_scope_wins_except_among_priority_sets_and_then_the_first_name() {
        let sets = [
            set("a", "workspaces"),
            set("b", "workspaces"),
            set("c", "projects"),
            set("d", "global"),
            set("E", "workspaces"),
            set("F", "global"),
        ];

        let ordered = Vec::from_iter(by_precedence(&sets).into_iter().map(|set| set.object.id.as_str()));

        assert_eq!(ordered, ["d", "c", "b", "a", "E", "F"]);
    }

    #[test]
    fn a_variable_that_would_come_from_another_set_is_a_problem() {
        let mut sets = [set("a", "projects"), set("b", "projects")];
        sets[1].object.relationships["workspaces"] = json!({ "data": [{ "id": "1" }] });
        let ordered = by_precedence(&sets);

        assert!(misordered(&ordered, &workspace("1")).is_empty());
        let problems = misordered(&ordered, &workspace("2"));
        assert!(problems.len() == 1 && problems[0].contains("set b instead of a"), "{problems:?}");
    }

    #[test]
    fn only_a_priority_set_overrides_the_variable_of_a_workspace() {
        for (name, expected) in [("a", (1, 0)), ("A", (0, 1))] {
            let mut workspace = Workspace { variables: vec![variable()], ..workspace("1") };

            workspace.separate_overridden(&[set(name, "global")]);

            assert_eq!((workspace.variables.len(), workspace.overridden.len()), expected);
        }
    }
}
