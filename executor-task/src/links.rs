//! Symbolic links of a checkout. They are followed inside it; what a link finds outside was not reviewed and may differ
//! between the plan and the apply.

use std::fs::Metadata;
use std::path::{Component, Path, PathBuf};

use plumbline_formats::configurations;

use crate::error::StepError;

/// Every entry below a directory, parents first, without following links.
pub(crate) fn walk(top: &Path, left_out: &[PathBuf]) -> Result<Vec<(PathBuf, Metadata)>, StepError> {
    let failed = || StepError::machine("failed to list the files in the checkout");
    let (mut found, mut pending) = (Vec::new(), vec![top.to_owned()]);
    while let Some(directory) = pending.pop() {
        for entry in std::fs::read_dir(directory).map_err(failed())? {
            let entry = entry.map_err(failed())?;
            let (path, metadata) = (entry.path(), entry.metadata().map_err(failed())?);
            if !left_out.contains(&path) {
                pending.extend(metadata.is_dir().then(|| path.clone()));
                found.push((path, metadata));
            }
        }
    }
    Ok(found)
}

/// Refuses an entry that is a link to something outside `root`.
pub(crate) fn require_inside(path: &Path, metadata: &Metadata, root: &Path) -> Result<(), StepError> {
    if !metadata.is_symlink() {
        return Ok(());
    }
    let target = std::fs::read_link(path).map_err(StepError::machine("failed to read a symlink"))?;
    // The target of a broken link may appear later, so it is judged by its name.
    let real = path.canonicalize().unwrap_or_else(|_| normalise(&path.with_file_name("").join(target)));
    if real.starts_with(root) { Ok(()) } else { Err(leaves(path, root)) }
}

/// Removes `..` without reading the file system.
pub(crate) fn normalise(path: &Path) -> PathBuf {
    path.components().fold(PathBuf::new(), |mut normal, part| {
        if part == Component::ParentDir {
            normal.pop();
        } else {
            normal.push(part);
        }
        normal
    })
}

/// The real path of a file or directory of the checkout; `None` if it does not exist.
pub(crate) fn resolve(path: &Path, root: &Path) -> Result<Option<PathBuf>, StepError> {
    configurations::resolve(path, root).map_err(|error| match error.raw_os_error() {
        Some(_) => StepError::Permanent(format!("{} cannot be read: {error}", shown(path, root))),
        None => leaves(path, root),
    })
}

fn leaves(path: &Path, root: &Path) -> StepError {
    let path = shown(path, root);
    StepError::Permanent(format!("{path} links to a path outside the repository; commit a copy instead"))
}

/// A path relative to the repository, for messages.
pub(crate) fn shown(path: &Path, root: &Path) -> String {
    path.strip_prefix(root).unwrap_or(path).display().to_string()
}
