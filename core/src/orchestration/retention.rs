//! The dry run of retention.

use serde::Serialize;

use crate::Deps;
use crate::delivery::runs::retention::{self, ProposedRetention, RetentionEffect};
use crate::delivery::runs::{RunError, sweeps};
use crate::platform::access::{Ctx, Permission};
use crate::platform::config::{self, registry};
use crate::targets::objects;

/// What retention would remove, in all business units.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct RetentionPreview {
    /// The value of `retention.enabled`. The effects are computed as if it were `true`.
    pub is_enabled: bool,
    /// One entry per setting. That of `retention.deleted_days` includes objects whose period has not ended yet.
    pub effects: Vec<RetentionEffect>,
}

/// Counts what the stored or proposed settings would remove, and changes nothing.
#[plumbline_macros::boxed]
pub async fn preview(
    deps: &Deps,
    ctx: &Ctx,
    proposed: ProposedRetention,
) -> Result<RetentionPreview, RunError> {
    ctx.require(Permission::AdministerPlatform)?;
    let conn = deps.db.conn().await?;
    let mut effects = retention::preview(&conn, &deps.limits, proposed).await?;
    let (secrets, deleted) = (&registry::RUN_SECRETS_HOURS, &registry::DELETED_DAYS);
    let values = config::service::platform(&conn, &[secrets, deleted]).await?;
    let copies = sweeps::count_copies(&conn, values.duration(secrets, &deps.limits)).await?;
    let waiting = objects::waiting(&conn).await?;
    for (setting, hours_per_unit, (objects, bytes)) in [(secrets, 1, copies), (deleted, 24, waiting)] {
        let hours = Some(hours_per_unit * values.integer(setting, &deps.limits));
        effects.push(RetentionEffect {
            setting: setting.name,
            hours,
            objects,
            bytes,
            ..RetentionEffect::default()
        });
    }
    let is_enabled = config::service::is_retention_enabled(&conn, &deps.limits).await?;
    Ok(RetentionPreview { is_enabled, effects })
}
