//! Module usage as the API returns it.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::formats::protocol::usage::UsageKind;

/// Which modules and providers to list.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct UsageFilter {
    /// Only source addresses that contain this text or another spelling of it, ignoring case.
    pub source: Option<String>,
    /// Only this version or Git ref; `1.4` also matches `1.4.2`. A leading `v` is ignored, and a constraint is refused.
    pub version: Option<String>,
    /// Only modules, or only providers.
    pub kind: Option<UsageKind>,
}

/// The versions of modules and providers that Terraform workspaces use.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct ModuleUsage {
    /// The matching versions, ordered by kind, source and version; at most 1,000.
    pub versions: Vec<UsedVersion>,
    /// Whether more versions match.
    pub is_truncated: bool,
    /// Number of Terraform workspaces, regardless of the filters.
    pub workspace_count: i64,
    /// Number of workspaces whose usage is unknown. They may use any module or provider.
    pub unknown_count: i64,
    /// The first 1,000 of those workspaces by name.
    pub unknown_workspaces: Vec<UsageWorkspace>,
    /// Known use of this business unit's shared modules by other business units. Empty for a workspace-scoped key.
    pub other_business_units: Vec<SharedModuleUsage>,
}

/// One version of a module or provider, and its workspaces.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct UsedVersion {
    /// Module or provider.
    pub kind: UsageKind,
    /// Source address without credentials and query.
    pub source: String,
    /// Version, or the ref of a Git source. Null if the source has neither.
    pub version: Option<String>,
    /// Number of workspaces that use it.
    pub workspace_count: i64,
    /// The first workspaces by name. All versions share a limit of 10,000; `/module-usage/workspaces` lists all.
    pub workspaces: Vec<UsageWorkspace>,
}

/// A workspace, and the run that its usage comes from.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct UsageWorkspace {
    /// Workspace ID.
    pub id: Uuid,
    /// Workspace name.
    pub name: String,
    /// Workspace environment.
    pub environment: String,
    /// The apply or drift check. It can be null if the usage is unknown.
    pub run_id: Option<Uuid>,
    /// When that run was planned.
    pub planned_at: Option<DateTime<Utc>>,
}

/// A workspace with its modules and providers.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct WorkspaceModuleUsage {
    /// The workspace.
    #[serde(flatten)]
    pub workspace: UsageWorkspace,
    /// The modules and providers that match the filters. Null if the workspace's usage is unknown.
    pub dependencies: Option<Vec<UsedDependency>>,
}

/// One version of a module or provider that a workspace uses.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UsedDependency {
    /// Module or provider.
    pub kind: UsageKind,
    /// Source address without credentials and query.
    pub source: String,
    /// Version, or the ref of a Git source. Null if the source has neither.
    pub version: Option<String>,
}

/// How many workspaces of other business units use one version of a shared module.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct SharedModuleUsage {
    /// The module's source address.
    pub source: String,
    /// A published version.
    pub version: String,
    /// Workspaces that are known to use it.
    pub workspace_count: i64,
}
