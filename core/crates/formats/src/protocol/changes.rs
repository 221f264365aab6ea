//! What an executor needs for a run that Git started, and what it reports about the plan's effect.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::digest::Sha256Digest;
use crate::inputs::InputSpec;

/// The error of a pull request's apply run whose base commit is outdated. The server recognizes it and supersedes the run.
pub const OUTDATED_BASE: &str = "the target branch has changed this workspace's inputs since the run's base commit, \
    so the apply would undo that change; comment `plumb plan` on the pull request";

/// The run plans the merge of its pinned commit, the head of a pull request, into a base commit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Merge {
    /// A commit of the source's branch.
    pub base_commit: String,
    /// The ref that publishes the head, such as `refs/pull/7/head`.
    pub head_ref: String,
}

/// Asks for the [`Effect`] of the plan.
#[derive(Clone, Serialize, Deserialize)]
pub struct EffectSettings {
    /// The workspace's HMAC key. It keeps secrets in the plan from being guessed from a digest.
    pub key: String,
    /// The accounts, region and cluster that the run acts on.
    pub target: String,
    /// Determines the files that count.
    pub inputs: InputSpec,
}

impl std::fmt::Debug for EffectSettings {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("EffectSettings").field("target", &self.target).finish_non_exhaustive()
    }
}

/// Identifies what applying a plan would do. Plans with equal digests, made from the same state, are equivalent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Effect {
    /// Covers everything; it alone decides.
    pub digest: Sha256Digest,
    /// Short digests by display name, such as `files` or a resource address. They only explain a difference.
    pub parts: BTreeMap<String, String>,
}
