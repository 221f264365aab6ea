//! The units that the Terragrunt stacks of a tree declare, which have no files in it.

use std::collections::{BTreeMap, BTreeSet};

use super::directories::{Directories, is_sample};
use super::finish;
use crate::formats::inputs::{Contents, Resolver, Tree};
use crate::formats::terragrunt::STACK_FILE;
use crate::platform::adapters::{BareClone, GitError};
use crate::targets::discovery::split;

#[derive(Default)]
pub(super) struct Stacks {
    /// The generated directories.
    pub units: BTreeSet<String>,
    /// The local sources of units and nested stacks.
    pub templates: BTreeSet<String>,
}

impl Stacks {
    /// `None` if the clone lacks a file, or a limit is exceeded.
    pub(super) async fn read(
        clone: &BareClone<'_>,
        tree: &Tree,
        contents: &mut Contents,
    ) -> Result<Option<Self>, GitError> {
        let files = tree.entries_below("").iter().map(|entry| split(&entry.path));
        let paths = Vec::from_iter(files.filter(|(_, name)| *name == STACK_FILE).map(|(path, _)| path));
        let specs = Directories(BTreeMap::new()).specs(&paths);
        let (mut resolver, mut all) = (Resolver::survey(tree, &specs), Self::default());
        if paths.is_empty() || finish(clone, &mut resolver, contents).await?.is_none() {
            return Ok(paths.is_empty().then_some(all));
        }
        let stacks =
            Vec::from_iter(resolver.reaches().into_iter().map(|reach| reach.stack.unwrap_or_default()));
        all.templates.extend(stacks.iter().flat_map(|stack| stack.templates.iter().cloned()));
        for (path, stack) in paths.into_iter().zip(stacks) {
            if !stack.is_nested && !all.templates.contains(path) && !is_sample(path) {
                all.units.extend(stack.units.into_keys());
            }
        }
        Ok(Some(all))
    }
}
