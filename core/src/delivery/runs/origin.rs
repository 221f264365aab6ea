//! What started a run, and who its authors are. The SQL function `inherited_authors` passes them on to copies and dependent runs.

use serde::Serialize;

use super::Run;
use crate::formats::ids::UserId;
use crate::platform::tasks::urgency::Work;

/// [`Run::trigger_source`], parsed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Source {
    User,
    Promotion,
    Repetition,
    Schedule,
    /// The task of a catalog instance.
    Instance,
    /// A commit on the workspace's branch.
    Push,
    /// The head of an open pull request.
    PullRequest,
    /// A change of an upstream workspace's outputs.
    Dependency,
    /// A background drift check.
    DriftScan,
    DriftRepair,
    /// Lists the backends of discovered stacks, in a hidden workspace.
    StateCheck,
    /// Compares plans with and without an upgrade. It has no plan, and no list or status shows it.
    Rehearsal,
}

impl Source {
    pub(crate) const ALL: [Self; 12] = [
        Self::User,
        Self::Promotion,
        Self::Repetition,
        Self::Schedule,
        Self::Instance,
        Self::Push,
        Self::PullRequest,
        Self::Dependency,
        Self::DriftScan,
        Self::DriftRepair,
        Self::StateCheck,
        Self::Rehearsal,
    ];

    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::User => "user",
            Self::Promotion => "promotion",
            Self::Repetition => "repetition",
            Self::Schedule => "schedule",
            Self::Instance => "instance",
            Self::Push => "push",
            Self::PullRequest => "pull_request",
            Self::Dependency => "dependency",
            Self::DriftScan => "drift_scan",
            Self::DriftRepair => "drift_repair",
            Self::StateCheck => "state_check",
            Self::Rehearsal => "rehearsal",
        }
    }

    /// The urgency of a run's plan. `is_bulk`: the run is one of many, or no user requested it.
    pub(crate) fn work(self, is_bulk: bool) -> Work {
        match self {
            Self::DriftScan | Self::Rehearsal => Work::Background,
            Self::Schedule | Self::Dependency => Work::Bulk,
            _ if is_bulk => Work::Bulk,
            Self::User
            | Self::Promotion
            | Self::Repetition
            | Self::Instance
            | Self::Push
            | Self::PullRequest
            | Self::DriftRepair
            | Self::StateCheck => Work::Interactive,
        }
    }

    pub(crate) fn is_git(self) -> bool {
        matches!(self, Self::Push | Self::PullRequest | Self::Dependency)
    }
}

impl Run {
    /// A source that only a later release knows counts as a user.
    pub(crate) fn source(&self) -> Source {
        Source::ALL.into_iter().find(|source| source.as_str() == self.trigger_source).unwrap_or(Source::User)
    }
}

/// A user's entry in the column `runs.authors`.
pub(crate) fn author(user: Option<UserId>) -> String {
    user.map_or_else(|| "unknown".to_owned(), |user| format!("user/{user}"))
}
