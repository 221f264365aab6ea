//! Variables as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{BusinessUnitId, VariableId, VariableSetId, WorkspaceId};
use crate::formats::text::words;

/// A value in clear. Its `Debug` prints none of it.
#[derive(Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct VariableValue(String);

impl VariableValue {
    /// The text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl From<crate::platform::secrets::SecretText> for VariableValue {
    fn from(text: crate::platform::secrets::SecretText) -> Self {
        Self(text.expose().to_owned())
    }
}

impl From<String> for VariableValue {
    fn from(text: String) -> Self {
        Self(text)
    }
}

impl std::fmt::Debug for VariableValue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "({} bytes)", self.0.len())
    }
}

impl Drop for VariableValue {
    fn drop(&mut self) {
        zeroize::Zeroize::zeroize(&mut self.0);
    }
}

/// Scope in which the variable is defined.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum VariableScope {
    /// All workspaces in the business unit.
    Global,
    /// The workspaces that the variable set is attached to.
    VariableSet,
    /// One workspace.
    Workspace,
    /// One run.
    Run,
}

words! {
    /// How a variable is passed to Terraform. Each category has its own key namespace.
    #[derive(
        Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema,
    )]
    #[serde(rename_all = "snake_case")]
    pub enum VariableCategory {
        /// An input variable of the root module.
        #[default]
        Terraform => "terraform",
        /// An environment variable of the Terraform process.
        Env => "env",
    }
}

impl VariableCategory {
    /// Whether this is the default, which stored runs omit.
    pub fn is_terraform(&self) -> bool {
        *self == Self::Terraform
    }
}

/// Where variables are kept, as a path names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    /// The business unit of the request.
    Unit,
    /// A variable set.
    Set(VariableSetId),
    /// A workspace.
    Workspace(WorkspaceId),
}

impl Owner {
    /// What the API calls it.
    pub fn scope(self) -> VariableScope {
        match self {
            Self::Unit => VariableScope::Global,
            Self::Set(_) => VariableScope::VariableSet,
            Self::Workspace(_) => VariableScope::Workspace,
        }
    }
}

/// Request to create a variable.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewVariable {
    /// The name of the Terraform variable or environment variable; cannot be changed later. In the category `terraform`,
    /// `helm:` and a value path, such as `helm:auth.password`, sets a chart value; with `is_hcl`, the value must be JSON.
    /// `file:` and a name, such as `file:KUBECONFIG`, sets a secret file: the value is its content in base64, and runs get
    /// its path under that name.
    #[schema(min_length = 1, max_length = 255)]
    pub key: String,
    /// `terraform` (the default) or `env`; cannot be changed later.
    #[serde(default)]
    pub category: VariableCategory,
    /// Value, at most 64 KiB and without NUL characters: NFC-normalized text, or one HCL expression if `is_hcl` is set.
    #[schema(value_type = String, max_length = 65536)]
    pub value: VariableValue,
    /// Whether the value is secret. Secret values are never returned.
    #[serde(default)]
    pub is_secret: bool,
    /// Whether the value is an HCL expression. Otherwise it is passed as a literal string.
    #[serde(default)]
    pub is_hcl: bool,
    /// Description, at most 2,000 characters.
    #[serde(default)]
    #[schema(max_length = 2000)]
    pub description: Option<String>,
}

/// A variable that applies to a single run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RunVariable {
    /// The name of the Terraform variable or environment variable.
    #[schema(min_length = 1, max_length = 255)]
    pub key: String,
    /// `terraform` (the default) or `env`.
    #[serde(default, skip_serializing_if = "VariableCategory::is_terraform")]
    pub category: VariableCategory,
    /// Value, at most 64 KiB and without NUL characters: NFC-normalized text, or one HCL expression if `is_hcl` is set.
    #[schema(value_type = String, max_length = 65536)]
    pub value: VariableValue,
    /// Whether the value is secret. Secret values are hidden in logs and responses.
    #[serde(default)]
    pub is_secret: bool,
    /// Whether the value is an HCL expression. Otherwise it is passed as a literal string.
    #[serde(default)]
    pub is_hcl: bool,
}

/// Request to update a variable. Omitted fields are unchanged.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct VariableChange {
    /// New value.
    #[schema(value_type = Option<String>, max_length = 65536)]
    pub value: Option<VariableValue>,
    /// Whether the value is secret. Changing this to `false` requires a new `value` in the same request.
    pub is_secret: Option<bool>,
    /// Whether the value is an HCL expression.
    pub is_hcl: Option<bool>,
    /// New description. An empty string removes it.
    #[schema(max_length = 2000)]
    pub description: Option<String>,
}

/// A variable. Secret values are masked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct Variable {
    /// Variable ID.
    pub id: VariableId,
    /// Business unit that owns the variable.
    pub business_unit_id: BusinessUnitId,
    /// Scope in which the variable is defined.
    pub scope: VariableScope,
    /// Workspace ID, for a workspace variable.
    pub workspace_id: Option<WorkspaceId>,
    /// Variable set ID, for a variable in a set.
    pub variable_set_id: Option<VariableSetId>,
    /// The name of the Terraform variable or environment variable.
    pub key: String,
    /// Whether it is a Terraform variable or an environment variable.
    pub category: VariableCategory,
    /// The value; `null` for a secret.
    #[schema(value_type = Option<String>)]
    pub value: Option<VariableValue>,
    /// Last four characters of a secret value, if it has at least 12 characters.
    pub masked_tail: Option<String>,
    /// Whether the stored value can be decrypted. If not, runs that need it fail until it is set again.
    pub is_readable: bool,
    /// Whether the value is secret. Secret values are never returned.
    pub is_secret: bool,
    /// Whether the value is an HCL expression.
    pub is_hcl: bool,
    /// Optional description.
    pub description: Option<String>,
    /// Version, incremented on each update. Used for `ETag` and `If-Match`.
    pub version: i32,
    /// Creation time.
    pub created_at: DateTime<Utc>,
    /// Time of the last update.
    pub updated_at: DateTime<Utc>,
}

/// Request to create a variable set.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewVariableSet {
    /// Name, 1 to 255 characters and unique in the business unit.
    #[schema(min_length = 1, max_length = 255)]
    pub name: String,
    /// Description, at most 2,000 characters.
    #[serde(default)]
    #[schema(max_length = 2000)]
    pub description: Option<String>,
    /// Priority, 0 to 1,000. If several sets define a key, the set with the highest priority takes precedence.
    #[serde(default)]
    #[schema(minimum = 0, maximum = 1000)]
    pub priority: i32,
    /// Whether the set applies to all workspaces in the business unit, even if it is not attached.
    #[serde(default)]
    pub all_workspaces: bool,
}

/// Request to update a variable set. Omitted fields are unchanged.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct VariableSetChange {
    /// New name.
    #[schema(min_length = 1, max_length = 255)]
    pub name: Option<String>,
    /// New description. An empty string removes it.
    #[schema(max_length = 2000)]
    pub description: Option<String>,
    /// New priority, 0 to 1,000.
    #[schema(minimum = 0, maximum = 1000)]
    pub priority: Option<i32>,
    /// Whether the set applies to all workspaces in the business unit, even if it is not attached.
    pub all_workspaces: Option<bool>,
}

/// A variable set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct VariableSet {
    /// Variable set ID.
    pub id: VariableSetId,
    /// Business unit that owns the set.
    pub business_unit_id: BusinessUnitId,
    /// Name of the set.
    pub name: String,
    /// Optional description.
    pub description: Option<String>,
    /// If several sets define a key, the set with the highest priority takes precedence.
    pub priority: i32,
    /// Whether the set applies to all workspaces in the business unit, even if it is not attached.
    pub all_workspaces: bool,
    /// Version, incremented on each update. Used for `ETag` and `If-Match`.
    pub version: i32,
    /// Creation time.
    pub created_at: DateTime<Utc>,
    /// Time of the last update.
    pub updated_at: DateTime<Utc>,
}

/// A workspace that a variable set is attached to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct Attachment {
    /// Workspace ID.
    pub workspace_id: WorkspaceId,
    /// Workspace name.
    pub workspace_name: String,
    /// Time at which the set was attached.
    pub created_at: DateTime<Utc>,
}

/// Source of a variable's value, in ascending order of precedence. Sets are ordered by priority, then by name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(tag = "scope", rename_all = "snake_case")]
pub enum Origin {
    /// The business unit.
    Global,
    /// A variable set.
    VariableSet {
        /// Priority of the set when the value was resolved.
        priority: i32,
        /// Name of the set when the value was resolved.
        name: String,
        /// Variable set ID.
        id: VariableSetId,
    },
    /// The workspace.
    Workspace,
    /// The run itself.
    Run,
}

impl std::fmt::Display for Origin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Global => f.write_str("the business unit"),
            Self::VariableSet { name, .. } => write!(f, "the variable set {name}"),
            Self::Workspace => f.write_str("the workspace"),
            Self::Run => f.write_str("the run"),
        }
    }
}

/// One variable that a run was pinned with, without its value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pin {
    /// The name of the Terraform variable or environment variable.
    pub key: String,
    /// Whether it is a Terraform variable or an environment variable.
    #[serde(default, skip_serializing_if = "VariableCategory::is_terraform")]
    pub category: VariableCategory,
    /// Whether the value is never shown.
    pub is_secret: bool,
    /// Whether the value is an HCL expression.
    pub is_hcl: bool,
    /// Where it came from.
    pub source: Origin,
    /// Whose values of the same key it won over, the strongest first.
    pub overrides: Vec<Origin>,
}

/// A variable after precedence across all scopes is applied.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct EffectiveVariable {
    /// The name of the Terraform variable or environment variable.
    pub key: String,
    /// Whether it is a Terraform variable or an environment variable.
    pub category: VariableCategory,
    /// The value. `null` if it is secret or cannot be decrypted, or if the variables exceed the total size limit.
    #[schema(value_type = Option<String>)]
    pub value: Option<VariableValue>,
    /// Last four characters of a secret value, if it has at least 12 characters.
    pub masked_tail: Option<String>,
    /// Whether the stored value can be decrypted. If not, runs that need it fail until it is set again.
    pub is_readable: bool,
    /// Whether the value is secret. Secret values are never returned.
    pub is_secret: bool,
    /// Whether the value is an HCL expression.
    pub is_hcl: bool,
    /// Source of the value.
    pub source: Origin,
    /// Other sources of the same key that this value overrides, highest precedence first.
    pub overrides: Vec<Origin>,
}

/// The variables passed to Terraform, after precedence is applied.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
#[schema(as = EffectiveVariablesRecord)]
pub struct EffectiveVariables {
    /// Terraform variables, then environment variables, each sorted by key.
    pub items: Vec<EffectiveVariable>,
    /// Total size of all keys and values, in bytes.
    pub total_bytes: i64,
    /// Whether the variables are within a run's count and size limits. Runs that exceed them are rejected.
    pub fits: bool,
    /// For a run: whether its variables are pinned. Until the run starts, only its own variables are listed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pinned: Option<bool>,
    /// For a run: time at which retention deleted its values. Keys and sources are kept.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub removed_at: Option<DateTime<Utc>>,
}
