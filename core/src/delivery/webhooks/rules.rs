//! Decides whether a delivery queues a sync.

use super::{Hint, Payload};
use crate::formats::forges::{ForgeKind, queued_pull_request};
use crate::formats::ids::RepositoryId;

/// The repository that a delivery names, and how the business unit's workspaces use it.
#[derive(Clone, Debug)]
pub(super) struct Target {
    pub id: RepositoryId,
    pub key: String,
    pub has_forge: bool,
    /// The delivery names another path or another forge ID than the stored one.
    pub may_have_moved: bool,
    /// At least one of its workspaces is opted in.
    pub is_opted_in: bool,
    /// At least one opted-in workspace tracks the pushed branch.
    pub is_branch_tracked: bool,
}

/// What to do about a delivery.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Decision {
    SyncRepository(RepositoryId),
    SyncPullRequest(RepositoryId, i64),
    Ignore(String),
}

/// `github_org` is the business unit's setting `github.org`.
pub(super) fn decide(
    forge: ForgeKind,
    payload: &Payload,
    github_org: Option<&str>,
    target: Option<&Target>,
) -> Decision {
    let is_github = forge == ForgeKind::Github;
    // The owner is taken from the keys, because the keys select the repository.
    let is_owned_by = |org: &str| {
        let mut owners = payload.repository_keys.iter().map(|key| key.split('/').nth(1).unwrap_or_default());
        owners.all(|owner| owner.eq_ignore_ascii_case(org))
    };
    if let Some(org) = github_org.filter(|org| is_github && !is_owned_by(org)) {
        return Decision::Ignore(format!(
            "The repository is not in the GitHub organisation {org}, which the setting github.org requires."
        ));
    }
    match (&payload.hint, target) {
        (Hint::Irrelevant { reason, .. }, _) => Decision::Ignore((*reason).to_owned()),
        (_, None) => Decision::Ignore(format!(
            "No workspace of this business unit uses the repository {}. If a repository was renamed or transferred to \
             this name, its next sync looks for the new name.",
            payload.repository_keys.join(" or ")
        )),
        (_, Some(target)) if !target.is_opted_in => Decision::Ignore(
            "No workspace of the repository has its webhook enabled. Run `plumb repo connect` to enable them.".into(),
        ),
        (_, Some(target)) if target.may_have_moved => Decision::SyncRepository(target.id),
        (Hint::Push(push), Some(target)) => {
            if target.is_branch_tracked || (is_github && queued_pull_request(&push.branch).is_some()) {
                Decision::SyncRepository(target.id)
            } else {
                let branch = &push.branch;
                Decision::Ignore(format!("No workspace with its webhook enabled tracks the branch {branch}."))
            }
        }
        (Hint::MergeQueue, Some(target)) => Decision::SyncRepository(target.id),
        (Hint::PullRequest(number), Some(target)) if target.has_forge => {
            Decision::SyncPullRequest(target.id, *number)
        }
        (Hint::PullRequest(_), Some(_)) => Decision::Ignore(
            "The repository is not connected to a Git host. Run `plumb repo connect` to plan pull requests.".into(),
        ),
    }
}
