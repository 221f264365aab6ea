//! The values that a project's workflow gives Terraform. Each run reads them from its own commit.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Config, Project};

/// The project of a workspace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProjectLink {
    pub name: Option<String>,
    /// The project's `workspace`.
    pub workspace: String,
    pub branch: String,
    /// Set if the workflow has values. They still apply after the project's entry is deleted.
    pub workflow: Option<String>,
}

/// The literal values of a workflow.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Values {
    /// Each `-var`, with the later var files, which can override it.
    pub variables: BTreeMap<String, (String, Vec<String>)>,
    /// The `TF_VAR_` variables.
    pub environment: BTreeMap<String, String>,
}

impl Values {
    pub fn is_empty(&self) -> bool {
        self.variables.is_empty() && self.environment.is_empty()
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
        }
    }
}

impl Config {
    /// The values of a workspace in `directory`. `exists` is as for [`Self::inputs`].
    pub fn values(&self, link: &ProjectLink, directory: &str, exists: impl Fn(&str) -> bool) -> Values {
        let is_own = |one: &&Project| {
            one.name == link.name
                && one.workspace() == link.workspace
                && one.dir.matches(directory)
                && one.other_branches(&link.branch).is_none()
        };
        let ProjectLink { name, workspace, workflow, branch } = link.clone();
        let unlisted = Project { name, workspace: Some(workspace), workflow, ..Project::default() };
        self.inputs(self.projects.iter().find(is_own).unwrap_or(&unlisted), directory, &branch, exists).values
    }
}
