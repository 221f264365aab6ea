//! The values that a project's workflow gives Terraform. Each run reads them from its own commit.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{Config, Inputs, Project};
use crate::variables::environment::INPUT_PREFIX;

/// The project of a workspace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProjectLink {
    pub name: Option<String>,
    /// The project's `workspace`.
    pub workspace: String,
    pub branch: String,
    /// Set if the workflow has values. They still apply after the project's entry is deleted.
    pub workflow: Option<String>,
    /// The variables that the workflow sets, so that a run can name them when the workflow is gone.
    #[serde(default)]
    pub variables: BTreeSet<String>,
}

/// The literal values of a workflow.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Values {
    /// Each `-var`, with the later var files, which can override it.
    pub variables: BTreeMap<String, (String, Vec<String>)>,
    /// The `TF_VAR_` variables.
    pub environment: BTreeMap<String, String>,
    /// The variables whose values are computed, and so are not translated.
    pub computed: BTreeSet<String>,
}

impl Values {
    pub fn is_empty(&self) -> bool {
        self.variables.is_empty() && self.environment.is_empty()
    }

    /// The names of the variables that get a value.
    pub fn names(&self) -> BTreeSet<String> {
        let exported = self.environment.keys().filter_map(|name| name.strip_prefix(INPUT_PREFIX));
        self.variables.keys().map(String::as_str).chain(exported).map(str::to_owned).collect()
    }

    pub(super) fn precede(&mut self, file: &str) {
        self.variables.values_mut().for_each(|(_, later)| later.push(file.to_owned()));
    }
}

impl Project {
    /// `values` are those of its workflow.
    pub fn link(&self, branch: &str, values: &Values) -> ProjectLink {
        ProjectLink {
            name: self.name.clone(),
            workspace: self.workspace().to_owned(),
            branch: branch.to_owned(),
            workflow: self.workflow.clone().filter(|_| !values.is_empty()),
            variables: values.names(),
        }
    }
}

impl Config {
    /// The link of a workspace in `directory`, if the file gives it values that `link` does not know.
    pub fn newer_link(
        &self,
        link: &ProjectLink,
        directory: &str,
        exists: impl Fn(&str) -> bool,
    ) -> Option<ProjectLink> {
        let (workflow, Inputs { values, .. }) = self.inputs_of(link, directory, exists)?;
        let newer = ProjectLink { workflow, variables: values.names(), ..link.clone() };
        (!values.is_empty() && newer != *link).then_some(newer)
    }

    /// The workflow of a workspace in `directory`, and what it passes. `None` if the file does not define that
    /// workflow. `exists` is as for [`Self::inputs`].
    pub fn inputs_of(
        &self,
        link: &ProjectLink,
        directory: &str,
        exists: impl Fn(&str) -> bool,
    ) -> Option<(Option<String>, Inputs)> {
        let is_own = |one: &&Project| {
            one.name == link.name
                && one.workspace() == link.workspace
                && one.dir.matches(directory)
                && one.other_branches(&link.branch).is_none()
        };
        let ProjectLink { name, workspace, workflow, branch, .. } = link.clone();
        let unlisted = Project { name, workspace: Some(workspace), workflow, ..Project::default() };
        let project = self.projects.iter().find(is_own).unwrap_or(&unlisted);
        let is_defined = project.workflow.as_ref().is_none_or(|name| self.workflows.contains_key(name));
        is_defined.then(|| (project.workflow.clone(), self.inputs(project, directory, &branch, exists)))
    }
}
