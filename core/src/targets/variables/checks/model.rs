//! The request and the result of a check.

use serde::{Deserialize, Serialize};

use crate::formats::ids::{VariableSetId, WorkspaceId};
use crate::targets::variables::{VariableCategory, VariableValue};

/// Request to check variables before they are stored.
#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VariableCheck {
    /// Workspace that will store the variables, and whose code declares them.
    #[serde(default)]
    pub workspace_id: Option<WorkspaceId>,
    /// Variable set that will store the variables, if there is no workspace. The default is the business unit.
    #[serde(default)]
    pub variable_set_id: Option<VariableSetId>,
    /// The variables, at most 500.
    #[serde(default)]
    pub items: Vec<VariableDraft>,
}

/// A variable to check. For an omitted setting, the recommendation is assumed.
#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VariableDraft {
    /// Name of the variable.
    pub key: String,
    /// Whether it is a Terraform variable or an environment variable.
    #[serde(default)]
    pub category: Option<VariableCategory>,
    /// The value, if it is known. It is not stored or returned.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub value: Option<VariableValue>,
    /// Whether the value is an HCL expression.
    #[serde(default)]
    pub is_hcl: Option<bool>,
    /// Whether the value is stored as a secret.
    #[serde(default)]
    pub is_secret: Option<bool>,
}

/// Result of a check.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct CheckedVariables {
    /// One item per variable, in the order of the request.
    pub items: Vec<VariableAdvice>,
    /// Whether the workspace's code should be read before the check is repeated, with `POST /workspaces/{id}/declarations`.
    /// For a request without variables: whether it should be read before a file import.
    pub is_code_outdated: bool,
}

/// Recommended settings of a variable, and warnings about the requested ones.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct VariableAdvice {
    /// Name of the variable.
    pub key: String,
    /// Recommended category.
    pub category: VariableCategory,
    /// Whether the declared type requires an HCL expression.
    pub is_hcl: bool,
    /// Whether the variable looks like a credential, is declared as sensitive, or has the name of a stored secret.
    pub is_secret: bool,
    /// Likely mistakes.
    pub warnings: Vec<VariableWarning>,
}

/// A likely mistake in a variable.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct VariableWarning {
    /// `exposed_secret`, `similar_secret`, `verbose_log`, `wrong_type` or `wrong_category`. Later releases can add codes.
    pub code: &'static str,
    /// Description of the mistake. It never contains the value.
    pub message: String,
}

/// A variable that the workspace, variable set or business unit already has.
pub(super) struct Existing {
    pub key: String,
    pub category: VariableCategory,
    pub is_secret: bool,
}

/// A variable in the result of a declarations task.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Declared {
    pub name: String,
    pub category: VariableCategory,
    #[serde(rename = "type")]
    pub kind: Option<String>,
    pub is_sensitive: bool,
    pub is_hcl: bool,
    pub var_file: Option<String>,
}
