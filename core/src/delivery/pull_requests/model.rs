//! Pull requests, linked forge accounts, comment commands and reports, as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::delivery::repositories::ApplyMode;
use crate::delivery::runs::Run;
use crate::delivery::runs::decision::History;
use crate::formats::effects::Effects;
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::{
    BusinessUnitId, ForgeIdentityId, PullRequestId, RepositoryId, RunId, UserId, WorkspaceId,
};
use crate::formats::plans::PlanChange;
use crate::formats::text::words;

/// A pull request or merge request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = PullRequestRecord)]
pub struct PullRequest {
    /// Pull request ID.
    pub id: PullRequestId,
    /// Business unit that owns the repository's workspaces.
    pub business_unit_id: BusinessUnitId,
    /// Repository ID.
    pub repository_id: RepositoryId,
    /// Its number on the forge.
    pub number: i64,
    /// Open, merged or closed.
    pub status: PullRequestStatus,
    /// Title.
    pub title: String,
    /// Its web page.
    pub url: String,
    /// Login of the account that opened it.
    pub author: String,
    /// Whether it is a draft.
    pub is_draft: bool,
    /// Whether it comes from a fork.
    pub is_fork: bool,
    /// Source branch.
    pub head_branch: String,
    /// Head commit.
    pub head_sha: String,
    /// Target branch.
    pub base_branch: String,
    /// The commit that the merge produced.
    pub merge_commit_sha: Option<String>,
    /// Why its plans do not start automatically.
    pub notice: Option<String>,
    /// Why the comment or a commit status could not be published.
    pub report_error: Option<String>,
    /// The workspaces that it affects.
    pub workspaces: Vec<PullRequestWorkspace>,
}

/// A pull request or merge request.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = PullRequest)]
pub struct PullRequestView {
    /// The pull request's own fields.
    #[serde(flatten)]
    pub pull: PullRequest,
    /// The root modules and charts that it changes and that no opted-in workspace plans.
    pub unplanned_directories: Vec<UnplannedDirectory>,
}

words! {
    /// The kind of code in a directory.
    DirectoryKind {
        /// A Terraform or OpenTofu root module.
        Terraform => "terraform",
        /// A Helm chart or release.
        Helm => "helm",
        /// A Terragrunt unit.
        Terragrunt => "terragrunt",
    }
}

/// A changed root module or chart without a plan. Unless it is ignored, it keeps the `plan` status pending.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UnplannedDirectory {
    /// Path from the repository root.
    pub directory: String,
    /// The kind of code in it.
    pub kind: DirectoryKind,
    /// Whether the pull request adds it.
    pub is_new: bool,
    /// Whether `directory` is instead a new var file or backend file that no workspace uses. `is_new` is then false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_file: bool,
    /// The working directory that the pull request moves here.
    pub moved_from: Option<String>,
    /// The workspace that is moved here, or else the directory's workspace, which is not opted in.
    pub workspace_id: Option<WorkspaceId>,
    /// Name of that workspace.
    pub workspace_name: Option<String>,
    /// The CLI commands after which the comment `plumb plan` plans it. Upper-case words are placeholders.
    pub commands: Vec<String>,
    /// The pattern of the directory rule that ignores it.
    pub ignored_by: Option<String>,
    /// Why the directory rule that matches it has created no workspace.
    pub rule_obstacle: Option<String>,
}

/// A workspace that a pull request affects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PullRequestWorkspace {
    /// Workspace ID.
    pub workspace_id: WorkspaceId,
    /// Workspace name.
    pub name: String,
    /// The workspace's environment.
    pub environment: String,
    /// When the change is applied.
    pub apply_mode: ApplyMode,
    /// The plan of the current head.
    pub plan_run_id: Option<RunId>,
    /// The run that applies the change. For a `plan_only` workspace, the plan of the merged change.
    pub apply_run_id: Option<RunId>,
    /// Whether the pull request removes the working directory. No resources are destroyed for that.
    pub is_removed: bool,
    /// Whether the base branch or the state has changed since the plan.
    pub is_outdated: bool,
    /// Whether the pull request also affects an upstream workspace, whose apply may change this plan.
    pub is_provisional: bool,
    /// Whether the pull request holds the workspace because it was applied before merging.
    pub is_held: bool,
}

/// A link between a user and an account on a forge.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ForgeIdentity {
    /// Link ID.
    pub id: ForgeIdentityId,
    /// The user that the account's comment commands act as.
    pub user_id: UserId,
    /// Host name of the forge.
    pub host: String,
    /// Login of the account when it was linked.
    pub login: String,
    /// Whether the account has posted the code.
    pub is_confirmed: bool,
    /// Creation time.
    pub created_at: DateTime<Utc>,
}

/// Request to link the caller to an account on a forge.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewForgeIdentity {
    /// Host name of the forge, such as `github.com`.
    pub host: String,
    /// Login of the account.
    pub login: String,
}

/// A link that awaits confirmation.
#[derive(Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ForgeLinkCode {
    /// The link.
    pub identity: ForgeIdentity,
    /// Post `plumb link CODE` from the account, in any pull request of a connected repository, within an hour.
    pub code: String,
}

/// A command in the first line of a comment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Command {
    pub(crate) verb: Verb,
    /// The value of `-p`, or of `-w` without `-d`: a workspace name or ID.
    pub(crate) workspace: Option<String>,
    /// The value of `-d`, without leading `./` or trailing `/`.
    #[serde(default)]
    pub(crate) directory: Option<String>,
    /// The value of `-w` together with `-d`.
    #[serde(default)]
    pub(crate) terraform_workspace: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Verb {
    Plan { commit_sha: Option<String>, allow_destroy: bool },
    Approve { code: String },
    Apply { code: String },
    Cancel,
    Unlock,
    Link { code: String },
    Help,
}

/// How much of a plan a comment shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Detail {
    /// A public repository: no addresses, error messages or reasons.
    Counts,
    Addresses,
    /// Addresses and redacted attribute values.
    Diffs,
}

/// Everything that the comment and the commit statuses are rendered from.
#[derive(Clone, Debug)]
pub(crate) struct Report {
    pub(crate) unit_slug: String,
    pub(crate) public_url: String,
    /// Its `workspaces` are in `rows`.
    pub(crate) pull: PullRequest,
    /// The commit of the pull request in a GitHub merge queue.
    pub(crate) queue_commit_sha: Option<String>,
    /// False between a merge and the sync that starts its runs.
    pub(crate) is_landed: bool,
    /// Whether it was merged or closed with a head or target that no sync had examined.
    pub(crate) is_unplanned: bool,
    pub(crate) leftovers: Vec<Leftover>,
    /// Whether any opted-in workspace of the repository applies before merging.
    pub(crate) has_before_merge: bool,
    pub(crate) detail: Detail,
    pub(crate) rows: Vec<ReportRow>,
    pub(crate) follow_ups: Vec<FollowUp>,
    /// Names the plans that can be approved now; `None` if there are none.
    pub(crate) code: Option<String>,
    /// Replies to the latest commands as login and plain text, oldest first.
    pub(crate) replies: Vec<(String, String)>,
    pub(crate) unplanned: Vec<UnplannedDirectory>,
    /// Names of the workspaces that lost their approvals and have none since, each with the reason.
    pub(crate) dropped_approvals: Vec<(String, String)>,
    pub(crate) automation: Automation,
}

/// What the repository has opted in to.
#[derive(Clone, Debug, Default)]
pub(crate) struct Automation {
    /// Set while reviews count as approvals.
    pub(crate) reviews_since: Option<DateTime<Utc>>,
    pub(crate) merges: bool,
    /// Why the last automatic merge of this head did not happen.
    pub(crate) merge_refusal: Option<String>,
}

impl Report {
    /// Whether the pull request moves the workspace's directory.
    pub(crate) fn moves(&self, row: &ReportRow) -> bool {
        let id = Some(row.workspace.workspace_id);
        self.unplanned.iter().any(|one| one.moved_from.is_some() && one.workspace_id == id)
    }

    /// Whether a change was applied from the pull request, and waits for a revert.
    pub(crate) fn awaits_revert(&self) -> bool {
        !self.leftovers.is_empty()
            || self.rows.iter().any(|row| matches!(row.revert, Some(Revert::Outstanding(_))))
    }

    /// The number of changed directories that need a plan and cannot have one yet.
    pub(crate) fn unchecked(&self) -> usize {
        let needed = self.unplanned.iter().filter(|one| one.ignored_by.is_none());
        needed.map(|one| &one.directory).collect::<std::collections::BTreeSet<_>>().len()
    }
}

/// The result of an apply whose pull request was then closed or unlocked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Revert {
    /// The change is still deployed. The run follows the target branch.
    Outstanding(Option<RunId>),
    /// This run has replaced the change.
    Done(RunId),
}

/// A workspace that a pull request no longer affects, but whose applied change is still deployed.
#[derive(Clone, Debug)]
pub(crate) struct Leftover {
    pub(crate) name: String,
    /// `None` while the pull request holds the workspace.
    pub(crate) revert: Option<Revert>,
}

/// Outputs that a plan deletes, and the workspaces that may read them. Neither list is empty.
#[derive(Clone, Debug)]
pub(crate) struct RemovedOutputs {
    pub(crate) names: Vec<String>,
    pub(crate) dependents: Vec<Dependent>,
}

/// A workspace that depends on another, or may read its outputs.
#[derive(Clone, Debug)]
pub(crate) struct Dependent {
    pub(crate) name: String,
    /// Whether the pull request changes it too.
    pub(crate) is_affected: bool,
}

/// A workspace that is planned again because the pull request changes outputs upstream of it.
#[derive(Clone, Debug)]
pub(crate) struct FollowUp {
    pub(crate) name: String,
    pub(crate) progress: FollowUpProgress,
}

#[derive(Clone, Debug)]
pub(crate) enum FollowUpProgress {
    /// The outputs are not applied yet.
    Expected,
    /// The outputs are applied, and the run is about to be created.
    Queued,
    /// The run that the outputs caused, or the one that took its place.
    Started(Box<Run>),
}

/// One workspace of a report.
#[derive(Clone, Debug)]
pub(crate) struct ReportRow {
    pub(crate) workspace: PullRequestWorkspace,
    pub(crate) plan: Option<Run>,
    pub(crate) apply: Option<Run>,
    /// The number of another pull request that holds the workspace, while this one is open.
    pub(crate) held_by: Option<i64>,
    /// Whether the plan failed only for lack of outputs that this pull request changes upstream.
    pub(crate) is_deferred: bool,
    pub(crate) removed_outputs: Option<RemovedOutputs>,
    pub(crate) revert: Option<Revert>,
    /// The remaining fields describe the apply run if there is one, and otherwise the plan.
    pub(crate) approvals: usize,
    /// Names of unmet approval rules, each with what is missing.
    pub(crate) missing_approvals: Vec<(String, String)>,
    /// For each approval that no longer counts, the reason.
    pub(crate) uncounted_approvals: Vec<String>,
    /// The summary of the cost step.
    pub(crate) cost: Option<Value>,
    /// The first changes, highest risk first.
    pub(crate) changes: Vec<PlanChange>,
    pub(crate) changes_left_out: usize,
    pub(crate) notices: crate::formats::notices::Notices,
    /// Without types and addresses. `None` if the plan was not examined.
    pub(crate) effects: Option<Effects>,
    /// The earlier decisions that the plan found. `None` without a plan.
    pub(crate) history: Option<History>,
}
