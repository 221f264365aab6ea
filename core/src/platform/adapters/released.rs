//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use std::time::Duration;

use bytes::Bytes;
use url::Url;

use super::web::{Bounds, WebError, get_within};
use super::{EntryKind, FileList, Git, GitError, GitLogin, Snapshot};
use crate::formats::repositories::RepoUrl;

/// The document at an address, at most `bytes_max` long. Without encryption only where private addresses are allowed.
pub async fn get(
    url: &Url,
    allow_private: bool,
    timeout: Duration,
    bytes_max: usize,
) -> Result<Bytes, WebError> {
    get_within(url, Bounds { allow_private, timeout, bytes_max }.into()).await
}

impl Git<'_> {
    /// The files of a branch or tag, or of the default branch. Fetches one commit's trees, and no file's content from
    /// servers that can leave it out.
    #[deprecated(note = "Plumbline no longer lists files this way")]
    pub async fn list_files(
        &self,
        repository: &RepoUrl,
        reference: Option<&str>,
        login: Option<&GitLogin>,
    ) -> Result<FileList, GitError> {
        let snapshot = Snapshot::open(self, repository, reference, login).await?;
        let kinds = [EntryKind::File, EntryKind::Symlink, EntryKind::Submodule];
        let paths = kinds.into_iter().flat_map(|kind| snapshot.paths(kind));
        let mut paths: Vec<String> =
            paths.filter(|path| !path.contains(char::REPLACEMENT_CHARACTER)).map(str::to_owned).collect();
        paths.sort();
        Ok(FileList { reference: snapshot.reference, commit_sha: snapshot.commit_sha, paths })
    }
}
