//! What forges report, in one form for all of them.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::forges::PullRequestStatus;

/// An account on a forge.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// The numeric ID.
    pub id: i64,
    /// The login name.
    pub login: String,
    /// Whether the forge marks it as a bot or an app.
    pub is_bot: bool,
}

/// A pull request or merge request. Commit IDs are validated, and texts contain no NUL.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ForgePullRequest {
    /// Its number in the repository.
    pub number: i64,
    /// Its title.
    pub title: String,
    /// Its description.
    pub body: String,
    /// Its web page.
    pub url: String,
    /// Open, merged or closed.
    pub status: PullRequestStatus,
    /// Whether it is a draft.
    pub is_draft: bool,
    /// True unless the head is known to be a branch of the repository itself.
    pub is_fork: bool,
    /// Who opened it.
    pub author: Account,
    /// The source branch.
    pub head_branch: String,
    /// The head commit.
    pub head_sha: String,
    /// The target branch.
    pub base_branch: String,
    /// The tip of the target branch right after the merge. Set only once it is merged.
    pub merge_commit_sha: Option<String>,
    /// When it was merged.
    pub merged_at: Option<DateTime<Utc>>,
    /// When it last changed, on the forge's clock.
    pub updated_at: DateTime<Utc>,
}

/// A comment in the conversation of a pull request. System notes are not comments.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comment {
    /// The forge's ID.
    pub id: i64,
    /// Who posted it.
    pub author: Account,
    /// Its text.
    pub body: String,
    /// Whether it changed after it was posted.
    pub is_edited: bool,
}

/// An approving review that is its account's latest verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ForgeReview {
    /// The forge's ID. GitLab has none, so there it is the time of the approval in milliseconds.
    pub id: i64,
    /// Who approved.
    pub reviewer: Account,
    /// Whether it is known to be for the head commit.
    pub is_at_head: bool,
    /// On the forge's clock, and never later than the real time of submission.
    pub submitted_at: Option<DateTime<Utc>>,
}

/// How far a merge that the forge has accepted has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MergeProgress {
    /// The forge is working on the request, which can still fail.
    Pending,
    /// The pull request is in a merge queue, which can still remove it.
    Queued,
    /// The pull request is merged.
    Merged,
}

/// The state of a commit status.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum StatusState {
    /// Not finished.
    Pending,
    /// Passed.
    Success,
    /// Did not pass.
    Failure,
}

/// A commit status.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct CommitStatus {
    /// The commit.
    pub commit_sha: String,
    /// The branch whose tip the commit is or was. GitLab needs it to attach the status to the right pipeline.
    pub branch: Option<String>,
    /// The name, such as `plumbline/default/plan`.
    pub context: String,
    /// The state.
    pub state: StatusState,
    /// One line of at most 140 characters.
    pub description: String,
    /// Where the status links to.
    pub url: String,
}

/// A status that was once set on a commit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PastStatus {
    /// The name.
    pub context: String,
    /// Where it links to, or empty.
    pub url: String,
    /// Whether its state is success.
    pub has_passed: bool,
}
