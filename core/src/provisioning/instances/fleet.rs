//! The fleet at a glance, for whoever runs the catalog.

use super::{Fleet, InstanceError, fleet_store};
use crate::Deps;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{DbError, Query};

/// Where every service stands, and what a person should look at.
pub async fn get(deps: &Deps, ctx: &Ctx) -> Result<Fleet, InstanceError> {
    ctx.require(Permission::AdministerPlatform)?;
    Ok(read(&deps.db.conn().await?).await?)
}

/// The same for a caller that knows who asks.
pub(crate) async fn read(query: &impl Query) -> Result<Fleet, DbError> {
    fleet_store::read(query).await
}
