//! Which files of an upload matter to a run. The CLI and the executor apply the same rules.

use std::ffi::OsStr;
use std::path::Path;

use super::is_configuration_file;
use crate::terragrunt::{STACK_FILE, UNIT_FILE};

/// They hold settings, hooks and programs of the uploader's machine, which Git and the tools would trust.
const DROPPED_DIRECTORIES: [&str; 3] = [".git", ".terraform", ".terragrunt-cache"];
const STATE_ENDINGS: [&str; 2] = [".tfstate", ".tfstate.backup"];
const WORKSPACE_FILES: [&str; 7] = [
    UNIT_FILE,
    STACK_FILE,
    "Chart.yaml",
    "plumbline.yaml",
    "plumbline.yml",
    "terraducktel.yaml",
    "terraducktel.yml",
];

/// Whether a run never sees this path of an upload: Git's data, the tools' caches and state files.
pub fn is_dropped_from_upload(path: &Path) -> bool {
    let is_dropped = |part: &OsStr| DROPPED_DIRECTORIES.iter().any(|name| part.eq_ignore_ascii_case(name));
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    path.iter().any(is_dropped) || STATE_ENDINGS.iter().any(|ending| name.ends_with(ending))
}

/// Whether a directory with a file of this name can be the working directory of a workspace.
pub fn is_workspace_file(name: &str) -> bool {
    is_configuration_file(name) || WORKSPACE_FILES.contains(&name)
}
