//! The values by which a list of workspaces can be filtered, with the number of workspaces for each.

use serde::Serialize;

use super::{WorkspaceError, facets_store};
use crate::Deps;
use crate::platform::access::{Ctx, Permission};

/// Maximum number of entries in each facet.
const ENTRIES_MAX: u16 = 2000;

/// Workspace counts by environment, tag and location. Each list starts with the most common value.
#[derive(Clone, Serialize, utoipa::ToSchema)]
pub struct WorkspaceFacets {
    /// Number of workspaces that the caller can access.
    pub total: i64,
    /// Counts by environment.
    pub environments: Vec<EnvironmentFacet>,
    /// Counts by tag.
    pub tags: Vec<TagFacet>,
    /// Counts by account, region and folder.
    pub locations: Vec<LocationFacet>,
    /// Whether a list was cut off at 2,000 entries.
    pub truncated: bool,
}

/// The number of workspaces in an environment.
#[derive(Clone, Serialize, utoipa::ToSchema)]
pub struct EnvironmentFacet {
    /// The environment.
    pub value: String,
    /// Number of workspaces.
    pub count: i64,
}

/// The number of workspaces with a tag.
#[derive(Clone, Serialize, utoipa::ToSchema)]
pub struct TagFacet {
    /// Tag key.
    pub key: String,
    /// Tag value.
    pub value: String,
    /// Number of workspaces.
    pub count: i64,
}

/// The number of workspaces directly in a folder of an account and region.
#[derive(Clone, Serialize, utoipa::ToSchema)]
pub struct LocationFacet {
    /// 12-digit AWS account ID, or `global`.
    pub aws_account_id: String,
    /// Region, or `global`.
    pub region: String,
    /// Parent directory of `tf_working_dir`. `.` is the repository root.
    pub folder: String,
    /// Number of workspaces.
    pub count: i64,
}

/// The facets of the workspaces that the caller can access.
pub async fn get(deps: &Deps, ctx: &Ctx) -> Result<WorkspaceFacets, WorkspaceError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    // The extra entry shows that a list is incomplete.
    let limit = i64::from(ENTRIES_MAX) + 1;
    let mut facets = facets_store::count(&conn, ctx.scope, ctx.workspaces_param(), limit).await?;
    let max = usize::from(ENTRIES_MAX);
    facets.truncated = facets.environments.len().max(facets.tags.len()).max(facets.locations.len()) > max;
    facets.environments.truncate(max);
    facets.tags.truncate(max);
    facets.locations.truncate(max);
    Ok(facets)
}
