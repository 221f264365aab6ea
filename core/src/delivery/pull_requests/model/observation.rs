//! What the first half of a sync passes to the second.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use super::{Command, UnplannedDirectory};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::WorkspaceId;
use crate::targets::changes::{Impact, ImportWarning, StackChanges};
use crate::targets::forges::{Account, ForgePullRequest, ForgeReview};

/// Commands that one sync executes; the rest wait for the next.
pub(crate) const COMMANDS_MAX: usize = 50;

/// What one sync saw.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Observation {
    pub(crate) sync_version: i64,
    pub(crate) started_at: DateTime<Utc>,
    /// The error says why a retry would fail too, and whether the next poll should still try.
    pub(crate) seen: Result<Seen, (String, bool)>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Seen {
    pub(crate) pull: ForgePullRequest,
    /// New comments that are addressed to Plumbline, oldest first.
    pub(crate) commands: Vec<Posted>,
    /// New comments for Atlantis in a repository that has not opted in. A later opt-in must not execute them.
    #[serde(default)]
    pub(crate) ignored: Vec<i64>,
    /// Set if an open pull request has new code, or may start runs.
    pub(crate) changes: Option<Changes>,
    /// What keeps it from being applied; read only for a command that could start an apply.
    pub(crate) obstacles: Vec<String>,
    /// The approving reviews that stand; read only if reviews count, have counted or start plans.
    #[serde(default)]
    pub(crate) reviews: Option<Vec<ForgeReview>>,
    /// The stacks of a pull request that was merged before all of them could be proposed, and a commit before the merge.
    #[serde(default)]
    pub(crate) merged_stacks: Option<(StackChanges, String)>,
    /// The directories that a merged pull request moves or deletes, and that still have code.
    #[serde(default)]
    pub(crate) left_behind: Vec<String>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Posted {
    pub(crate) comment_id: i64,
    pub(crate) author: Account,
    /// The error is the reply.
    pub(crate) command: Result<Command, String>,
    /// Whether later lines have commands too, which are not executed.
    #[serde(default)]
    pub(crate) has_more: bool,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Changes {
    /// A forge pushes a merge before it reports it, and a comparison then finds no stacks.
    #[serde(default)]
    pub(crate) keeps_proposals: bool,
    /// How many stacks other merges had added to the base branch.
    #[serde(default)]
    pub(crate) merged_additions: i64,
    pub(crate) base_sha: String,
    /// The commit of the base branch that repository syncs had handled before Git was read.
    #[serde(default)]
    pub(crate) synced_sha: Option<String>,
    pub(crate) impacts: Vec<(WorkspaceId, Impact)>,
    /// Unaffected workspaces that a command asks to plan, now or earlier for this head.
    #[serde(default)]
    pub(crate) requested: Vec<(WorkspaceId, Impact)>,
    #[serde(default)]
    pub(crate) unplanned: Vec<UnplannedDirectory>,
    #[serde(default)]
    pub(crate) stacks: StackChanges,
    /// `None` keeps those of the last comparison.
    #[serde(default)]
    pub(crate) import_warnings: Option<Vec<ImportWarning>>,
    /// See [`crate::targets::changes::Examined::added_inputs`].
    #[serde(default)]
    pub(crate) added_inputs: BTreeMap<String, Sha256Digest>,
}

impl Changes {
    /// The affected and the requested workspaces.
    pub(crate) fn plannable(&self) -> impl Iterator<Item = &(WorkspaceId, Impact)> {
        self.impacts.iter().chain(&self.requested)
    }
}

/// A pull request in the forge's list of recently updated ones.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ListedPull {
    pub(crate) number: i64,
    pub(crate) head_sha: String,
    pub(crate) updated_at: DateTime<Utc>,
}

impl ListedPull {
    pub(crate) fn of(pull: &ForgePullRequest) -> Self {
        Self { number: pull.number, head_sha: pull.head_sha.clone(), updated_at: pull.updated_at }
    }
}
