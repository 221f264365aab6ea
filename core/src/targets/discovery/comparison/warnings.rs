//! What an import would warn about in the Atlantis projects that a change adds or edits.

use serde_json::Value;

use super::model::ImportWarning;
use super::rules::Comparison;
use super::sides::Side;
use crate::formats::yaml::{self, Dialect};
use crate::targets::discovery::atlantis::{AUTOPLAN_DISABLED, File};
use crate::targets::discovery::listing::Known;
use crate::targets::workspaces::plan_starts::PlanStart;

const UNLISTED: &str =
    "it is no longer a project, but its workspace stays managed; to remove the stack, delete its code";
const LEFT_BRANCH: &str = "`branch` no longer matches this branch, but the workspace still follows it; an admin can change that with \
                           `plumb workspace update NAME --repo-ref BRANCH`";

impl Comparison<'_> {
    /// A warning never quotes a value, so an edit can leave it as it was. The definitions are compared instead.
    pub(super) fn warnings(&self, old: Option<&File>, new: &File) -> Vec<ImportWarning> {
        let (before, after) = (document(&self.base, old), document(&self.head, Some(new)));
        let known = Vec::from_iter((0..self.base.projects.len()).map(|at| definition(&before, at)));
        let mut all = Vec::new();
        for (at, stack) in self.head.stacks.iter().enumerate() {
            let (Some(project), owners) = (&stack.project, self.owners.get(&at)) else { continue };
            let mut definitions = self.head.projects.iter().enumerate().filter(|(_, one)| stack.is_of(one));
            let is_edited = definitions.any(|(at, _)| !known.contains(&definition(&after, at)));
            // An existing project without a workspace is still left to Atlantis.
            if owners.is_some_and(|ids| ids.is_empty() || !is_edited) {
                continue;
            }
            let is_renamed = self.head.projects.iter().any(|one| one.name == stack.project)
                && !self.base.stacks.iter().any(|old| old.project == stack.project);
            let mut own =
                self.workspaces.own.iter().filter(|one| owners.is_some_and(|ids| ids.contains(&one.id)));
            let kept = own.find(|one| is_renamed && one.workspace.name != *project).map(|one| {
                format!(
                    "its workspace keeps the name `{}`, which comment commands must use",
                    one.workspace.name
                )
            });
            let own =
                self.workspaces.own.iter().filter(|one| owners.is_some_and(|ids| ids.contains(&one.id)));
            let withheld = Vec::from_iter(own.flat_map(|known| self.withheld(known, at)));
            let candidate = &self.head.candidates[at];
            let hold = candidate.settings.pull_request_plans.filter(|_| owners.is_none()).map(hold_warning);
            let texts = candidate.warnings.iter().filter(|text| *text != AUTOPLAN_DISABLED);
            all.extend(texts.chain(&kept).chain(&withheld).chain(&hold).map(|text| ImportWarning {
                subject: project.clone(),
                path: stack.directory.clone(),
                workspaces: owners.cloned().unwrap_or_default(),
                text: text.clone(),
            }));
        }
        all.extend(self.workspaces.own.iter().filter_map(|known| self.left_file(known)));
        // An edit moves the line numbers in them.
        let wording = |text: &String| text.replace(char::is_numeric, "");
        let earlier = Vec::from_iter(old.iter().flat_map(|file| &file.summary.warnings).map(wording));
        let added = new.summary.warnings.iter().filter(|text| !earlier.contains(&wording(text)));
        all.extend(added.map(|text| ImportWarning {
            subject: new.summary.path.clone(),
            path: new.summary.path.clone(),
            workspaces: Vec::new(),
            text: text.clone(),
        }));
        all
    }

    /// The edits of a project that only an admin can make to its workspace. `at` is its candidate at the head.
    fn withheld(&self, known: &Known, at: usize) -> Vec<String> {
        let Some(origin) = self.origin(known) else { return Vec::new() };
        let (own, old, new) = (&known.workspace, &self.base.stacks[origin], &self.head.stacks[at]);
        let mut flags = Vec::new();
        if new.workspace != old.workspace && new.workspace != own.terraform_workspace {
            flags.push("--terraform-workspace");
        }
        let moved = self.changes.moved.iter().find(|one| one.workspace == known.id);
        let config = moved.and_then(|one| one.to.backend_config.as_ref()).unwrap_or(&own.backend_config);
        let mut wanted = new.variant.backend_settings().into_iter().chain(new.variant.backend_file.clone());
        if self.workspaces.stored[&known.id].keeps_backend
            && new.variant != old.variant
            && wanted.any(|entry| !config.contains(&entry))
        {
            flags.push("--backend-config");
        }
        let state = (!flags.is_empty()).then(|| {
            format!(
                "it selects another state, but the workspace keeps its own; an admin can change that with `plumb workspace \
                 update NAME {}`",
                flags.join(" ")
            )
        });
        let [before, after] = [&self.base.candidates[origin], &self.head.candidates[at]]
            .map(|one| one.settings.pull_request_plans);
        let hold = (before != after).then(|| hold_warning(after.unwrap_or(PlanStart::Automatic)));
        state.into_iter().chain(hold).collect()
    }

    /// A workspace outlives its project's entry, and keeps following a branch that the project's `branch` excludes.
    fn left_file(&self, known: &Known) -> Option<ImportWarning> {
        let stack = &self.base.stacks[self.origin(known).filter(|_| known.kind_on_branch.is_some())?];
        let mut projects = self.head.projects.iter().filter(|one| stack.is_of(one)).peekable();
        let is_listed =
            |(at, ids): (&usize, &Vec<_>)| ids.contains(&known.id) && self.head.stacks[*at].project.is_some();
        let text = match projects.peek() {
            None if self.changes.removed.contains(&known.id) || self.owners.iter().any(is_listed) => {
                return None;
            }
            None => UNLISTED,
            Some(_) => projects
                .all(|one| one.other_branches(&self.workspaces.branch).is_some())
                .then_some(LEFT_BRANCH)?,
        };
        Some(ImportWarning {
            subject: stack.project.clone()?,
            path: stack.directory.clone(),
            workspaces: vec![known.id],
            text: text.to_owned(),
        })
    }
}

fn hold_warning(start: PlanStart) -> String {
    format!(
        "only an admin can change when pull requests are planned: `plumb workspace update NAME --pull-request-plans {}`",
        start.as_str()
    )
}

/// The file without its formatting, comments and aliases.
fn document(side: &Side<'_>, file: Option<&File>) -> Value {
    let text = file.and_then(|file| side.text("", &file.summary.path));
    text.and_then(|text| yaml::parse(text.as_bytes(), Dialect::Strict).ok()?.read().ok()).unwrap_or_default()
}

/// An item of `projects`, and its workflow.
fn definition(document: &Value, at: usize) -> [&Value; 2] {
    let project = &document["projects"][at];
    [project, &document["workflows"][project["workflow"].as_str().unwrap_or_default()]]
}
