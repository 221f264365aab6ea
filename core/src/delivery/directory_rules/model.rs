//! Directory rules as the API shows and accepts them.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::formats::ids::VariableSetId;
use crate::targets::workspaces::{InvalidField, LocalRepos, NewWorkspace, Settings, Tool};

/// The rules of a repository.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct DirectoryRules {
    /// Most specific first. The first rule that matches a directory applies.
    pub rules: Vec<DirectoryRule>,
}

/// A rule for the directories that have no workspace.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct DirectoryRule {
    /// Changes whenever the rule is set.
    pub id: Uuid,
    /// The directories that it covers, with everything below them.
    pub pattern: String,
    /// The workspace of a new root module. Null if the directories are ignored.
    pub workspace: Option<RuleWorkspace>,
    /// Names of the rule's variable sets.
    pub variable_set_names: Vec<String>,
    /// The field of `workspace` that names a deleted cloud account or variable set. Such a rule creates no workspace.
    pub broken_field: Option<String>,
    /// When the rule was last set.
    pub updated_at: DateTime<Utc>,
}

/// A change to the rules of a repository.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DirectoryRuleChange {
    /// Rules to add. Each replaces the rule with the same pattern.
    #[serde(default)]
    pub set: Vec<NewDirectoryRule>,
    /// Patterns of the rules to delete.
    #[serde(default)]
    pub remove: Vec<String>,
}

/// A rule to set. It needs either `workspace` or `ignore`.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDirectoryRule {
    /// A path from the repository root, in which `*` matches any characters within one name. It covers everything below
    /// it, and `.` covers the whole repository.
    pub pattern: String,
    /// The workspace of a new root module.
    pub workspace: Option<RuleWorkspace>,
    /// Whether the directories need no plan.
    #[serde(default)]
    pub ignore: bool,
}

/// The settings of the workspaces that a rule creates.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RuleWorkspace {
    /// The target branch of the pull requests. Default: the only branch that the repository's opted-in workspaces track.
    pub branch: Option<String>,
    /// An environment that a workspace or an approval rule of the business unit already uses.
    pub environment: String,
    /// Number of a registered AWS account.
    pub aws_account_id: Option<String>,
    /// Cloud region. Default: `global`.
    pub region: Option<String>,
    /// A registered Azure subscription.
    pub azure_subscription_id: Option<String>,
    /// A registered GCP project.
    pub gcp_project_id: Option<String>,
    /// Default: `terraform`.
    pub tool: Option<Tool>,
    /// Leaves the state in each directory's own backend.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keep_backend: bool,
    /// Variable sets to attach.
    #[serde(default)]
    pub variable_set_ids: Vec<VariableSetId>,
    /// Workspace tags.
    #[serde(default)]
    pub tags: BTreeMap<String, String>,
}

impl RuleWorkspace {
    /// The opted-in workspace of a directory.
    pub(crate) fn settings(&self, name: &str, url: &str, directory: &str) -> Result<Settings, InvalidField> {
        let or_global = |value: &Option<String>| value.clone().unwrap_or_else(|| "global".into());
        let new = NewWorkspace {
            name: name.to_owned(),
            environment: self.environment.clone(),
            repo_url: url.to_owned(),
            aws_account_id: or_global(&self.aws_account_id),
            region: or_global(&self.region),
            repo_ref: self.branch.clone().unwrap_or_default(),
            tf_working_dir: directory.to_owned(),
            tool: self.tool.unwrap_or(Tool::Terraform),
            tags: self.tags.clone(),
            webhook_enabled: true,
            azure_subscription_id: self.azure_subscription_id.clone(),
            gcp_project_id: self.gcp_project_id.clone(),
            ..NewWorkspace::default()
        };
        // Whether this installation may read a local path is decided when it is read.
        Settings::validate(new, LocalRepos::Allowed)
    }
}
