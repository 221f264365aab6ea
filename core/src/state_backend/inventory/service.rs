//! Use cases that read the inventory, request scans and generate `import` blocks.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use serde_json::json;

use super::{
    AssetFilter, CloudAsset, IacCounts, IacStatus, ImportSelection, InventoryError, InventoryScanRequest,
    InventoryScope, InventorySummary, classification, rules, scopes, store,
};
use crate::Deps;
use crate::formats::assets::imports::{self, Candidate, ImportBlocks};
use crate::formats::fields::InvalidField;
use crate::formats::ids::BusinessUnitId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::{DbError, Query};
use crate::platform::page::{Page, PageRequest};
use crate::platform::tasks::background;

/// Stale scopes and unreadable states in a summary.
const PROBLEMS_MAX: usize = 50;
/// Assets in one request for `import` blocks.
const IMPORTS_MAX: usize = 1_000;

/// Totals of the matching assets, and how far they can be trusted.
#[plumbline_macros::boxed]
pub async fn summary(
    deps: &Deps,
    ctx: &Ctx,
    filter: &AssetFilter,
) -> Result<InventorySummary, InventoryError> {
    ctx.require(Permission::Read)?;
    rules::check_filter(filter)?;
    let conn = deps.db.conn().await?;
    Ok(summarize(&conn, ctx.scope.unit(), filter).await?)
}

/// [`summary`] of one unit or of all, for a caller that has authorized it.
pub(crate) async fn summarize(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    filter: &AssetFilter,
) -> Result<InventorySummary, DbError> {
    // In the order in which they are written: totals are never older than a finished scan or classification implies.
    let mut scopes = scopes::list(query, unit).await?;
    let (classified_at, is_classifying) = store::assets::progress(query, unit).await?;
    let (counts, listed) = store::assets::count(query, unit, filter).await?;
    scopes.retain(|scope| rules::covers(scope, filter));
    let scanned = || scopes.iter().filter(|scope| scope.scanned_at.is_some());
    let scanned_at = scanned().filter_map(|scope| scope.scanned_at).min();
    // Before its first listing is classified, the inventory has only what the states contain.
    let is_measured = scanned_at.is_some_and(|scanned| listed.total() > 0 || classified_at >= Some(scanned));
    let stale = scopes.iter().filter(|scope| scope.stale_reason.is_some());
    let stale_scopes: Vec<_> = stale.take(PROBLEMS_MAX).cloned().collect();
    let mut unreadable_states = store::classification::unreadable_states(query, unit).await?;
    unreadable_states.truncate(PROBLEMS_MAX);
    Ok(InventorySummary {
        total: counts.total(),
        counts,
        codification_pct: counts.codification_pct().filter(|_| is_measured),
        listed_codification_pct: listed.codification_pct(),
        sources: scanned().map(|scope| scope.source).collect::<BTreeSet<_>>().into_iter().collect(),
        scanned_at,
        classified_at,
        is_classifying,
        is_stale: !(stale_scopes.is_empty() && unreadable_states.is_empty()),
        stale_scopes,
        unscanned_scopes: i64::try_from(scopes.len() - scanned().count()).unwrap_or(i64::MAX),
        workspaces_without_state: store::assets::count_stateless(query, unit).await?,
        unreadable_states,
        facets: store::assets::facets(query, unit).await?,
    })
}

/// The number of assets in each class, across all business units. The caller authorizes the request.
pub(crate) async fn count_by_class(query: &impl Query) -> Result<IacCounts, DbError> {
    Ok(store::assets::count(query, None, &AssetFilter::default()).await?.0)
}

/// The matching assets, most recently discovered first.
pub async fn list_assets(
    deps: &Deps,
    ctx: &Ctx,
    filter: &AssetFilter,
    page: PageRequest,
) -> Result<Page<CloudAsset>, InventoryError> {
    ctx.require(Permission::Read)?;
    rules::check_filter(filter)?;
    let (conn, unit) = (deps.db.conn().await?, ctx.scope.unit());
    let rows = store::assets::list(&conn, unit, filter, page).await?;
    let scopes: HashMap<_, _> =
        scopes::list(&conn, unit).await?.into_iter().map(|scope| (scope.id, scope)).collect();
    let unreadable = store::classification::unreadable_states(&conn, unit).await?;
    Ok(Page::from_rows(rows, page.limit, |(_, asset)| asset.id.0).map(|(scope_id, asset)| {
        let scope = scope_id.and_then(|id| scopes.get(&id));
        let state = unreadable.iter().find(|state| Some(state.workspace_id) == asset.workspace_id);
        let of_state = state.map(|state| format!("workspace {}: {}", state.workspace_name, state.reason));
        CloudAsset {
            source: scope.map(|scope| scope.source),
            last_seen: scope.and_then(|scope| scope.scanned_at),
            stale_reason: of_state.or(asset.stale_reason).or_else(|| scope?.stale_reason.clone()),
            ..asset
        }
    }))
}

/// Every scope with the status of its scans.
pub async fn list_scopes(deps: &Deps, ctx: &Ctx) -> Result<Vec<InventoryScope>, InventoryError> {
    ctx.require(Permission::Read)?;
    Ok(scopes::list(&deps.db.conn().await?, ctx.scope.unit()).await?)
}

/// Requests a scan regardless of the interval, and returns the scopes that will be scanned.
#[plumbline_macros::boxed]
pub async fn request_scan(
    deps: &Deps,
    ctx: &Ctx,
    request: &InventoryScanRequest,
) -> Result<Vec<InventoryScope>, InventoryError> {
    ctx.require(Permission::PlanRuns)?;
    let (unit, account_id) = (ctx.unit()?, request.account_id.as_deref());
    rules::check_text("account_id", account_id)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    background::lock(&tx, unit).await?;
    let has_removed_scopes = scopes::sync(&tx, deps, unit).await?;
    let requested = store::scopes::request(&tx, unit, account_id).await?;
    if requested.is_empty() && account_id.is_some() {
        return Err(InventoryError::NotFound("cloud account"));
    }
    if has_removed_scopes {
        classification::request(&tx, deps.ids, unit).await?;
    }
    background::request_dispatch(&tx, deps.ids, unit).await?;
    let mut scopes = scopes::list(&tx, Some(unit)).await?;
    scopes.retain(|scope| requested.contains(&scope.id));
    let details = json!({ "account_id": account_id, "scopes": scopes.len() });
    let entry =
        Entry::new(Some(unit), ctx.actor.clone(), Action::InventoryScan, "business_unit", unit, details);
    audit::service::record(&tx, &entry).await?;
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(scopes)
}

/// `import` blocks for the selected assets. Those that a state has, or might have, are skipped.
pub async fn import_blocks(
    deps: &Deps,
    ctx: &Ctx,
    selection: &ImportSelection,
) -> Result<ImportBlocks, InventoryError> {
    ctx.require(Permission::Read)?;
    if !(1..=IMPORTS_MAX).contains(&selection.ids.len()) {
        return Err(InvalidField::new("ids", "must contain 1 to 1,000 asset IDs").into());
    }
    let (conn, unit) = (deps.db.conn().await?, ctx.scope.unit());
    let assets = store::assets::find_all(&conn, unit, &selection.ids).await?;
    if assets.len() < selection.ids.iter().collect::<BTreeSet<_>>().len() {
        return Err(InventoryError::NotFound("asset"));
    }
    let obstacles: Vec<Option<String>> = assets.iter().map(import_obstacle).collect();
    let candidates = assets.iter().zip(&obstacles).map(|(asset, obstacle)| Candidate {
        asset_id: &asset.asset_id,
        provider: asset.provider,
        account_id: asset.account_id.as_deref(),
        region: asset.region.as_deref(),
        name: asset.tags.get("Name").map(String::as_str),
        obstacle: obstacle.as_deref(),
    });
    let taken = store::assets::root_addresses(&conn, unit).await?;
    Ok(imports::generate(&candidates.collect::<Vec<_>>(), &taken))
}

/// Importing an asset that something else manages would give it two owners.
fn import_obstacle(asset: &CloudAsset) -> Option<String> {
    match asset.iac_status {
        IacStatus::Unmanaged => None,
        // An ignore rule hides whether a service or an unreadable state has the asset.
        IacStatus::Ignored | IacStatus::Undetermined | IacStatus::ServiceManaged => asset.reason.clone(),
        IacStatus::Codified | IacStatus::Drifted | IacStatus::Ghost => Some(format!(
            "already managed by workspace {}",
            asset.workspace_name.as_deref().unwrap_or("(deleted)")
        )),
    }
}
