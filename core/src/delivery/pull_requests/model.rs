//! Pull requests, linked forge accounts, comment commands and reports, as plain data.

mod observation;
mod proposals;
mod report;

use chrono::{DateTime, Utc};
pub(crate) use observation::*;
pub(crate) use proposals::Proposal;
pub use proposals::{ProposalKind, RemovalChoice, StackProposal};
pub(crate) use report::*;
use serde::{Deserialize, Serialize};

use crate::delivery::repositories::ApplyMode;
use crate::delivery::runs::{EndReason, RunStatus};
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::{
    BusinessUnitId, ForgeIdentityId, PullRequestId, RepositoryId, RunId, UserId, WorkspaceId,
};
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
    /// The stacks that it adds, moves and removes.
    pub proposals: Vec<StackProposal>,
    /// After the merge, the workspaces whose plan has changes that no run applies.
    pub not_applied_workspace_ids: Vec<WorkspaceId>,
    /// After the merge, the workspaces where a later run was applied instead, and may not include the change: the plans
    /// have expired, or hide values that may differ.
    pub uncertain_workspace_ids: Vec<WorkspaceId>,
    /// The runs that it has caused or waited for, oldest first. Beyond 200, the oldest plans are left out first.
    pub runs: Vec<PullRequestRun>,
}

words! {
    /// Why a run is on a pull request's list.
    PullRequestRunRole {
        /// It plans a head of the pull request.
        Plan => "plan",
        /// It applies the pull request before the merge.
        Apply => "apply",
        /// It applies the merge.
        Merge => "merge",
        /// It applies a later change, and with it a merge whose own run did not succeed.
        Later => "later",
        /// It removes a change that was applied but not merged.
        Revert => "revert",
        /// It follows outputs that the pull request changed.
        Dependent => "dependent",
        /// A run of the pull request had to wait for it.
        Blocker => "blocker",
    }
}

/// A run that a pull request has caused or waited for.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PullRequestRun {
    /// Run ID.
    pub run_id: RunId,
    /// Workspace ID.
    pub workspace_id: WorkspaceId,
    /// Workspace name.
    pub workspace_name: String,
    /// Why the run is listed.
    pub role: PullRequestRunRole,
    /// The run's status.
    pub status: RunStatus,
    /// Why the run ended.
    pub status_reason: Option<EndReason>,
}

/// An entry of a pull request's list of runs.
#[derive(Clone, Debug)]
pub(crate) struct Listed {
    pub(crate) run_id: RunId,
    pub(crate) workspace_id: WorkspaceId,
    pub(crate) name: String,
    pub(crate) environment: String,
    pub(crate) role: PullRequestRunRole,
    /// Whether a run of the pull request waits for it now.
    pub(crate) is_awaited: bool,
    /// Whether it carries the merge or follows the outputs, and has no successor.
    pub(crate) is_last: bool,
    /// Whether it is the current run of its workspace's branch.
    pub(crate) is_tip: bool,
    /// Whether it runs only this repository's code, so that the pull request's readers may see its plan.
    pub(crate) is_local: bool,
    /// The number of another pull request that it applies or reverts.
    pub(crate) owner: Option<i64>,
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
    /// The workspace that is moved here, or else the directory's workspace, which does not run from Git.
    pub workspace_id: Option<WorkspaceId>,
    /// Name of that workspace.
    pub workspace_name: Option<String>,
    /// For a workspace that is not opted in, the CLI command that opts it in.
    pub commands: Vec<String>,
    /// The pattern of the directory rule that ignores it.
    pub ignored_by: Option<String>,
    /// Why no workspace is proposed for it.
    pub rule_obstacle: Option<String>,
}

impl UnplannedDirectory {
    /// Whether it is the Atlantis configuration file, which is listed only when it is invalid.
    pub(crate) fn is_atlantis_file(&self) -> bool {
        self.ignored_by.is_none() && crate::formats::atlantis::FILES.contains(&self.directory.as_str())
    }

    /// Whether it is new code that discovery does not list as a stack.
    pub(crate) fn is_skipped(&self) -> bool {
        let has_reason = self.ignored_by.is_some() || self.rule_obstacle.is_some();
        self.is_new && !has_reason && self.workspace_id.is_none() && self.commands.is_empty()
    }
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
    /// Whether the pull request removes the stack. Its plan is then a destroy plan, which is applied only if a user chooses so.
    pub is_removed: bool,
    /// Whether the base branch, the state, a variable or an upstream output has changed since the plan.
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
    /// The values of `-p`, or of `-w` without `-d`: workspace names, patterns or IDs.
    #[serde(rename = "workspace")]
    pub(crate) workspaces: Vec<String>,
    /// The values of `-d`, without leading `./` or trailing `/`.
    pub(crate) directories: Vec<String>,
    /// The values of `-w` together with `-d`.
    pub(crate) terraform_workspaces: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Verb {
    Plan {
        commit_sha: Option<String>,
        #[serde(flatten)]
        options: PlanOptions,
    },
    Approve {
        code: String,
    },
    /// Without a code, it adds no approval.
    Apply {
        code: Option<String>,
    },
    /// Without a code, it only withdraws the approvals of applies that have not begun.
    Reject {
        code: Option<String>,
    },
    Retry,
    Cancel,
    Unlock,
    Confirm {
        like: Option<String>,
        environment: Option<String>,
    },
    Choose(RemovalChoice),
    Link {
        code: String,
    },
    Help,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct PlanOptions {
    pub(crate) allow_destroy: bool,
    pub(crate) is_destroy: bool,
    pub(crate) replace: Vec<String>,
}
