//! Reads from Git which workspaces a branch or a pull request changes. Nothing is checked out or run.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::formats::inputs::InputSpec;
use crate::formats::repositories::RepoUrl;
use crate::platform::adapters::{GitError, GitLogin};

/// A repository and the login for it.
#[derive(Clone, Copy)]
pub struct Remote<'a> {
    /// Limits and network rules.
    pub deps: &'a Deps,
    /// The repository.
    pub url: &'a RepoUrl,
    /// `None` for a public repository.
    pub login: Option<&'a GitLogin>,
}

/// The tip of a branch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tip {
    /// The commit that was read.
    pub commit_sha: String,
    /// One per spec, in order; `None` where the working directory does not exist.
    pub fingerprints: Vec<Option<Sha256Digest>>,
}

/// The head of a pull request, compared with its base branch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Comparison {
    /// The tip of the base branch.
    pub base_sha: String,
    /// One per spec, in order; `None` where the pull request changes no input.
    pub impacts: Vec<Option<Impact>>,
}

/// How a pull request affects one workspace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Impact {
    /// The fingerprint at the tip of the base branch; `None` if the working directory does not exist there.
    pub base_fingerprint: Option<Sha256Digest>,
    /// Whether the working directory would not exist after the merge.
    pub is_removed: bool,
}

impl Remote<'_> {
    /// The commit of every branch, by name.
    pub async fn branches(&self) -> Result<BTreeMap<String, String>, GitError> {
        todo!()
    }

    /// The fingerprints of workspaces at the tip of a branch.
    pub async fn read_tip(&self, branch: &str, specs: &[InputSpec]) -> Result<Tip, GitError> {
        todo!()
    }

    /// Matches the paths that changed between the merge base and `head_sha` against the inputs of each workspace.
    pub async fn compare(
        &self,
        base_branch: &str,
        head_ref: &str,
        head_sha: &str,
        specs: &[InputSpec],
    ) -> Result<Comparison, GitError> {
        todo!()
    }
}
