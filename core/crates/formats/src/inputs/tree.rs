//! The entries of one commit, sorted by path so that every directory is a contiguous range.

use std::collections::HashMap;
use std::ops::Range;

const SYMLINK_MODE: u32 = 0o120_000;
const SUBMODULE_MODE: u32 = 0o160_000;

/// A file, symlink or submodule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Relative to the repository root. A byte that is not UTF-8 is written as NUL and two hex digits.
    pub path: String,
    /// The Git file mode.
    pub mode: u32,
    /// The object ID, in hex.
    pub id: String,
}

/// Every entry of a commit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tree {
    pub(super) entries: Vec<Entry>,
}

/// For each file or directory name, the positions of the entries that have it in their path.
pub(super) type NameIndex<'t> = HashMap<&'t str, Vec<usize>>;

impl Entry {
    /// Whether the blob is the target of a symbolic link.
    pub fn is_symlink(&self) -> bool {
        self.mode == SYMLINK_MODE
    }

    pub(super) fn is_submodule(&self) -> bool {
        self.mode == SUBMODULE_MODE
    }

    /// Whether `path` can be opened in a checkout.
    pub(super) fn has_utf8_path(&self) -> bool {
        !self.path.contains('\0')
    }

    /// Parses `<mode> <type> <id><TAB><path>`.
    fn parse(line: &str) -> Option<Self> {
        let (fields, path) = line.split_once('\t')?;
        let mode = u32::from_str_radix(fields.split_once(' ')?.0, 8).ok()?;
        Some(Self { path: path.to_owned(), mode, id: fields.rsplit_once(' ')?.1.to_owned() })
    }
}

impl Tree {
    /// Parses the output of `git ls-tree -r -z`. The error is the reason.
    pub fn parse(listing: &[u8]) -> Result<Self, &'static str> {
        let lines = listing.split(|byte| *byte == 0).filter(|line| !line.is_empty());
        let entries: Option<Vec<Entry>> = lines.map(|line| Entry::parse(&escape(line))).collect();
        entries.map(Self::new).ok_or("git returned a file list in an unknown format")
    }

    /// The paths that only one tree has or whose entries differ, sorted. A rename gives both of its paths.
    pub fn changed_paths(&self, other: &Self) -> Vec<String> {
        let mut paths = Vec::new();
        for (one, another) in [(self, other), (other, self)] {
            let changed = one.entries.iter().filter(|entry| another.entry(&entry.path) != Some(*entry));
            paths.extend(changed.map(|entry| entry.path.clone()));
        }
        paths.sort();
        paths.dedup();
        paths
    }

    /// This tree with the sorted `paths` as they are in `other`: a merge in which `other` wins every conflict.
    pub fn with_changes(&self, paths: &[String], other: &Self) -> Self {
        let kept = self.entries.iter().filter(|entry| paths.binary_search(&entry.path).is_err());
        Self::new(kept.chain(paths.iter().filter_map(|path| other.entry(path))).cloned().collect())
    }

    /// All entries below a directory, sorted. The root is the empty string.
    pub fn entries_below(&self, directory: &str) -> &[Entry] {
        &self.entries[self.below(directory)]
    }

    /// Whether an entry has this path.
    pub fn contains(&self, path: &str) -> bool {
        self.find(path).is_some()
    }

    /// The entry with this path.
    pub fn get(&self, path: &str) -> Option<&Entry> {
        self.find(path).map(|at| &self.entries[at])
    }

    /// The position of the entry with this path.
    pub(super) fn find(&self, path: &str) -> Option<usize> {
        self.entries.binary_search_by(|entry| entry.path.as_str().cmp(path)).ok()
    }

    /// The positions of all entries below a directory. The root is the empty string.
    pub(super) fn below(&self, directory: &str) -> Range<usize> {
        let prefix = join(directory, "");
        let start = self.entries.partition_point(|entry| entry.path < prefix);
        start..start + self.entries[start..].partition_point(|entry| entry.path.starts_with(&prefix))
    }

    pub(super) fn index_names(&self) -> NameIndex<'_> {
        let mut index = NameIndex::new();
        for (at, entry) in self.entries.iter().enumerate() {
            entry.path.split('/').for_each(|name| index.entry(name).or_default().push(at));
        }
        index
    }

    fn entry(&self, path: &str) -> Option<&Entry> {
        self.find(path).map(|at| &self.entries[at])
    }

    fn new(mut entries: Vec<Entry>) -> Self {
        entries.sort_by(|one, other| one.path.cmp(&other.path));
        Self { entries }
    }
}

/// Bytes as text. No path contains NUL, so distinct paths stay distinct.
pub(super) fn escape(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        for byte in chunk.invalid() {
            text.push('\0');
            text.push_str(&hex::encode([*byte]));
        }
    }
    text
}

pub(super) fn join(directory: &str, path: &str) -> String {
    if directory.is_empty() { path.to_owned() } else { [directory, path].join("/") }
}

pub(super) fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(directory, _)| directory)
}

/// The rest of a path that is below `directory`.
pub(super) fn relative<'a>(directory: &str, path: &'a str) -> Option<&'a str> {
    if directory.is_empty() { Some(path) } else { path.strip_prefix(directory)?.strip_prefix('/') }
}

/// Joins and removes `..` without regard to symlinks, as Terraform and Helm do. `None` outside the repository.
pub(super) fn join_lexically(directory: &str, path: &str) -> Option<String> {
    if path.starts_with('/') {
        return None;
    }
    let mut parts = Vec::new();
    for part in directory.split('/').chain(path.split('/')) {
        match part {
            "" | "." => {}
            ".." => {
                parts.pop()?;
            }
            name => parts.push(name),
        }
    }
    Some(parts.join("/"))
}
