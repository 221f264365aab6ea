//! Modules and their versions as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::formats::ids::BusinessUnitId;

/// A module of the registry. Its source address is `HOST/namespace/name/provider`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct RegistryModule {
    /// Module ID.
    pub id: Uuid,
    /// The business unit that publishes it.
    pub business_unit_id: BusinessUnitId,
    /// The business unit's slug.
    pub namespace: String,
    /// Module name.
    pub name: String,
    /// The provider that it is written for, such as `aws`.
    pub provider: String,
    /// Git URL of its repository.
    pub repo_url: String,
    /// Its directory in the repository; `.` for the root.
    pub path: String,
    /// The text before the version in its tags.
    pub tag_prefix: String,
    /// Whether other business units can download it.
    pub shared: bool,
    /// The highest release, or the highest pre-release if there is no release.
    pub latest_version: Option<String>,
    /// Number of published versions.
    pub version_count: usize,
    /// Number of tags that moved, were deleted or could not be published.
    pub problem_count: i32,
    /// Whether a requested sync has not finished.
    pub syncing: bool,
    /// When the repository's tags were last read.
    pub synced_at: Option<DateTime<Utc>>,
    /// Why the last sync failed.
    pub sync_error: Option<String>,
    /// When it was added.
    pub created_at: DateTime<Utc>,
}

/// A module that every business unit can download. Its source address is `HOST/namespace/name/provider`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct SharedModule {
    /// The slug of the business unit that publishes it.
    pub namespace: String,
    /// Module name.
    pub name: String,
    /// The provider that it is written for, such as `aws`.
    pub provider: String,
    /// The highest release, or the highest pre-release if there is no release.
    pub latest_version: Option<String>,
    /// Number of published versions.
    pub version_count: usize,
}

/// A module to add.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRegistryModule {
    /// Up to 64 letters, digits, dashes and underscores.
    pub name: String,
    /// Up to 64 lower-case letters and digits, such as `aws`.
    pub provider: String,
    /// Git URL of the repository.
    pub repo_url: String,
    /// The module's directory in the repository. Default: the root.
    #[serde(default)]
    pub path: String,
    /// The text before the version in the module's tags, such as `vpc/`. Default: none.
    #[serde(default)]
    pub tag_prefix: String,
    /// Whether other business units can download it. Default: false.
    #[serde(default)]
    pub shared: bool,
}

/// Changes to a module. Omitted fields are unchanged.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RegistryModuleChange {
    /// The repository's new Git URL. Published versions are kept.
    pub repo_url: Option<String>,
    /// Whether other business units can download it.
    pub shared: Option<bool>,
}

/// A published version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct ModuleVersion {
    /// Semantic version, without `v`.
    pub version: String,
    /// The tag that it was published from.
    pub tag: String,
    /// The commit that the tag had then.
    pub commit_sha: String,
    /// Size of the compressed archive.
    pub size_bytes: i64,
    /// Whether files may be missing from the archive or from the documentation. The version's `warnings` name them.
    pub has_warnings: bool,
    /// When it was published.
    pub published_at: DateTime<Utc>,
}

/// The versions of a module, and the tags that need attention.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct ModuleVersions {
    /// Highest version first.
    pub versions: Vec<ModuleVersion>,
    /// By tag.
    pub problems: Vec<TagProblem>,
}

/// A version with its documentation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct ModuleVersionDetail {
    /// The version.
    #[serde(flatten)]
    pub version: ModuleVersion,
    /// Its documentation.
    #[serde(flatten)]
    pub contents: ModuleContents,
}

/// What a version's directory declares.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ModuleContents {
    /// Input variables, by name.
    pub inputs: Vec<ModuleInput>,
    /// Outputs, by name.
    pub outputs: Vec<ModuleOutput>,
    /// Text of `README.md`. It is untrusted Markdown.
    pub readme: Option<String>,
    /// Files that are missing from the archive or from this documentation.
    pub warnings: Vec<String>,
}

/// An input variable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ModuleInput {
    /// Variable name.
    pub name: String,
    /// The type constraint as it is written.
    pub type_constraint: Option<String>,
    /// Its description.
    pub description: Option<String>,
    /// The default as it is written. Omitted for a sensitive variable.
    pub default: Option<String>,
    /// Whether it has no default.
    pub required: bool,
    /// Whether it is sensitive or ephemeral.
    pub sensitive: bool,
}

/// An output value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ModuleOutput {
    /// Output name.
    pub name: String,
    /// Its description.
    pub description: Option<String>,
    /// Whether it is sensitive.
    pub sensitive: bool,
}

/// A tag that does not match what the registry serves.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TagProblem {
    /// Tag name.
    pub tag: String,
    /// The tag's commit; for a deleted tag, the published one.
    pub commit_sha: String,
    /// Type of problem.
    pub kind: TagProblemKind,
    /// What happened, and what to do.
    pub reason: String,
}

/// Type of a tag's problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TagProblemKind {
    /// The tag points to another commit than the published one.
    Moved,
    /// The tag of a published version no longer exists.
    Deleted,
    /// Another tag has the same version and a different commit. A new version is published from neither.
    Duplicate,
    /// The tag is not a semantic version.
    Invalid,
    /// The commit has no Terraform files in the module's directory.
    Empty,
    /// The commit could not be published. A requested sync retries it.
    Failed,
    /// Git or the object store failed temporarily. Every sync retries it.
    Unavailable,
}
