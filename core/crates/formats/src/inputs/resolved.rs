//! The inputs of workspaces in one tree: their fingerprints, and whether they contain changed paths.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;

use super::Tree;
use crate::digest::{Sha256Digest, Sha256Hasher};

/// Positions in a tree.
type Ranges = Vec<Range<usize>>;

/// The inputs of each workspace, in the order of the specs.
pub struct Inputs<'a> {
    tree: &'a Tree,
    /// Sorted and disjoint; `None` where the working directory does not exist.
    workspaces: Vec<Option<Ranges>>,
    directories: Vec<String>,
    declaring: Vec<bool>,
}

impl<'a> Inputs<'a> {
    pub(super) fn new(
        tree: &'a Tree,
        workspaces: Vec<Option<Ranges>>,
        directories: Vec<String>,
        declaring: Vec<bool>,
    ) -> Self {
        Self {
            tree,
            workspaces: workspaces.into_iter().map(|ranges| ranges.map(merge)).collect(),
            directories,
            declaring,
        }
    }

    /// Whether the code of the spec at this position can declare environments or dependencies.
    pub fn has_declarations(&self, at: usize) -> bool {
        self.declaring[at]
    }

    /// The working directories that exist, with symlinks resolved. The root is the empty string.
    pub fn real_directories(&self) -> &[String] {
        &self.directories
    }

    /// Whether the working directory of the spec at this position exists.
    pub fn has_working_dir(&self, at: usize) -> bool {
        matches!(self.workspaces.get(at), Some(Some(_)))
    }

    /// The hash of path, mode and object ID of all inputs; `None` where the working directory does not exist.
    pub fn fingerprints(&self) -> Vec<Option<Sha256Digest>> {
        // One broken shared module makes the whole repository the input of many workspaces.
        let mut known = HashMap::new();
        let workspaces = self.workspaces.iter().map(Option::as_ref);
        workspaces
            .map(|ranges| ranges.map(|ranges| *known.entry(ranges).or_insert_with(|| self.hash(ranges))))
            .collect()
    }

    /// For each workspace, whether one of `paths` exists in this tree and is an input.
    pub fn contain_any(&self, paths: &[String]) -> Vec<bool> {
        let mut positions: Vec<usize> = paths.iter().filter_map(|path| self.tree.find(path)).collect();
        positions.sort_unstable();
        let has_any = |range: &Range<usize>| {
            let first = positions.partition_point(|at| *at < range.start);
            positions.get(first).is_some_and(|at| *at < range.end)
        };
        self.workspaces.iter().map(|ranges| ranges.iter().flatten().any(has_any)).collect()
    }

    /// The hash of the inputs of the specs at `positions`, without the sorted `changed` paths and without the inputs that the
    /// same specs have in `base`. `None` if no input remains.
    pub fn added_since(
        &self,
        base: Option<&Self>,
        positions: &[usize],
        changed: &[String],
    ) -> Option<Sha256Digest> {
        let of = |inputs: &Self| {
            let ranges = positions.iter().filter_map(|at| inputs.workspaces[*at].as_ref()).flatten();
            BTreeSet::from_iter(ranges.cloned().flatten())
        };
        let known = BTreeSet::from_iter(
            base.into_iter().flat_map(|base| of(base).into_iter().map(|at| &base.tree.entries[at].path)),
        );
        let is_added = |at: &usize| {
            let path = &self.tree.entries[*at].path;
            !known.contains(path) && changed.binary_search(path).is_err()
        };
        let added = Vec::from_iter(of(self).into_iter().filter(is_added).map(|at| at..at + 1));
        (!added.is_empty()).then(|| self.hash(&added))
    }

    /// Fingerprints are stored: a change of this encoding starts a run in every workspace.
    fn hash(&self, ranges: &[Range<usize>]) -> Sha256Digest {
        let mut hasher = Sha256Hasher::default();
        for entry in ranges.iter().flat_map(|range| &self.tree.entries[range.clone()]) {
            hasher.update(&(entry.path.len() as u64).to_be_bytes());
            hasher.update(entry.path.as_bytes());
            hasher.update(&entry.mode.to_be_bytes());
            hasher.update(entry.id.as_bytes());
        }
        hasher.finish()
    }
}

fn merge(mut ranges: Ranges) -> Ranges {
    ranges.sort_unstable_by_key(|range| range.start);
    ranges.dedup_by(|next, kept| {
        let is_joined = next.start <= kept.end;
        if is_joined {
            kept.end = kept.end.max(next.end);
        }
        is_joined
    });
    ranges
}
