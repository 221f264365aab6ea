//! Promotions as plain data.

use serde::{Deserialize, Serialize};

use crate::formats::ids::{ClusterId, RunId, WorkspaceId};

/// What is different in the next environment. What is absent is found there, or else taken from the source.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct NewPromotion {
    /// The AWS account there: twelve digits, or `global`.
    pub aws_account_id: Option<String>,
    /// The region there.
    pub region: Option<String>,
    /// A registered AWS account whose credentials runs get there instead.
    pub state_aws_account_id: Option<String>,
    /// A registered Azure subscription, by its id at Azure.
    pub azure_subscription_id: Option<String>,
    /// A registered GCP project, by its id at GCP.
    pub gcp_project_id: Option<String>,
    /// A registered cluster. A new Helm workspace needs one of its own.
    #[schema(value_type = Option<uuid::Uuid>)]
    pub cluster_id: Option<ClusterId>,
    /// The var files of the target workspace. Required to create it if the source has var files, which are never copied.
    pub var_files: Option<Vec<String>>,
    /// The value of `terraform.workspace` in the target workspace. Required to create it if the source sets one.
    pub terraform_workspace: Option<String>,
    /// Plan the newest commit of this branch instead of what was applied in the source.
    pub branch: Option<String>,
    /// Why, for the history; at most 1,000 characters.
    pub message: Option<String>,
}

/// What a promotion led to.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct Promotion {
    /// The environment that it came from.
    pub promoted_from: String,
    /// The environment that it went to.
    pub promoted_to: String,
    /// The workspace there.
    pub workspace_id: WorkspaceId,
    /// Whether that workspace was made just now, as a copy.
    pub created: bool,
    /// The run that plans there, and waits for an approval.
    pub run_id: RunId,
    /// The commit that it plans; absent if a branch was named.
    pub commit_sha: Option<String>,
    /// Accounts, region, cluster, var files and Terraform workspace that both workspaces use.
    pub shared_with_source: Vec<&'static str>,
    /// Variables of the source that the copy lacks, by key: secrets, which each environment has for itself.
    pub variables_not_copied: Vec<String>,
    /// Variable sets that are attached to the source and not to the copy, by name.
    pub variable_sets_not_attached: Vec<String>,
}
