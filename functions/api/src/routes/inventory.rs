//! The cloud inventory: assets, scans, ignore rules and `import` blocks.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::assets::AssetProvider;
use plumbline_core::formats::assets::imports::ImportBlocks;
use plumbline_core::formats::ids::{IgnoreRuleId, WorkspaceId};
use plumbline_core::platform::page::{Page, PageRequest};
use plumbline_core::state_backend::inventory::breakdown::{self, InventoryDimension, InventoryGroup};
use plumbline_core::state_backend::inventory::{
    AssetFilter, CloudAsset, IacStatus, IgnoreRule, IgnoreRuleDryRun, ImportSelection, InventoryScanRequest,
    InventoryScope, InventorySummary, NewIgnoreRule, ignore_rules, service,
};
use serde::Deserialize;
use uuid::Uuid;

use super::runs::Items;
use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        get_inventory_summary,
        get_inventory_breakdown,
        list_inventory_assets,
        list_inventory_scans,
        start_inventory_scan,
        list_ignore_rules,
        create_ignore_rule,
        dry_run_ignore_rule,
        delete_ignore_rule,
        generate_import_blocks
    ]
}

/// Declares query parameters that start with the asset filters. Serde cannot flatten while it refuses unknown fields.
macro_rules! filtered {
    ($name:ident { $($further:tt)* }) => {
        #[derive(Debug, Deserialize, utoipa::IntoParams)]
        #[serde(deny_unknown_fields)]
        #[into_params(parameter_in = Query)]
        struct $name {
            /// Filter by cloud provider.
            #[param(inline)]
            provider: Option<AssetProvider>,
            /// Filter by AWS account, Azure subscription or GCP project.
            account_id: Option<String>,
            /// Filter by region or location.
            region: Option<String>,
            /// Filter by asset type, such as `ec2:instance`.
            asset_type: Option<String>,
            /// Filter by classification.
            #[param(inline)]
            iac_status: Option<IacStatus>,
            /// Filter by the managing workspace.
            workspace_id: Option<WorkspaceId>,
            /// Filter by tag: `key` or `key=value`.
            tag: Option<String>,
            /// Text that the asset ID, address or `Name` tag contains (case-insensitive).
            search: Option<String>,
            $($further)*
        }

        impl From<$name> for AssetFilter {
            fn from(query: $name) -> Self {
                let $name { provider, account_id, region, asset_type, iac_status, workspace_id, tag, search, .. } = query;
                Self { provider, account_id, region, asset_type, iac_status, workspace_id, tag, search }
            }
        }
    };
}

filtered!(SummaryQuery {});
filtered!(AssetsQuery {
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
});

/// Get the inventory summary. Returns asset counts by class, the codification percentage and any stale scans.
#[utoipa::path(get, path = "/inventory/summary", tag = "inventory", params(SummaryQuery),
    responses((status = 200, body = InventorySummary),
              (status = 422, body = Problem, description = "A filter is invalid.")))]
async fn get_inventory_summary(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<SummaryQuery>,
) -> Result<Json<InventorySummary>, Problem> {
    Ok(Json(service::summary(&deps, &ctx, &query.into()).await?))
}

#[derive(Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct BreakdownQuery {
    /// What to group by. Default: `asset_type`.
    #[param(inline)]
    by: Option<InventoryDimension>,
}

/// Count cloud assets by account, region or type, largest group first.
#[utoipa::path(get, path = "/inventory/breakdown", tag = "inventory", params(BreakdownQuery),
    responses((status = 200, body = Items<InventoryGroup>)))]
async fn get_inventory_breakdown(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<BreakdownQuery>,
) -> Result<Json<Items<InventoryGroup>>, Problem> {
    let by = query.by.unwrap_or(InventoryDimension::AssetType);
    Ok(Json(Items { items: breakdown::list(&deps, &ctx, by).await? }))
}

/// List cloud assets, most recently discovered first.
#[utoipa::path(get, path = "/inventory/assets", tag = "inventory", params(AssetsQuery),
    responses((status = 200, body = Page<CloudAsset>),
              (status = 422, body = Problem, description = "A filter is invalid.")))]
async fn list_inventory_assets(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<AssetsQuery>,
) -> Result<Json<Page<CloudAsset>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    Ok(Json(service::list_assets(&deps, &ctx, &query.into(), page).await?))
}

/// List inventory scopes with the status of their latest scan.
#[utoipa::path(get, path = "/inventory/scans", tag = "inventory",
    responses((status = 200, body = Items<InventoryScope>)))]
async fn list_inventory_scans(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
) -> Result<Json<Items<InventoryScope>>, Problem> {
    Ok(Json(Items { items: service::list_scopes(&deps, &ctx).await? }))
}

/// Start an inventory scan. Poll `GET /inventory/scans` until `is_scanning` is false.
#[utoipa::path(post, path = "/inventory/scans", tag = "inventory", request_body = InventoryScanRequest,
    responses((status = 202, body = Items<InventoryScope>, description = "The scopes that will be scanned."),
              (status = 404, body = Problem, description = "The cloud account is not registered.")))]
async fn start_inventory_scan(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(request): Body<InventoryScanRequest>,
) -> Result<(StatusCode, Json<Items<InventoryScope>>), Problem> {
    Ok((StatusCode::ACCEPTED, Json(Items { items: service::request_scan(&deps, &ctx, &request).await? })))
}

/// List inventory ignore rules, newest first.
#[utoipa::path(get, path = "/inventory/ignore-rules", tag = "inventory", params(PageQuery),
    responses((status = 200, body = Page<IgnoreRule>)))]
async fn list_ignore_rules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<IgnoreRule>>, Problem> {
    Ok(Json(ignore_rules::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Create an inventory ignore rule. Matching assets are reclassified within seconds, without a new scan.
#[utoipa::path(post, path = "/inventory/ignore-rules", tag = "inventory", request_body = NewIgnoreRule,
    params(("Idempotency-Key" = Option<String>, Header)), responses((status = 201, body = IgnoreRule)))]
async fn create_ignore_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewIgnoreRule>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, new| {
        let rule = ignore_rules::create(tx, &deps, &ctx, &new).await?;
        Ok(Created::at(format!("/api/v1/inventory/ignore-rules/{}", rule.id), rule))
    })
    .await
}

/// Dry-run an inventory ignore rule. Returns the assets that it would reclassify, and changes nothing.
#[utoipa::path(post, path = "/inventory/ignore-rules/dry-run", tag = "inventory", request_body = NewIgnoreRule,
    responses((status = 200, body = IgnoreRuleDryRun)))]
async fn dry_run_ignore_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(new): Body<NewIgnoreRule>,
) -> Result<Json<IgnoreRuleDryRun>, Problem> {
    Ok(Json(ignore_rules::dry_run(&deps, &ctx, &new).await?))
}

/// Delete an inventory ignore rule. Its assets are reclassified within seconds.
#[utoipa::path(delete, path = "/inventory/ignore-rules/{id}", tag = "inventory", params(("id" = Uuid, Path)),
    responses((status = 204, description = "The rule was deleted.")))]
async fn delete_ignore_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<IgnoreRuleId>,
) -> Result<StatusCode, Problem> {
    ignore_rules::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Generate Terraform `import` blocks. Assets that are already managed or of an unsupported type become comments.
#[utoipa::path(post, path = "/inventory/import-blocks", tag = "inventory", request_body = ImportSelection,
    responses((status = 200, body = ImportBlocks),
              (status = 404, body = Problem, description = "An asset does not exist.")))]
async fn generate_import_blocks(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(selection): Body<ImportSelection>,
) -> Result<Json<ImportBlocks>, Problem> {
    Ok(Json(service::import_blocks(&deps, &ctx, &selection).await?))
}
