//! `plumb inventory import-blocks`: selects assets and prints their `import` blocks. Only HCL goes to stdout.

use clap::Args;
use plumbline_core::formats::assets::AssetProvider;
use plumbline_core::formats::assets::imports::ImportBlocks;
use plumbline_core::formats::ids::CloudAssetId;
use plumbline_core::state_backend::inventory::{CloudAsset, IacStatus, InventorySummary};
use serde_json::json;
use uuid::{Uuid, Version};

use super::filters::Filters;
use super::view;
use crate::api::routes;
use crate::app::App;
use crate::commands::export::PAGE_ITEMS;
use crate::failure::Usage;
use crate::outcome::Outcome;

/// The server's limit for one request.
const ASSETS_MAX: usize = 1_000;

/// `plumb inventory import-blocks`
#[derive(Debug, Args)]
pub(crate) struct ImportArgs {
    /// ARNs, cloud resource IDs such as vpc-0a1b2c, or inventory IDs (default: all unmanaged assets that match the
    /// filters).
    #[arg(value_name = "ARN_OR_ID", conflicts_with = "Filters")]
    assets: Vec<String>,
    #[command(flatten)]
    filters: Filters,
}

pub(super) async fn print(app: &App, ImportArgs { assets, filters }: ImportArgs) -> anyhow::Result<Outcome> {
    let ids = if assets.is_empty() { matching(app, filters).await? } else { named(app, &assets).await? };
    if ids.is_empty() {
        app.screen.note("No matching assets.");
        if app.screen.json {
            let empty = ImportBlocks { hcl: String::new(), imports: Vec::new(), skipped: Vec::new() };
            app.screen.print(&serde_json::to_string(&empty)?)?;
        }
        return Ok(Outcome::Done);
    }
    let blocks =
        app.client.call(routes::GENERATE_IMPORT_BLOCKS, []).body(json!({ "ids": ids })).send().await?;
    let has_blocks = !blocks.read::<ImportBlocks>()?.imports.is_empty();
    app.show(&blocks, |screen, blocks: ImportBlocks| {
        screen.print_file(&blocks.hcl)?;
        for skipped in &blocks.skipped {
            screen.tell(&format!("Skipped {}: {}", skipped.asset_id, skipped.reason));
        }
        screen.note(&format!(
            "Import blocks: {} written, {} skipped.",
            blocks.imports.len(),
            blocks.skipped.len()
        ));
        Ok(())
    })?;
    Ok(Outcome::of(has_blocks || assets.is_empty()))
}

async fn matching(app: &App, mut filters: Filters) -> anyhow::Result<Vec<CloudAssetId>> {
    filters.status.get_or_insert_with(|| IacStatus::Unmanaged.to_string());
    let query = filters.resolve(app).await?;
    let summary: InventorySummary = query.call(app, routes::GET_INVENTORY_SUMMARY).send().await?.read()?;
    check_count(usize::try_from(summary.total)?)?;
    view::warn(&app.screen, &summary);
    let call = query.call(app, routes::LIST_ASSETS).query("limit", Some(PAGE_ITEMS));
    Ok(call.all::<CloudAsset>().await?.iter().map(|asset| asset.id).collect())
}

async fn named(app: &App, names: &[String]) -> anyhow::Result<Vec<CloudAssetId>> {
    check_count(names.len())?;
    let mut ids = Vec::new();
    for name in names {
        ids.push(find(app, name).await?);
    }
    Ok(ids)
}

fn check_count(count: usize) -> anyhow::Result<()> {
    if count > ASSETS_MAX {
        return Err(Usage::error(format!(
            "{count} assets are selected, but the limit is {ASSETS_MAX}; \
             filter them with --account, --region, --type, --tag or --search"
        )));
    }
    Ok(())
}

async fn find(app: &App, name: &str) -> anyhow::Result<CloudAssetId> {
    // Clouds use UUIDs of other versions, for example for KMS keys.
    if let Some(id) = name.parse::<Uuid>().ok().filter(|id| id.get_version() == Some(Version::SortRand)) {
        return Ok(CloudAssetId(id));
    }
    if name.trim().is_empty() {
        return Err(Usage::error("an ARN or ID must not be empty"));
    }
    let call = app.client.call(routes::LIST_ASSETS, []).query("search", Some(name));
    let mut found: Vec<CloudAsset> = call.query("limit", Some(PAGE_ITEMS)).all().await?;
    found.retain(|asset| is_named(asset, name));
    match &found[..] {
        [asset] => Ok(asset.id),
        [] => anyhow::bail!("asset `{name}` is not in the inventory; see `plumb inventory list`"),
        [first, ..] => anyhow::bail!(
            "{} assets match `{name}`; specify a full ARN, such as {}, or an `id` from `plumb inventory list --json`",
            found.len(),
            first.asset_id
        ),
    }
}

/// Whether `name` is the asset's ARN or resource ID, or its last segments.
fn is_named(asset: &CloudAsset, name: &str) -> bool {
    let fold =
        |text: &str| if asset.provider == AssetProvider::Azure { text.to_lowercase() } else { text.into() };
    fold(&asset.asset_id)
        .strip_suffix(&fold(name))
        .is_some_and(|rest| rest.is_empty() || rest.ends_with(['/', ':']))
}
