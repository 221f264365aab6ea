//! The request and the result of an import.

use serde::{Deserialize, Serialize};

use crate::formats::variables::imports::VariableFileFormat;
use crate::targets::variables::{VariableCategory, VariableValue};

/// Request to import a file of variables.
#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VariableImport {
    /// Content of the file, at most 512 KiB.
    #[schema(value_type = String, format = Password)]
    pub content: VariableValue,
    /// Whether `content` is the file's bytes in base64. They can be UTF-8 or UTF-16.
    #[serde(default)]
    pub is_base64: bool,
    /// Name of the file, used only to detect its format.
    #[serde(default)]
    pub file_name: Option<String>,
    /// Format of the file. By default, it is detected from `file_name`, and then from the content.
    #[serde(default)]
    pub format: Option<VariableFileFormat>,
    /// Keys to store as secrets, in addition to existing secrets, recognised credentials and sensitive variables.
    /// Each must be in the file.
    #[serde(default)]
    pub secret_keys: Vec<String>,
    /// Whether to return a preview and change nothing.
    #[serde(default)]
    pub dry_run: bool,
    /// The `revision` of a preview. If a variable that the file names has changed since, the response is 412.
    #[serde(default)]
    pub revision: Option<String>,
}

/// Effect of an import on one variable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum VariableImportStatus {
    /// The scope has no such variable.
    New,
    /// The value or its type differs, or the variable becomes secret.
    Changed,
    /// A stored secret is overwritten. The two values are not compared.
    Replaced,
    /// Nothing is written.
    Unchanged,
}

/// One variable of an imported file.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct ImportedVariable {
    /// Line of the file on which the variable starts.
    pub line: usize,
    /// The name of the Terraform variable or environment variable.
    pub key: String,
    /// Whether it is a Terraform variable or an environment variable.
    pub category: VariableCategory,
    /// Effect of the import on the variable.
    pub status: VariableImportStatus,
    /// The value in the file; `null` for a secret.
    #[schema(value_type = Option<String>)]
    pub value: Option<VariableValue>,
    /// The stored value of a changed variable; `null` for a secret.
    #[schema(value_type = Option<String>)]
    pub previous: Option<VariableValue>,
    /// Whether the variable is stored as a secret.
    pub is_secret: bool,
    /// Whether the value is an HCL expression.
    pub is_hcl: bool,
    /// Set if the value has no effect or the wrong type, overrides another value, or is an empty secret.
    pub warning: Option<String>,
}

/// Result or preview of an import.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct ImportedVariables {
    /// Format in which the file was read.
    pub format: VariableFileFormat,
    /// The variables, in the order of the file.
    pub items: Vec<ImportedVariable>,
    /// Identifies the versions of the stored and inherited variables that the file names, before the import.
    pub revision: String,
}
