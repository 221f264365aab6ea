//! The executor profile of a workspace. A run pins it when it is created, so a change affects only later runs.

use serde::Serialize;

use super::{InvalidField, WorkspaceError};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, PoolId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::business_units;
use crate::platform::db::Query;
use crate::platform::profiles::{DEFAULT, is_name};

/// An image, size and network for executors, defined by the deployment.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct ExecutorProfile {
    /// Name of the profile.
    pub name: String,
    /// What the profile is for. May be empty.
    pub description: String,
}

/// The profiles that the caller's business unit may use beside the default, sorted by name.
pub async fn list(deps: &Deps, ctx: &Ctx) -> Result<Vec<ExecutorProfile>, WorkspaceError> {
    ctx.require(Permission::Read)?;
    let unit = ctx.unit()?;
    let slug = business_units::service::find_slug(&deps.db.conn().await?, unit).await?.unwrap_or_default();
    let view = |(name, description): (&str, &str)| ExecutorProfile {
        name: name.to_owned(),
        description: description.to_owned(),
    };
    Ok(deps.overrides.profiles.of_unit(&slug).map(view).collect())
}

/// The profile to store; `None` for the default.
pub(super) async fn check(
    query: &impl Query,
    deps: &Deps,
    unit: BusinessUnitId,
    pool: Option<PoolId>,
    name: &str,
) -> Result<Option<String>, WorkspaceError> {
    if name == DEFAULT {
        return Ok(None);
    }
    // A pool's agents define their own profiles, and may register later.
    if pool.is_some() && is_name(name) {
        return Ok(Some(name.to_owned()));
    }
    let slug = business_units::service::find_slug(query, unit).await?.unwrap_or_default();
    // One response for both, so that the profiles of other business units stay private.
    if !deps.overrides.profiles.allows(&slug, name) {
        let reason = "is not an executor profile of this business unit";
        return Err(InvalidField::new("executor_profile", reason).into());
    }
    Ok(Some(name.to_owned()))
}

/// The names of the executor profile and the agent pool of a workspace or run. `None` is the default.
#[derive(Default)]
pub(crate) struct Placement {
    pub(crate) profile: Option<String>,
    pub(crate) pool: Option<String>,
}
