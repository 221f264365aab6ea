//! What Plumbline needs from a forge, for one repository.

use std::time::Duration;

use async_trait::async_trait;
use chrono::{DateTime, Utc};

use super::{Comment, CommitStatus, ForgePullRequest};

/// Why a forge call failed. The texts are shown to users and contain no secrets.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ForgeError {
    /// The repository, pull request or comment does not exist, or the credential cannot see it.
    #[error("{0}")]
    NotFound(String),
    /// A retry would fail in the same way.
    #[error("{0}")]
    Refused(String),
    /// A retry may work.
    #[error("{0}")]
    Unavailable(String),
    /// The credential must not be used for this long.
    #[error("the forge's rate limit is reached; retrying in {} s", .0.as_secs())]
    RateLimited(Duration),
}

/// The API of one repository.
#[async_trait]
pub trait Forge: Send + Sync {
    /// Whether reading the repository requires signing in.
    async fn is_private(&self) -> Result<bool, ForgeError>;

    /// One pull request.
    async fn pull_request(&self, number: i64) -> Result<ForgePullRequest, ForgeError>;

    /// Pull requests of any status that were updated at or after `since`, most recently updated first. Without `since`,
    /// only the first page.
    async fn pull_requests(&self, since: Option<DateTime<Utc>>) -> Result<Vec<ForgePullRequest>, ForgeError>;

    /// The comments of a pull request, oldest first.
    async fn comments(&self, number: i64) -> Result<Vec<Comment>, ForgeError>;

    /// The oldest comment that starts with `marker` and was posted with this credential's own account.
    async fn find_own_comment(&self, number: i64, marker: &str) -> Result<Option<i64>, ForgeError>;

    /// Posts a comment and returns its ID.
    async fn create_comment(&self, number: i64, body: &str) -> Result<i64, ForgeError>;

    /// Replaces the text of a comment; [`ForgeError::NotFound`] if it was deleted.
    async fn edit_comment(&self, number: i64, id: i64, body: &str) -> Result<(), ForgeError>;

    /// Adds the `eyes` reaction to a comment. Adding it again is not an error.
    async fn react(&self, number: i64, id: i64) -> Result<(), ForgeError>;

    /// Sets a commit status. Setting the same state again is not an error.
    async fn set_status(&self, status: &CommitStatus) -> Result<(), ForgeError>;

    /// What keeps an open pull request from being applied, each as a phrase such as "it has merge conflicts": conflicts,
    /// no approval of the current head, requested changes, and checks that have not passed. Checks whose name starts with
    /// `own_prefix` are ignored. Anything that the forge has not computed yet is an obstacle.
    async fn obstacles(&self, pull: &ForgePullRequest, own_prefix: &str) -> Result<Vec<String>, ForgeError>;

    /// Creates or updates the webhook with this URL, for pushes, pull requests and comments.
    async fn ensure_webhook(&self, url: &str, secret: &str) -> Result<(), ForgeError>;
}
