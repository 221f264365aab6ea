//! One commit of a repository. Its trees are fetched when it is opened; file contents are fetched on request.

use std::collections::{BTreeMap, BTreeSet};

use super::command::{Command, Scratch};
use super::{Git, GitError, GitLogin, text};
use crate::formats::repositories::RepoUrl;

/// Largest file that is read.
const FILE_BYTES_MAX: u64 = 4 << 20;
/// Upper bound for the line that `git cat-file --batch` prints with each file.
const HEADER_BYTES: u64 = 96;

/// The type of a tree entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EntryKind {
    File,
    Symlink,
    Submodule,
}

/// A shallow, blobless clone, deleted on drop.
pub(crate) struct Snapshot<'a> {
    /// The branch or tag.
    pub reference: String,
    pub commit_sha: String,
    /// Kind and object id by path. Bytes of a path that are not UTF-8 become U+FFFD.
    entries: BTreeMap<String, (EntryKind, String)>,
    git: &'a Git<'a>,
    repository: &'a RepoUrl,
    login: Option<&'a GitLogin>,
    scratch: Scratch,
    directory: String,
}

impl<'a> Snapshot<'a> {
    /// Clones a branch or tag, or the default branch.
    pub(crate) async fn open(
        git: &'a Git<'a>,
        repository: &'a RepoUrl,
        reference: Option<&str>,
        login: Option<&'a GitLogin>,
    ) -> Result<Self, GitError> {
        let scratch = Scratch::new()?;
        let (mut clone, address) = git.prepare(&scratch, repository, login).await?;
        clone.args(["clone", "--quiet", "--bare", "--depth=1", "--filter=blob:none", "--single-branch"]);
        clone.args(["--no-tags", "--template="]);
        if let Some(reference) = reference {
            clone.args(["--branch", reference]);
        }
        let directory = scratch.path().join("copy.git").display().to_string();
        clone.args(["--", &address, &directory]);
        clone.run().await?;

        let mut snapshot = Self {
            reference: reference.unwrap_or_default().to_owned(),
            commit_sha: String::new(),
            entries: BTreeMap::new(),
            git,
            repository,
            login,
            scratch,
            directory,
        };
        if reference.is_none() {
            snapshot.reference = text(&snapshot.local(&["symbolic-ref", "--short", "HEAD"], "").await?);
        }
        let commit = snapshot.local(&["rev-parse", "--verify", "--quiet", "HEAD"], "").await;
        snapshot.commit_sha = text(&commit.map_err(|_| GitError::Refused("the repository is empty".into()))?);
        let listing = snapshot.local(&["ls-tree", "-r", "-z", "HEAD"], "").await?;
        snapshot.entries = String::from_utf8_lossy(&listing).split('\0').filter_map(entry).collect();
        Ok(snapshot)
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
        let ids: BTreeSet<&str> = paths.iter().filter_map(id_of).collect();
        if ids.is_empty() {
            return Ok(vec![None; paths.len()]);
        }
        self.fetch(&ids).await?;
        let format = "--batch-check=%(objectname) %(objectsize)";
        let sizes = text(&self.local(&["cat-file", format], &lines(ids)).await?);
        let sizes: BTreeMap<&str, u64> = sizes
            .lines()
            .filter_map(|line| line.split_once(' ').and_then(|(id, size)| Some((id, size.parse().ok()?))))
            .collect();
        // Counted for each path, so that many links to one file cannot multiply the work.
        let mut room = self.git.limits.git_output_bytes_max;
        let admit = |path| {
            let (id, size) =
                sizes.get_key_value(id_of(path)?).filter(|(_, size)| **size <= FILE_BYTES_MAX)?;
            room = room.checked_sub(size + HEADER_BYTES)?;
            Some((*id, usize::try_from(*size).ok()?))
        };
        let admitted: Vec<Option<(&str, usize)>> = paths.iter().map(admit).collect();
        let input = lines(admitted.iter().flatten().map(|(id, _)| *id));
        let output = self.local(&["cat-file", "--batch=%(objectname)"], &input).await?;
        // Each file is printed as its id, a newline, its content and a newline.
        let mut end = 0;
        let next = |admitted: Option<(&str, usize)>| {
            let (id, size) = admitted?;
            let start = end + id.len() + 1;
            end = start + size + 1;
            output.get(start..start + size).map(<[u8]>::to_vec)
        };
        Ok(admitted.into_iter().map(next).collect())
    }

    /// Fetches the missing objects in one request. None is missing if the server ignored the clone's filter.
    async fn fetch(&self, ids: &BTreeSet<&str>) -> Result<(), GitError> {
        let listing = ["rev-list", "--quiet", "--objects", "--missing=print", "HEAD"];
        let missing = text(&self.local(&listing, "").await?);
        let missing =
            lines(missing.lines().filter_map(|line| line.strip_prefix('?')).filter(|id| ids.contains(id)));
        if missing.is_empty() {
            return Ok(());
        }
        match self.run_fetch(&["--filter=blob:none"], &missing).await {
            // Git's original protocol, which some SSH servers still use, can filter a clone but not send single objects.
            Err(GitError::Unavailable(_)) => {
                self.run_fetch(&["--refetch", "--no-filter", "--depth=1"], &lines([&*self.commit_sha])).await
            }
            fetched => fetched,
        }
    }

    async fn run_fetch(&self, options: &[&str], objects: &str) -> Result<(), GitError> {
        let scratch = Scratch::new()?;
        let (mut fetch, _) = self.git.prepare(&scratch, self.repository, self.login).await?;
        fetch.args([
            "--git-dir",
            &self.directory,
            "-c",
            "fetch.negotiationAlgorithm=noop",
            "fetch",
            "--quiet",
        ]);
        fetch.args([
            "--no-tags",
            "--no-write-fetch-head",
            "--recurse-submodules=no",
            "--no-auto-maintenance",
        ]);
        fetch.args(options.iter().copied());
        fetch.args(["--stdin", "origin"]);
        fetch.input(&scratch, objects)?;
        fetch.run().await.map(drop)
    }

    /// Runs a command in the clone, without network access.
    async fn local(&self, args: &[&str], input: &str) -> Result<Vec<u8>, GitError> {
        let mut command = Command::new(&self.scratch, self.git.limits);
        // Without this, an object that the server left out would be fetched now.
        command.env("GIT_NO_LAZY_FETCH", "1");
        command.args(["--git-dir", &self.directory]);
        command.args(args);
        command.input(&self.scratch, input)?;
        command.run().await
    }
}

/// Parses `<mode> <type> <id><TAB><path>`.
fn entry(line: &str) -> Option<(String, (EntryKind, String))> {
    let (fields, path) = line.split_once('\t')?;
    let kind = match fields.split(' ').next()? {
        "120000" => EntryKind::Symlink,
        "160000" => EntryKind::Submodule,
        _ => EntryKind::File,
    };
    Some((path.to_owned(), (kind, fields.rsplit(' ').next()?.to_owned())))
}

fn lines<'i>(ids: impl IntoIterator<Item = &'i str>) -> String {
    ids.into_iter().flat_map(|id| [id, "\n"]).collect()
}
