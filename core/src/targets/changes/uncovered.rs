//! Finds the root modules and charts that a pull request changes and that no workspace covers.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::directories::{Directories, Usage, is_sample};
use super::finish;
use super::stacks::Stacks;
use crate::formats::configurations::Module;
use crate::formats::inputs::{Contents, Entry, Resolver, Tree};
use crate::platform::adapters::{BareClone, Blob, GitError};
use crate::targets::discovery::{shown, split};

/// Files outside workspaces that are parsed for one pull request.
const FILES_MAX: usize = 10_000;
const DOCUMENTS: [&str; 6] = ["README.md", "README", "CHANGELOG.md", "LICENSE", "CODEOWNERS", ".gitignore"];

/// A root module or chart that a pull request adds or changes, and that is no workspace's working directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Uncovered {
    /// Relative to the repository root, which is `.`.
    pub directory: String,
    /// The tool that deploys it.
    pub kind: UncoveredKind,
    /// Whether the base branch has no code in the directory.
    pub is_new: bool,
}

/// The tool that deploys a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UncoveredKind {
    /// Terraform or OpenTofu.
    Terraform,
    /// A chart, or a directory with a `helm` block.
    Helm,
    /// A Terragrunt unit.
    Terragrunt,
}

/// A pull request. In the sets of directories, the root is the empty string.
pub(super) struct Change<'a> {
    pub clone: &'a BareClone<'a>,
    pub base: &'a Tree,
    pub merged: &'a Tree,
    /// The working directories of the workspaces that track the base branch.
    pub tracked: BTreeSet<&'a str>,
    /// The working directories of all workspaces.
    pub known: BTreeSet<&'a str>,
}

type Files = Vec<(String, Vec<u8>)>;

impl Change<'_> {
    pub(super) async fn uncovered(
        &self,
        changed: &[String],
        contents: &mut Contents,
    ) -> Result<Vec<Uncovered>, GitError> {
        let changed: Vec<String> =
            changed.iter().filter(|path| !DOCUMENTS.contains(&split(path).1)).cloned().collect();
        if changed.is_empty() {
            return Ok(Vec::new());
        }
        let stacks = Stacks::read(self.clone, self.merged, contents).await?.unwrap_or_default();
        let directories = Directories::with_stacks(self.merged, &stacks);
        let roots = self.changed_roots(&directories, &changed, contents).await?.unwrap_or_else(|| {
            // Too much to read: any changed directory may be a root module, or be called by one.
            let owners: BTreeSet<&str> = changed.iter().filter_map(|path| directories.owner(path)).collect();
            owners.into_iter().filter(|path| self.is_reportable(path)).collect()
        });
        if roots.is_empty() {
            return Ok(Vec::new());
        }
        let before = Stacks::read(self.clone, self.base, contents).await?;
        // Without the earlier stack files, no generated unit counts as new.
        let before = Directories::with_stacks(self.base, before.as_ref().unwrap_or(&stacks));
        let describe = |path: &str| Uncovered {
            directory: shown(path).replace('\0', "%"),
            kind: directories.0[path].kind(),
            is_new: !before.0.contains_key(path),
        };
        Ok(roots.into_iter().map(describe).collect())
    }

    fn is_reportable(&self, path: &str) -> bool {
        !self.known.contains(path) && !is_sample(path)
    }

    /// The reportable root modules with a changed input. `None` if that exceeds a limit.
    ///
    /// Every directory is examined, because any of them may read the files of a workspace.
    async fn changed_roots<'d>(
        &self,
        directories: &Directories<'d>,
        changed: &[String],
        contents: &mut Contents,
    ) -> Result<Option<Vec<&'d str>>, GitError> {
        let paths: Vec<&str> = directories.0.keys().copied().collect();
        if !paths.iter().any(|path| self.is_reportable(path)) {
            return Ok(Some(Vec::new()));
        }
        let unread = paths.iter().filter(|path| !self.tracked.contains(**path));
        if unread.map(|path| directories.0[*path].files).sum::<usize>() > FILES_MAX {
            return Ok(None);
        }
        let specs = directories.specs(&paths);
        let mut resolver = Resolver::survey(self.merged, &specs);
        let Some(inputs) = finish(self.clone, &mut resolver, contents).await? else { return Ok(None) };
        let mut is_changed = inputs.contain_any(changed);
        if changed.iter().any(|path| !self.merged.contains(path)) {
            let mut resolver = Resolver::survey(self.base, &specs);
            let Some(before) = finish(self.clone, &mut resolver, contents).await? else { return Ok(None) };
            is_changed.iter_mut().zip(before.contain_any(changed)).for_each(|(is, was)| *is |= was);
        }

        let reaches = resolver.reaches();
        let usage = Usage::of(&paths, &reaches);
        // A directory with unknown module calls is not named in every pull request, only when a module changes.
        let changes_module =
            changed.iter().filter_map(|path| directories.owner(path)).any(|path| usage.is_module(path));
        let affected: Vec<usize> = (0..paths.len())
            .filter(|at| is_changed[*at] || (changes_module && reaches[*at].is_opaque))
            .filter(|at| self.is_reportable(paths[*at]))
            .collect();
        let groups: Vec<_> = affected.iter().map(|at| reaches[*at].files.clone()).collect();
        let mut roots = Vec::new();
        for (at, files) in affected.into_iter().zip(self.read(groups).await?) {
            let module = Module::parse(files.iter().map(|(name, bytes)| (name.as_str(), bytes.as_slice())));
            if directories.is_root(paths[at], &reaches[at], &module, &usage) {
                roots.push(paths[at]);
            }
        }
        Ok(Some(roots))
    }

    /// Reads groups of named files in one batch. Files that do not fit are left out.
    async fn read(&self, groups: Vec<Vec<(String, &Entry)>>) -> Result<Vec<Files>, GitError> {
        let ids: Vec<&str> = groups.iter().flatten().map(|(_, entry)| entry.id.as_str()).collect();
        let mut blobs = self.clone.read(&ids).await?.into_iter();
        let mut content = |(name, _): (String, &Entry)| match blobs.next()? {
            Blob::Content(bytes) => Some((name, bytes)),
            Blob::TooLarge | Blob::Omitted => None,
        };
        Ok(groups.into_iter().map(|group| group.into_iter().filter_map(&mut content).collect()).collect())
    }
}
