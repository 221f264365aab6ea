//! Asset counts grouped by account, region or asset type.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{IacCounts, InventoryError, store};
use crate::Deps;
use crate::platform::access::{Ctx, Permission};

/// What assets are grouped by.
#[derive(Clone, Copy, Debug, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum InventoryDimension {
    /// AWS account, Azure subscription or GCP project.
    AccountId,
    /// Region or location.
    Region,
    /// Asset type.
    AssetType,
}

/// The assets that share an account, region or type.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct InventoryGroup {
    /// The shared value. Null for the assets that have none.
    pub value: Option<String>,
    /// Number of assets.
    pub total: i64,
    /// The same by class.
    pub counts: IacCounts,
    /// As in the summary, but also given before a scan is complete.
    pub codification_pct: Option<i64>,
}

/// Every group, largest first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    by: InventoryDimension,
) -> Result<Vec<InventoryGroup>, InventoryError> {
    ctx.require(Permission::Read)?;
    let mut groups: BTreeMap<Option<String>, IacCounts> = BTreeMap::new();
    for (value, status, assets) in
        store::assets::count_by(&deps.db.conn().await?, ctx.scope.unit(), by).await?
    {
        groups.entry(value).or_default().add(status, assets);
    }
    let group = |(value, counts): (_, IacCounts)| InventoryGroup {
        value,
        total: counts.total(),
        counts,
        codification_pct: counts.codification_pct(),
    };
    let mut groups: Vec<InventoryGroup> = groups.into_iter().map(group).collect();
    groups.sort_by_key(|group| Reverse(group.total));
    Ok(groups)
}
