//! What an import would warn about in the Atlantis projects that a change adds or edits.

use serde_json::Value;

use super::model::ImportWarning;
use super::rules::Comparison;
use super::sides::Side;
use crate::formats::yaml::{self, Dialect};
use crate::targets::discovery::atlantis::{AUTOPLAN_DISABLED, File};
use crate::targets::discovery::listing::Known;

const ALWAYS_PLANNED: &str =
    "disabling `autoplan` is not translated: every workspace that runs from Git is planned";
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
            all.extend(self.head.candidates[at].candidate.warnings.iter().chain(&kept).map(|text| {
                ImportWarning {
                    subject: project.clone(),
                    path: stack.directory.clone(),
                    workspaces: owners.cloned().unwrap_or_default(),
                    text: if text == AUTOPLAN_DISABLED { ALWAYS_PLANNED } else { text }.to_owned(),
                }
            }));
        }
        all.extend(self.workspaces.own.iter().filter_map(|known| self.left_branch(known)));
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

    /// An import skips a project whose `branch` does not match, but a workspace that exists keeps following the branch.
    fn left_branch(&self, known: &Known) -> Option<ImportWarning> {
        let stack = &self.base.stacks[self.origin(known).filter(|_| known.kind_on_branch.is_some())?];
        let mut projects = self.head.projects.iter().filter(|one| stack.is_of(one)).peekable();
        projects.peek()?;
        projects.all(|one| one.other_branches(&self.workspaces.branch).is_some()).then_some(ImportWarning {
            subject: stack.project.clone()?,
            path: stack.directory.clone(),
            workspaces: vec![known.id],
            text: LEFT_BRANCH.to_owned(),
        })
    }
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
