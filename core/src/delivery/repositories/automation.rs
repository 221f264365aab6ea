//! A repository's opt-ins for pull requests, and the API types that have them.

use serde::{Deserialize, Serialize};

use super::{ApplyMode, Repository, RepositoryError, store};
use crate::delivery::runs::batches::Batch;
use crate::formats::fields::InvalidField;
use crate::formats::forges::ForgeKind;
use crate::formats::ids::{GitCredentialId, TaskId, WorkspaceId};
use crate::formats::notices::{Notice, as_texts};
use crate::platform::db::{DbError, Query, Tx};
use crate::targets::workspaces::present;

/// A Git repository that workspaces of a business unit use.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = Repository)]
pub struct RepositoryView {
    /// The repository's other fields.
    #[serde(flatten)]
    pub repository: Repository,
    /// Whether a linked user's approving review approves the plans that were posted before it.
    pub count_reviews: bool,
    /// Whether a pull request is merged once all its changes are applied.
    pub auto_merge: bool,
    /// Whether comments that start with `atlantis` are commands too.
    pub atlantis_commands: bool,
    /// Whether only the checks that the branch requires block an apply before merging and an automatic merge.
    pub required_checks_only: bool,
    /// Logins of bots that no approver controls. A `not_author` rule needs no extra approver for their pull requests.
    pub non_approving_bots: Vec<String>,
    /// The apply mode of new workspaces.
    pub default_apply_mode: Option<ApplyMode>,
    /// Set if the webhook's deliveries seem to be rejected. Says what to do.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub webhook_warning: Option<String>,
}

/// Result of connecting a repository.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct ConnectedRepository {
    /// The repository.
    pub repository: RepositoryView,
    /// The task that registers the webhook and runs the first sync.
    pub task_id: TaskId,
    /// The URL that is registered as the webhook.
    pub webhook_url: Option<String>,
    /// The workspaces that are opted in.
    pub workspace_ids: Vec<WorkspaceId>,
    /// Risks that the caller should know about.
    #[serde(serialize_with = "as_texts")]
    #[schema(value_type = Vec<String>)]
    pub warnings: Vec<Notice>,
}

/// Request to update a repository. Omitted fields are unchanged.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RepositoryChange {
    /// The product that hosts the repository. `none` stops all use of its API.
    pub forge: Option<ForgeKind>,
    /// Git credential for the forge's API. `null` selects the HTTPS credential that covers the repository.
    #[serde(deserialize_with = "present")]
    #[schema(value_type = Option<uuid::Uuid>)]
    pub api_credential_id: Option<Option<GitCredentialId>>,
    /// Whether an operator can start plans for a pull request from a fork.
    pub allow_forks: Option<bool>,
    /// Replaces the logins of bots whose pull requests are planned automatically.
    pub trusted_bots: Option<Vec<String>>,
    /// Whether comments in a private repository include redacted attribute diffs.
    pub show_diffs: Option<bool>,
    /// Whether a linked user's approving review approves the plans that were posted before it. Earlier reviews do not count.
    pub count_reviews: Option<bool>,
    /// Whether a pull request is merged once all its changes are applied. Includes those that are already open.
    pub auto_merge: Option<bool>,
    /// Whether comments that start with `atlantis` are commands too. Turn it on only once Atlantis no longer serves the repository.
    pub atlantis_commands: Option<bool>,
    /// Whether only the checks that the branch requires block an apply before merging and an automatic merge.
    pub required_checks_only: Option<bool>,
    /// Replaces the logins of bots that no approver controls. A `not_author` rule needs no extra approver for their pull requests.
    pub non_approving_bots: Option<Vec<String>>,
    /// The apply mode of new workspaces. `null` removes the default.
    #[serde(deserialize_with = "present")]
    #[schema(value_type = Option<ApplyMode>)]
    pub default_apply_mode: Option<Option<ApplyMode>>,
    /// Also gives the existing workspaces the `default_apply_mode` of this request, except those that are `plan_only`.
    pub switch_workspaces: bool,
}

/// Adds the opt-ins and the webhook warning to repositories that the caller has read.
pub(super) async fn views(query: &impl Query, all: Vec<Repository>) -> Result<Vec<RepositoryView>, DbError> {
    let mut opt_ins = store::list_opt_ins(query, all.iter().map(|one| one.id).collect()).await?;
    let view = |repository: Repository| {
        let stored = opt_ins.remove(&repository.id).unwrap_or_default();
        let webhook_warning = stored.is_secret_outdated.then(|| {
            format!(
                "no valid delivery has arrived since the webhook secret was changed, although the repository has changed; \
                 run `plumb repo connect {}` to update the webhook",
                repository.url
            )
        });
        RepositoryView {
            repository,
            count_reviews: stored.count_reviews,
            auto_merge: stored.auto_merge,
            atlantis_commands: stored.atlantis_commands,
            required_checks_only: stored.required_checks_only,
            non_approving_bots: stored.non_approving_bots,
            default_apply_mode: stored.default_apply_mode,
            webhook_warning,
        }
    };
    Ok(all.into_iter().map(view).collect())
}

/// [`views`] for one repository.
pub(super) async fn view(query: &impl Query, repository: Repository) -> Result<RepositoryView, DbError> {
    Ok(views(query, vec![repository]).await?.remove(0))
}

/// Changes the opt-ins of a locked repository, and queues the reports that they change. Also returns whether any changed.
pub(super) async fn set(
    tx: &Tx<'_>,
    batch: &mut Batch,
    repository: Repository,
    change: &RepositoryChange,
) -> Result<(RepositoryView, bool), RepositoryError> {
    let mut view = view(tx, repository).await?;
    let mut is_changed = false;
    for (field, is_on, wanted) in [
        ("count_reviews", &mut view.count_reviews, change.count_reviews),
        ("auto_merge", &mut view.auto_merge, change.auto_merge),
        ("atlantis_commands", &mut view.atlantis_commands, change.atlantis_commands),
        ("required_checks_only", &mut view.required_checks_only, change.required_checks_only),
    ] {
        let Some(wanted) = wanted.filter(|wanted| *wanted != *is_on) else { continue };
        if wanted && view.repository.forge == ForgeKind::None {
            return Err(
                InvalidField::new(field, "needs a Git host, because plain Git has no pull requests").into()
            );
        }
        *is_on = wanted;
        is_changed = true;
    }
    if let Some(bots) = &change.non_approving_bots {
        is_changed |= *bots != view.non_approving_bots;
        view.non_approving_bots.clone_from(bots);
    }
    if let Some(mode) = change.default_apply_mode {
        is_changed |= change.switch_workspaces || mode != view.default_apply_mode;
        view.default_apply_mode = mode;
    }
    if is_changed {
        store::set_opt_ins(tx, &view).await?;
        batch.report(store::list_open_pull_requests(tx, view.repository.id).await?);
    }
    Ok((view, is_changed))
}
