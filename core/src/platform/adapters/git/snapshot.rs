//! One commit of a repository. Its trees are fetched when it is opened; file contents are fetched on request.

use std::collections::BTreeMap;

use super::{BareClone, Blob, Git, GitError, GitLogin};
use crate::formats::inputs::Tree;
use crate::formats::repositories::RepoUrl;

/// The type of a tree entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EntryKind {
    File,
    Symlink,
    Submodule,
}

/// The files of one commit, by path.
pub(crate) struct Snapshot<'a> {
    /// The branch or tag.
    pub reference: String,
    pub commit_sha: String,
    /// Kind and object id by path. Bytes of a path that are not UTF-8 become U+FFFD.
    entries: BTreeMap<String, (EntryKind, String)>,
    source: Source<'a>,
}

enum Source<'a> {
    Own(Box<BareClone<'a>>),
    Shared(&'a BareClone<'a>),
}

impl<'a> Snapshot<'a> {
    /// Clones a branch or tag, or the default branch.
    pub(crate) async fn open(
        git: &'a Git<'a>,
        repository: &'a RepoUrl,
        reference: Option<&str>,
        login: Option<&'a GitLogin>,
    ) -> Result<Self, GitError> {
        let clone = BareClone::open(git, repository, reference, login).await?;
        let reference = match reference {
            Some(reference) => reference.to_owned(),
            None => clone.branch().await?,
        };
        let listing = clone.list(&clone.commit_sha).await?;
        let entries = String::from_utf8_lossy(&listing).split('\0').filter_map(entry).collect();
        Ok(Self {
            reference,
            commit_sha: clone.commit_sha.clone(),
            entries,
            source: Source::Own(Box::new(clone)),
        })
    }

    /// A tree of a clone's files, such as the result of a merge. It has no reference and no commit.
    pub(crate) fn of(clone: &'a BareClone<'a>, tree: &Tree) -> Self {
        let entries = tree
            .entries_below("")
            .iter()
            .map(|one| (one.path.replace('\0', "\u{fffd}"), (kind(one.mode), one.id.clone())));
        Self {
            reference: String::new(),
            commit_sha: String::new(),
            entries: entries.collect(),
            source: Source::Shared(clone),
        }
    }

    /// The paths of all entries of one kind, sorted.
    pub(crate) fn paths(&self, wanted: EntryKind) -> impl Iterator<Item = &str> {
        self.entries.iter().filter(move |(_, (kind, _))| *kind == wanted).map(|(path, _)| path.as_str())
    }

    /// The contents of files, or the targets of symlinks, in the order of `paths`. `None` for a path that is neither, for
    /// a file that is too large, and for files beyond the limit on Git's output.
    pub(crate) async fn read(&self, paths: &[&str]) -> Result<Vec<Option<Vec<u8>>>, GitError> {
        let id_of = |path: &&str| {
            let entry = self.entries.get(*path).filter(|(kind, _)| *kind != EntryKind::Submodule);
            entry.map(|(_, id)| id.as_str())
        };
        let ids: Vec<Option<&str>> = paths.iter().map(id_of).collect();
        let known: Vec<&str> = ids.iter().flatten().copied().collect();
        let clone = match &self.source {
            Source::Own(clone) => &**clone,
            Source::Shared(clone) => *clone,
        };
        let mut blobs = clone.read(&known).await?.into_iter();
        let content = |id: Option<&str>| match id.and_then(|_| blobs.next())? {
            Blob::Content(bytes) => Some(bytes),
            Blob::TooLarge | Blob::Omitted => None,
        };
        Ok(ids.into_iter().map(content).collect())
    }
}

/// Parses `<mode> <type> <id><TAB><path>`.
fn entry(line: &str) -> Option<(String, (EntryKind, String))> {
    let (fields, path) = line.split_once('\t')?;
    let kind = kind(u32::from_str_radix(fields.split(' ').next()?, 8).ok()?);
    Some((path.to_owned(), (kind, fields.rsplit(' ').next()?.to_owned())))
}

fn kind(mode: u32) -> EntryKind {
    match mode {
        0o120_000 => EntryKind::Symlink,
        0o160_000 => EntryKind::Submodule,
        _ => EntryKind::File,
    }
}
