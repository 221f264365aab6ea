//! The workspace settings that determine its inputs.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::workspaces::WorkspaceKind;

/// The settings of one workspace that determine its inputs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InputSpec {
    /// Terraform or Helm.
    pub kind: WorkspaceKind,
    /// Relative to the repository root, which is `.`.
    pub working_dir: String,
    /// Relative to the working directory.
    pub var_files: Vec<String>,
    /// Globs of further inputs, relative to the repository root.
    pub trigger_paths: Vec<String>,
    /// Working directories of other workspaces below this one.
    pub nested: Vec<String>,
}

impl InputSpec {
    /// The members of `directories` that are below `working_dir`.
    pub fn nested_in(working_dir: &str, directories: &BTreeSet<String>) -> Vec<String> {
        let prefix = if working_dir == "." { String::new() } else { format!("{working_dir}/") };
        let below = directories.range(prefix.clone()..).take_while(|other| other.starts_with(&prefix));
        below.filter(|other| *other != ".").cloned().collect()
    }
}
