//! A temporary clone that starts with the trees of one commit. File contents and history are fetched on request.

use std::collections::{BTreeMap, BTreeSet};

use super::command::{Command, Scratch};
use super::{Git, GitError, GitLogin, text};
use crate::formats::inputs::FILE_BYTES_MAX;
use crate::formats::repositories::{RepoUrl, check_branch, is_commit_id};

/// Upper bound for the line that `git cat-file --batch` prints with each file.
const HEADER_BYTES: u64 = 96;
/// Commits of history in successive searches for a merge base. Git reads the last number as "all".
const DEPTHS: [&str; 3] = ["--depth=32", "--depth=1024", "--depth=2147483647"];

/// The result of reading one file or symlink.
pub(crate) enum Blob {
    Content(Vec<u8>),
    TooLarge,
    /// The server did not send it, or the blobs before it used up the limit on Git's output.
    Omitted,
}

/// A shallow, blobless clone, deleted on drop.
pub(crate) struct BareClone<'a> {
    /// The commit that was cloned.
    pub commit_sha: String,
    /// The commits whose files can be read.
    tips: Vec<String>,
    /// Ancestors of the tips whose files can also be read.
    ancestors: Vec<String>,
    git: &'a Git<'a>,
    repository: &'a RepoUrl,
    login: Option<&'a GitLogin>,
    scratch: Scratch,
    directory: String,
}

impl<'a> BareClone<'a> {
    /// Clones a branch or tag, or the default branch.
    pub(super) async fn open(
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

        let mut clone = Self {
            commit_sha: String::new(),
            tips: Vec::new(),
            ancestors: Vec::new(),
            git,
            repository,
            login,
            scratch,
            directory,
        };
        let commit = clone.local(&["rev-parse", "--verify", "--quiet", "HEAD"], "").await;
        clone.commit_sha = text(&commit.map_err(|_| GitError::Refused("the repository is empty".into()))?);
        clone.tips.push(clone.commit_sha.clone());
        Ok(clone)
    }

    /// Clones a branch, whose name may be untrusted.
    pub(crate) async fn open_branch(
        git: &'a Git<'a>,
        repository: &'a RepoUrl,
        branch: &str,
        login: Option<&'a GitLogin>,
    ) -> Result<Self, GitError> {
        check_branch(branch)
            .map_err(|why| GitError::Refused(format!("invalid branch name {branch:?}: {why}")))?;
        let clone = Self::open(git, repository, Some(branch), login).await?;
        // Git falls back to a tag of the same name, which branch protection does not cover.
        if clone.branch().await? != branch {
            return Err(GitError::Refused(format!("the repository has no branch {branch}")));
        }
        Ok(clone)
    }

    /// Clones the commit that a tag had when it was listed. Both may be untrusted. If the tag has moved since, reading fails.
    pub(crate) async fn open_tag(
        git: &'a Git<'a>,
        repository: &'a RepoUrl,
        tag: &str,
        commit: &str,
        login: Option<&'a GitLogin>,
    ) -> Result<Self, GitError> {
        if check_branch(tag).is_err() || !is_commit_id(commit) {
            return Err(GitError::Refused("the tag has an invalid name or commit".into()));
        }
        let mut clone = Self::open(git, repository, Some(tag), login).await?;
        // Git prefers a branch of the same name.
        if clone.commit_sha != commit {
            clone.run_fetch(&["--filter=blob:none", "--depth=1"], &format!("refs/tags/{tag}\n")).await?;
            commit.clone_into(&mut clone.commit_sha);
            clone.tips = vec![commit.to_owned()];
        }
        Ok(clone)
    }

    /// The branch that was cloned; empty for a tag.
    pub(super) async fn branch(&self) -> Result<String, GitError> {
        let name = self.local(&["branch", "--show-current"], "").await?;
        Ok(String::from_utf8_lossy(name.trim_ascii_end()).into_owned())
    }

    /// The output of `git ls-tree -r -z` for a commit that has been fetched.
    pub(crate) async fn list(&self, commit: &str) -> Result<Vec<u8>, GitError> {
        self.local(&["ls-tree", "-r", "-z", commit], "").await
    }

    /// Fetches a commit that the server advertises, with enough history to find its merge base with the cloned commit.
    /// `None` if the two histories are unrelated.
    pub(crate) async fn fetch_merge_base(&mut self, other: &str) -> Result<Option<String>, GitError> {
        self.tips.push(other.to_owned());
        let tips = lines([self.commit_sha.as_str(), other]);
        let range = format!("{}...{other}", self.commit_sha);
        let mut found = None;
        for depth in DEPTHS {
            self.run_fetch(&["--filter=blob:none", depth], &tips).await?;
            // Prints `^<id>` for each merge base. Unlike `git merge-base`, it succeeds if there is none.
            let parsed = text(&self.local(&["rev-parse", &range], "").await?);
            found = parsed.lines().find_map(|line| line.strip_prefix('^')).map(str::to_owned);
            // History that is cut off above the merge base could hide a more recent one.
            let cut_off = self.local(&["rev-list", "--max-parents=0", "--max-count=1", &range], "").await?;
            if found.is_some() && cut_off.is_empty() {
                break;
            }
        }
        Ok(found)
    }

    /// Makes the files of a commit in the fetched history readable, and returns its ID. `revision` must be trusted.
    pub(crate) async fn include(&mut self, revision: &str) -> Result<String, GitError> {
        let commit = text(&self.local(&["rev-parse", "--verify", revision], "").await?);
        if !self.tips.contains(&commit) {
            self.ancestors.push(commit.clone());
        }
        Ok(commit)
    }

    /// Reads blobs, in the order of `ids`.
    pub(crate) async fn read(&self, ids: &[&str]) -> Result<Vec<Blob>, GitError> {
        self.read_up_to(ids, FILE_BYTES_MAX).await
    }

    /// [`Self::read`] with another limit on the size of one blob.
    pub(crate) async fn read_up_to(&self, ids: &[&str], bytes_max: u64) -> Result<Vec<Blob>, GitError> {
        if ids.is_empty() {
            return Ok(Vec::new());
        }
        let distinct: BTreeSet<&str> = ids.iter().copied().collect();
        self.fetch(&distinct).await?;
        let format = "--batch-check=%(objectname) %(objectsize)";
        let sizes = text(&self.local(&["cat-file", format], &lines(distinct)).await?);
        let sizes: BTreeMap<&str, u64> = sizes
            .lines()
            .filter_map(|line| line.split_once(' ').and_then(|(id, size)| Some((id, size.parse().ok()?))))
            .collect();
        // Counted for each occurrence, so that many links to one file cannot multiply the work.
        let mut room = self.git.limits.git_output_bytes_max;
        let (mut blobs, mut admitted, mut input) = (Vec::new(), Vec::new(), String::new());
        for (at, &id) in ids.iter().enumerate() {
            blobs.push(Blob::Omitted);
            match sizes.get(id).copied() {
                Some(size) if size > bytes_max => blobs[at] = Blob::TooLarge,
                Some(size) if size + HEADER_BYTES <= room => {
                    room -= size + HEADER_BYTES;
                    admitted.push((at, size as usize));
                    input.extend([id, "\n"]);
                }
                Some(_) | None => {}
            }
        }
        let output = self.local(&["cat-file", "--batch=%(objectname)"], &input).await?;
        // Each file is printed as its id, a newline, its content and a newline.
        let mut end = 0;
        for (at, size) in admitted {
            let start = end + ids[at].len() + 1;
            end = start + size + 1;
            if let Some(bytes) = output.get(start..start + size) {
                blobs[at] = Blob::Content(bytes.to_vec());
            }
        }
        Ok(blobs)
    }

    /// Fetches the missing objects in one request. None is missing if the server ignored the clone's filter.
    async fn fetch(&self, ids: &BTreeSet<&str>) -> Result<(), GitError> {
        let tips = lines(self.tips.iter().map(String::as_str));
        let listing = ["rev-list", "--quiet", "--objects", "--missing=print", "--no-walk", "--stdin"];
        let commits = lines(self.tips.iter().chain(&self.ancestors).map(String::as_str));
        let missing = text(&self.local(&listing, &commits).await?);
        let missing =
            lines(missing.lines().filter_map(|line| line.strip_prefix('?')).filter(|id| ids.contains(id)));
        if missing.is_empty() {
            return Ok(());
        }
        match self.run_fetch(&["--filter=blob:none"], &missing).await {
            // Git's original protocol, which some SSH servers still use, can filter a clone but not send single objects.
            Err(GitError::Unavailable(_)) => {
                let depth = if self.ancestors.is_empty() { "--depth=1" } else { DEPTHS[1] };
                self.run_fetch(&["--refetch", "--no-filter", depth], &tips).await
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

fn lines<'i>(ids: impl IntoIterator<Item = &'i str>) -> String {
    ids.into_iter().flat_map(|id| [id, "\n"]).collect()
}
