//! Changelog entries, as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{BusinessUnitId, ChangelogEntryId, RepositoryId};
use crate::formats::text::words;

words! {
    /// Where a changelog entry comes from.
    ChangelogSource {
        /// A merged pull request.
        PullRequest => "pull_request",
        /// An admin added it.
        Manual => "manual",
    }
}

/// An entry in the changelog of a business unit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ChangelogEntry {
    /// Entry ID.
    pub id: ChangelogEntryId,
    /// Business unit that owns the entry.
    pub business_unit_id: BusinessUnitId,
    /// Where the entry comes from.
    pub source: ChangelogSource,
    /// The repository of the pull request.
    pub repository_id: Option<RepositoryId>,
    /// The number of the pull request on its forge.
    pub pull_request_number: Option<i64>,
    /// Title.
    pub title: String,
    /// Description. That of a pull request is truncated to 10,000 characters.
    pub body: Option<String>,
    /// The forge login of the pull request's author, or the email address or API key name of the caller that added the entry.
    pub author: String,
    /// An HTTP(S) URL with details.
    pub url: Option<String>,
    /// When the change was made. For a pull request, its merge time.
    pub date: DateTime<Utc>,
    /// Creation time.
    pub created_at: DateTime<Utc>,
}

/// Request to add a manual changelog entry.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewChangelogEntry {
    /// Title: one line of at most 500 characters.
    pub title: String,
    /// Description, at most 10,000 characters.
    #[serde(default)]
    pub body: Option<String>,
    /// An HTTP(S) URL with details, at most 2,000 characters.
    #[serde(default)]
    pub url: Option<String>,
    /// When the change was made: an RFC 3339 time, or `YYYY-MM-DD` for midnight UTC. Defaults to now.
    #[serde(default)]
    pub date: Option<String>,
}

/// Request to add a repository's recently merged pull requests to the changelog.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SyncChangelog {
    /// A repository that is connected to a forge.
    pub repository_id: RepositoryId,
}

/// The validated content of a new entry.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Content {
    pub(super) title: String,
    pub(super) body: Option<String>,
    pub(super) author: String,
    pub(super) url: Option<String>,
    /// `None` is now.
    pub(super) date: Option<DateTime<Utc>>,
}
