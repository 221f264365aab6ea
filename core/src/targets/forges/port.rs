//! What Plumbline needs from a forge, for one repository.

use std::time::Duration;

use async_trait::async_trait;
use chrono::{DateTime, Utc};

use super::{Comment, CommitStatus, ForgePullRequest, ForgeReview, MergeProgress, PastStatus};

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
    #[error("the Git host's rate limit is reached; retrying in {} s", .0.as_secs())]
    RateLimited(Duration),
}

/// The result of a poll.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listing {
    /// As for [`Forge::pull_requests`]. Empty if nothing has changed since the poll that returned the ETag.
    pub pulls: Vec<ForgePullRequest>,
    /// For the next poll, whatever its `since`. `None` if the forge has no conditional requests.
    pub etag: Option<String>,
    /// `None` if the forge does not report it.
    pub quota: Option<Quota>,
}

/// The credential's request quota.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quota {
    /// Requests per period.
    pub limit: u32,
    /// Requests left in this period.
    pub remaining: u32,
    /// The rest of this period.
    pub resets_in: Duration,
}

/// Which repository a path leads to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The forge's ID, which outlasts renames and transfers.
    pub id: i64,
    /// The current path, such as `owner/name`, if the repository was renamed or transferred on the same host.
    pub moved_to: Option<String>,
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

    /// The comments of a pull request, including commands in submitted reviews and inline comments, oldest first.
    /// IDs are unique, but their order is not the order in time.
    async fn comments(&self, number: i64) -> Result<Vec<Comment>, ForgeError>;

    /// The oldest comment that starts with `marker` and was posted with this credential's own account.
    async fn find_own_comment(&self, number: i64, marker: &str) -> Result<Option<i64>, ForgeError>;

    /// Posts a comment and returns its ID.
    async fn create_comment(&self, number: i64, body: &str) -> Result<i64, ForgeError>;

    /// Replaces the text of a comment; [`ForgeError::NotFound`] if it was deleted.
    async fn edit_comment(&self, number: i64, id: i64, body: &str) -> Result<(), ForgeError>;

    /// Adds the `eyes` reaction to a comment, if its kind takes reactions. Adding it again is not an error.
    async fn react(&self, number: i64, id: i64) -> Result<(), ForgeError>;

    /// Sets a commit status. Setting the same state again is not an error.
    async fn set_status(&self, status: &CommitStatus) -> Result<(), ForgeError>;

    /// What keeps an open pull request from being applied, each as a phrase such as "it has merge conflicts": conflicts,
    /// no approval of the current change, requested changes, unmet review rules of the target branch, and checks that have
    /// not passed. Checks whose name starts with `own_prefix` are ignored. Anything that the forge has not computed yet,
    /// and a rule that cannot be read, is an obstacle.
    async fn obstacles(&self, pull: &ForgePullRequest, own_prefix: &str) -> Result<Vec<String>, ForgeError>;

    /// Creates or updates the webhook with this URL, for pushes, pull requests, comments and reviews.
    async fn ensure_webhook(&self, url: &str, secret: &str) -> Result<(), ForgeError>;

    /// [`Self::obstacles`], optionally without the checks that the target branch is known not to require.
    async fn obstacles_with(
        &self,
        pull: &ForgePullRequest,
        own_prefix: &str,
        _required_checks_only: bool,
    ) -> Result<Vec<String>, ForgeError> {
        self.obstacles(pull, own_prefix).await
    }

    /// Where a status of this commit currently counts for the pull request. If it changes, statuses must be set again.
    async fn status_scope(&self, _number: i64, _commit_sha: &str) -> Result<Option<String>, ForgeError> {
        Ok(None)
    }

    /// Sets a commit status where it counts for the pull request.
    async fn set_pull_status(&self, _number: i64, status: &CommitStatus) -> Result<(), ForgeError> {
        self.set_status(status).await
    }

    /// The statuses of a commit, oldest first, including those that later ones have replaced.
    async fn status_history(&self, _commit_sha: &str) -> Result<Vec<PastStatus>, ForgeError> {
        Ok(Vec::new())
    }

    /// [`Self::pull_requests`] as a conditional request. `etag` is from the last poll whose result was stored.
    async fn poll(&self, since: Option<DateTime<Utc>>, _etag: Option<&str>) -> Result<Listing, ForgeError> {
        Ok(Listing { pulls: self.pull_requests(since).await?, etag: None, quota: None })
    }

    /// The approving reviews of users that were not dismissed, revoked or followed by a request for changes.
    async fn approving_reviews(&self, _pull: &ForgePullRequest) -> Result<Vec<ForgeReview>, ForgeError> {
        Ok(Vec::new())
    }

    /// The present time on the forge's clock, at which the comment has its latest text.
    async fn comment_time(&self, _number: i64, _id: i64) -> Result<DateTime<Utc>, ForgeError> {
        Err(ForgeError::Refused("this Git host does not report the time of a comment".into()))
    }

    /// Merges a pull request with a method that the repository allows, unless it has another head.
    async fn merge(&self, _pull: &ForgePullRequest) -> Result<(), ForgeError> {
        Err(ForgeError::Refused("this Git host cannot merge pull requests".into()))
    }

    /// [`Self::merge`], through the target branch's merge queue if it has one.
    async fn request_merge(&self, pull: &ForgePullRequest) -> Result<MergeProgress, ForgeError> {
        self.merge(pull).await.map(|()| MergeProgress::Merged)
    }

    /// Whether a pull request is in a merge queue.
    async fn is_queued(&self, _number: i64) -> Result<bool, ForgeError> {
        Ok(false)
    }

    /// The lower-case paths of the owner's repositories with a pull request that was updated within `window`. `None` if the
    /// forge cannot name them all.
    async fn active_repositories(&self, _window: Duration) -> Result<Option<Vec<String>>, ForgeError> {
        Ok(None)
    }

    /// The repository that this client's path leads to. `None` if the forge cannot tell.
    async fn identify(&self) -> Result<Option<Identity>, ForgeError> {
        Ok(None)
    }
}
