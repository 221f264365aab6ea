//! The `-backend-config` values with which a workspace's old state is read.

use std::path::{Path, PathBuf};

use plumbline_core::formats::configurations::{Module, backend_file, is_backend_file, is_tool_directory};

use super::AdoptArgs;
use super::checkouts::Code;
use super::old_state::normalize;
use crate::api::views::Workspace;
use crate::commands::workspaces::candidates;

/// The workspace's own values, or else the file of its variant or var file, followed by those of the command line.
pub(super) fn of(workspace: &Workspace, code: &Code, args: &AdoptArgs) -> Vec<String> {
    let mut values = workspace.backend_config.clone();
    // A Terragrunt unit's files are relative to a directory that only a run has.
    values.retain(|_| workspace.wrapper.is_none());
    if !workspace.is_external() && args.backend_config.iter().all(|value| value.contains('=')) {
        let mut roots = std::iter::once(&code.fetched).chain(&code.checkout);
        let imported = workspace.variant["backend_file"].as_str().map(str::to_owned);
        values.extend(imported.or_else(|| roots.find_map(|root| matching_file(workspace, root))));
        values.extend(candidates::assignments(&workspace.variant["backend_config"]));
    }
    values.extend(args.backend_config.iter().cloned());
    values
}

fn matching_file(workspace: &Workspace, root: &Path) -> Option<String> {
    let directory = normalize(Path::new(&workspace.tf_working_dir));
    let var_file = normalize(&directory.join(workspace.var_files.last()?));
    // A `cloud` block accepts no `-backend-config`.
    Module::read(&root.join(&directory), root).ok()?.backend.filter(|backend| backend.kind != "cloud")?;
    let top = directory.ancestors().find(|above| var_file.starts_with(above))?;
    backend_file(directory.to_str()?, &workspace.var_files, &list(root, top, is_backend_file))
}

/// The wanted files below `top`, relative to `root`. Unreadable directories and those of tools are left out.
pub(crate) fn list(root: &Path, top: &Path, is_wanted: impl Fn(&str) -> bool) -> Vec<String> {
    let (mut files, mut pending) = (Vec::new(), vec![PathBuf::from(top)]);
    while let Some(directory) = pending.pop() {
        for entry in std::fs::read_dir(root.join(&directory)).into_iter().flatten().flatten() {
            let path = directory.join(entry.file_name());
            if !entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                files.extend(path.to_str().filter(|path| is_wanted(path)).map(str::to_owned));
            } else if !is_tool_directory(&entry.file_name().to_string_lossy()) {
                pending.push(path);
            }
        }
    }
    files.sort();
    files
}
