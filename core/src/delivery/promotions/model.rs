//! Promotions as plain data.

use serde::{Deserialize, Serialize};

use crate::formats::ids::{ClusterId, RunId, WorkspaceId};

/// Request to promote a workspace to the next environment. Omitted settings come from the existing target workspace, or else
/// from the source workspace.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct NewPromotion {
    /// AWS account of the target workspace: a 12-digit ID or `global`.
    pub aws_account_id: Option<String>,
    /// Region of the target workspace.
    pub region: Option<String>,
    /// Registered AWS account whose credentials the target workspace's runs use instead of those of `aws_account_id`.
    pub state_aws_account_id: Option<String>,
    /// Azure ID of a registered subscription for the target workspace.
    pub azure_subscription_id: Option<String>,
    /// GCP ID of a registered project for the target workspace.
    pub gcp_project_id: Option<String>,
    /// ID of a registered cluster. A new Helm workspace must use a different cluster than the source.
    #[schema(value_type = Option<uuid::Uuid>)]
    pub cluster_id: Option<ClusterId>,
    /// The var files of the target workspace. Required to create it if the source has var files, which are never copied.
    pub var_files: Option<Vec<String>>,
    /// The value of `terraform.workspace` in the target workspace. Required to create it if the source sets one.
    pub terraform_workspace: Option<String>,
    /// Plan the latest commit of this branch instead of the commit last applied in the source workspace.
    pub branch: Option<String>,
    /// Message shown in the run history. At most 1,000 characters.
    pub message: Option<String>,
    /// The target: a workspace of the next environment with the source's repository and kind. Later promotions reuse it.
    #[schema(value_type = Option<uuid::Uuid>)]
    pub target_workspace_id: Option<WorkspaceId>,
    /// Lets grants and automation rules cover a new target although their selectors do not name its environment.
    pub confirm_access: bool,
}

/// Result of a promotion.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = PromotionRecord)]
pub struct Promotion {
    /// Source environment.
    pub promoted_from: String,
    /// Target environment.
    pub promoted_to: String,
    /// ID of the target workspace.
    pub workspace_id: WorkspaceId,
    /// Whether this promotion created the target workspace as a copy of the source.
    pub created: bool,
    /// ID of the run started in the target workspace. It plans and then waits for approval.
    pub run_id: RunId,
    /// The commit being planned. Null if a branch was specified.
    pub commit_sha: Option<String>,
    /// Accounts, region, cluster, agent pool, var files and Terraform workspace that both workspaces use.
    pub shared_with_source: Vec<&'static str>,
    /// Keys of the source's secret variables, which are not copied. Set them separately in each environment.
    pub variables_not_copied: Vec<String>,
    /// Names of the variable sets attached to the source workspace but not to the new one.
    pub variable_sets_not_attached: Vec<String>,
}
