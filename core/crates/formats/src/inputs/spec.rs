//! The workspace settings that determine its inputs.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::tree::join_lexically;
use crate::configurations::is_automatic_var_file;
use crate::workspaces::WorkspaceKind;

/// The settings of one workspace that determine its inputs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InputSpec {
    /// Terraform or Helm.
    pub kind: WorkspaceKind,
    /// Relative to the repository root, which is `.`.
    pub working_dir: String,
    /// The files that its settings name: var files, backend files and build scripts. Relative to the working directory.
    pub var_files: Vec<String>,
    /// Globs of further inputs, relative to the repository root.
    pub trigger_paths: Vec<String>,
    /// Working directories of other workspaces below this one, and the var files and backend files that only other
    /// workspaces of this directory use. Relative to the repository root.
    pub nested: Vec<String>,
}

impl InputSpec {
    /// The members of `directories` that are below `working_dir`.
    pub fn nested_in(working_dir: &str, directories: &BTreeSet<String>) -> Vec<String> {
        let prefix = if working_dir == "." { String::new() } else { format!("{working_dir}/") };
        let below = directories.range(prefix.clone()..).take_while(|other| other.starts_with(&prefix));
        below.filter(|other| *other != ".").cloned().collect()
    }

    /// The paths of its var files from the repository root.
    pub fn var_file_paths(&self) -> Vec<String> {
        self.var_files.iter().filter_map(|file| self.path_of(file)).collect()
    }

    /// The path from the repository root of a file that is relative to the working directory.
    pub fn path_of(&self, file: &str) -> Option<String> {
        join_lexically(&self.working_dir, file)
    }

    /// Adds the var files of the directory's other workspaces to `nested`. `files` is relative to the directory.
    pub fn exclude_files(&mut self, files: &BTreeSet<String>) {
        let others = files.iter().filter(|file| {
            !file.starts_with("../") && !is_automatic_var_file(file) && !self.var_files.contains(file)
        });
        self.nested.extend(others.filter_map(|file| join_lexically(&self.working_dir, file)));
    }
}
