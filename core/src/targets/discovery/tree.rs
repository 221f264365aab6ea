//! The files of one commit, in memory, with symlinks resolved as in a checkout.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use crate::formats::terragrunt::{GeneratedStack, Stack};

/// Symlinks followed while one path is resolved; Linux has the same limit.
const LINKS_MAX: usize = 40;

/// Paths are relative to the repository root, which is the empty string.
#[derive(Default)]
pub(super) struct Tree {
    /// Regular files and symlinks.
    pub paths: BTreeSet<String>,
    /// The target of each symlink.
    pub links: BTreeMap<String, String>,
    pub submodules: Vec<String>,
    /// The files that were requested, each with its content or the reason why it could not be read.
    pub contents: BTreeMap<String, Result<Vec<u8>, &'static str>>,
    /// The units that a state check generated, by the directory of their stack file.
    pub stacks: BTreeMap<String, GeneratedStack>,
    /// The stack files by directory, parsed by the first survey. They own the paths of generated units.
    pub stack_files: OnceLock<BTreeMap<String, Stack>>,
    /// Whether candidates have no limit, and include the declared units of stacks that no state check generated.
    pub is_exhaustive: bool,
}

impl Tree {
    /// The path without `.`, `..` and symlinks. `None` if it leaves the repository or loops. It need not exist.
    pub(super) fn resolve(&self, path: &str) -> Option<String> {
        let mut pending: Vec<&str> = path.rsplit('/').collect();
        let (mut resolved, mut followed) = (Vec::new(), 0);
        while let Some(part) = pending.pop() {
            match part {
                "" | "." => continue,
                ".." => drop(resolved.pop()?),
                _ => resolved.push(part),
            }
            if let Some(target) = self.links.get(&resolved.join("/")) {
                followed += 1;
                if followed > LINKS_MAX || target.starts_with('/') {
                    return None;
                }
                resolved.pop();
                pending.extend(target.rsplit('/'));
            }
        }
        Some(resolved.join("/"))
    }
}

/// The directory and the file name.
pub(crate) fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}

/// The directory itself, then each parent up to the root.
pub(crate) fn ancestors(directory: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(directory), |path| (!path.is_empty()).then(|| split(path).0))
}

/// The root is `.` in results and in workspace settings.
pub(crate) fn shown(directory: &str) -> &str {
    if directory.is_empty() { "." } else { directory }
}
