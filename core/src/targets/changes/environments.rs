//! Finds the environments that a pull request adds to a workspace's directory, as a var file or a backend file. Pure.

use std::collections::BTreeSet;

use super::directories::{Directories, is_sample};
use crate::formats::configurations::{is_backend_file, is_var_file};
use crate::formats::inputs::{InputSpec, Tree};
use crate::targets::discovery::{is_alternative, key, relative};

/// A new var file or backend file that no workspace uses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnusedFile {
    /// Relative to the repository root.
    pub path: String,
    /// The working directory of a workspace that uses a similar file.
    pub working_dir: String,
    /// The path relative to that directory.
    pub argument: String,
}

/// `known` has the files of the workspaces on other branches.
pub(super) fn unused_files(
    (base, merged): (&Tree, &Tree),
    changed: &[String],
    specs: &[InputSpec],
    known: &[String],
) -> Vec<UnusedFile> {
    let mut added = BTreeSet::from_iter(changed.iter().filter(|path| {
        (is_var_file(path) || is_backend_file(path))
            && merged.contains(path)
            && !base.contains(path)
            && !is_sample(path)
            && !known.contains(path)
    }));
    if added.is_empty() {
        return Vec::new();
    }
    let used = Vec::from_iter(
        specs.iter().flat_map(|spec| spec.var_file_paths().into_iter().map(move |path| (path, spec))),
    );
    added.retain(|path| used.iter().all(|(other, _)| other != *path));
    let directories = Directories::of(merged);
    let describe = |path: &String| {
        let (_, spec) = used.iter().find(|(other, spec)| {
            // Where a var file names the environment, a workspace with managed state needs no backend file.
            let is_needed = !is_backend_file(path) || spec.var_files.iter().all(|file| is_backend_file(file));
            is_needed
                && directories.owner(path) == directories.owner(other)
                && is_alternative(path, other, key(&spec.working_dir))
        })?;
        let path = path.replace('\0', "%");
        Some(UnusedFile {
            argument: relative(key(&spec.working_dir), &path),
            working_dir: spec.working_dir.clone(),
            path,
        })
    };
    added.into_iter().filter_map(describe).collect()
}
