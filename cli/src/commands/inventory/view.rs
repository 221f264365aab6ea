//! The inventory's summary, assets and scopes as text and CSV.

use chrono::Utc;
use plumbline_core::formats::assets::ListingSource;
use plumbline_core::state_backend::inventory::{CloudAsset, IacStatus, InventoryScope, InventorySummary};
use serde_json::json;

use crate::api::Document;
use crate::app::App;
use crate::commands::export::{Column, optional, time};
use crate::outcome::Outcome;
use crate::output::{Screen, Table, Tone, ago, facts};

/// A newly registered account has no scopes either, until the next scheduled or requested scan.
const NO_SCOPES: &str = "No matching cloud account has been scanned.
Register one with `plumb account`, unless you already have, then run: plumb inventory scan";

const REGIONS: &str = "only those in use; `plumb inventory scans` lists them";

pub(super) const COLUMNS: &[Column<CloudAsset>] = &[
    ("id", |asset| asset.id.to_string()),
    ("asset_id", |asset| asset.asset_id.clone()),
    ("name", |asset| optional(asset.tags.get("Name"))),
    ("asset_type", |asset| asset.asset_type.clone()),
    ("provider", |asset| asset.provider.to_string()),
    ("account_id", |asset| optional(asset.account_id.as_ref())),
    ("region", |asset| optional(asset.region.as_ref())),
    ("iac_status", |asset| asset.iac_status.to_string()),
    ("reason", |asset| optional(asset.reason.as_ref())),
    ("workspace_name", |asset| optional(asset.workspace_name.as_ref())),
    ("address", |asset| optional(asset.address.as_ref())),
    ("drift_summary", |asset| optional(asset.drift_summary.as_ref())),
    ("tags", |asset| json!(asset.tags).to_string()),
    ("source", |asset| optional(asset.source)),
    ("first_seen", |asset| time(Some(asset.first_seen))),
    ("last_seen", |asset| time(asset.last_seen)),
    ("stale_reason", |asset| optional(asset.stale_reason.as_ref())),
];

pub(super) fn summary(screen: &Screen, summary: InventorySummary) -> anyhow::Result<()> {
    let count = |assets: i64| Some(assets.to_string());
    let percent =
        |value: Option<i64>| Some(value.map_or_else(|| "unknown".into(), |value| format!("{value}%")));
    let sources: Vec<&str> = summary.sources.iter().copied().map(source).collect();
    let scanned = summary.scanned_at.map(|at| format!("{} (oldest scan)", ago(Some(at), Utc::now())));
    screen.print(&facts(&[
        ("assets", count(summary.total)),
        ("  codified", count(summary.counts.codified)),
        ("  drifted", count(summary.counts.drifted)),
        ("  ghost", count(summary.counts.ghost)),
        ("  unmanaged", count(summary.counts.unmanaged)),
        ("  undetermined", count(summary.counts.undetermined)),
        ("  service_managed", count(summary.counts.service_managed)),
        ("  ignored", count(summary.counts.ignored)),
        ("codification", percent(summary.codification_pct)),
        ("  listed assets only", percent(summary.listed_codification_pct)),
        ("source", (!sources.is_empty()).then(|| sources.join("\n"))),
        ("scanned", scanned.or_else(|| Some("never".into()))),
        ("regions", summary.sources.contains(&ListingSource::TaggingApi).then(|| REGIONS.into())),
    ]))?;
    let mut problems: Vec<String> = Vec::new();
    for scope in &summary.stale_scopes {
        let reason = optional(scope.stale_reason.as_ref());
        problems.push(format!(
            "Stale scan of {} {} {}: {reason}",
            scope.provider, scope.account_id, scope.region
        ));
    }
    for state in &summary.unreadable_states {
        problems.push(format!("Unreadable state of workspace {}: {}", state.workspace_name, state.reason));
    }
    problems.extend(unscanned(&summary).into_iter().chain(unadopted(&summary)));
    if summary.is_classifying {
        problems.push("Assets are being classified; the counts may change.".into());
    }
    if problems.is_empty() {
        return Ok(());
    }
    screen.print(&format!("\n{}", screen.paint(Tone::Attention, &problems.join("\n"))))
}

/// Reports on stderr that a selection of assets may be outdated or incomplete.
pub(super) fn warn(screen: &Screen, summary: &InventorySummary) {
    if summary.is_stale {
        screen.warn("the inventory is stale. See why: plumb inventory summary");
    } else if let Some(text) = unscanned(summary) {
        screen.tell(&text);
    }
    if let Some(text) = unadopted(summary) {
        screen.tell(&text);
    }
}

fn unadopted(summary: &InventorySummary) -> Option<String> {
    let count = summary.workspaces_without_state;
    (count > 0 && summary.counts.unmanaged > 0).then(|| {
        format!(
            "Workspaces without a state in Plumbline: {count}. Resources in other backends appear as unmanaged. \
             Before you import any, plan the workspaces that keep their backend, and adopt the others' states."
        )
    })
}

fn unscanned(summary: &InventorySummary) -> Option<String> {
    match summary.unscanned_scopes {
        0 => summary.scanned_at.is_none().then(|| NO_SCOPES.into()),
        count => Some(format!("Scopes without a complete scan: {count}. Scan now: plumb inventory scan")),
    }
}

pub(super) fn assets(app: &App, page: &Document) -> anyhow::Result<Outcome> {
    let table = Table::new(&["STATUS", "TYPE", "REGION", "ASSET", "WORKSPACE", "DETAIL"]).shrinking("DETAIL");
    app.table(page, table, "No matching assets.", |asset: CloudAsset| {
        let tone = match asset.iac_status {
            IacStatus::Ghost | IacStatus::Drifted => Tone::Bad,
            IacStatus::Codified if asset.stale_reason.is_none() => Tone::Good,
            IacStatus::Codified | IacStatus::Unmanaged | IacStatus::Undetermined => Tone::Attention,
            IacStatus::Ignored | IacStatus::ServiceManaged => Tone::Faint,
        };
        let stale = if asset.stale_reason.is_some() { " (stale)" } else { "" };
        let name =
            asset.tags.get("Name").filter(|_| asset.address.is_none()).map(|name| format!("Name={name}"));
        let details = [name, asset.address, asset.drift_summary, asset.reason, asset.stale_reason];
        [
            app.screen.paint(tone, &format!("{}{stale}", asset.iac_status)),
            asset.asset_type,
            asset.region.unwrap_or_default(),
            asset.asset_id,
            asset.workspace_name.unwrap_or_default(),
            details.into_iter().flatten().collect::<Vec<_>>().join("; "),
        ]
    })
}

pub(super) fn scopes(screen: &Screen, scopes: &[InventoryScope]) -> anyhow::Result<()> {
    let mut table = Table::new(&["ACCOUNT", "REGION", "SOURCE", "ASSETS", "SCANNED", "STATUS"]);
    for scope in scopes {
        let status = match (&scope.stale_reason, scope.is_scanning) {
            (Some(reason), true) => format!("scanning; stale: {reason}"),
            (Some(reason), false) => screen.paint(Tone::Attention, &format!("stale: {reason}")),
            (None, true) => "scanning".into(),
            (None, false) if scope.scanned_at.is_none() => "not scanned".into(),
            (None, false) => screen.paint(Tone::Good, "current"),
        };
        table.row([
            format!("{}{}", scope.account_id, if scope.is_keyless { " (keyless)" } else { "" }),
            scope.region.clone(),
            source(scope.source).into(),
            scope.asset_count.map_or_else(|| "-".into(), |count| count.to_string()),
            ago(scope.scanned_at, Utc::now()),
            status,
        ]);
    }
    table.print(screen, NO_SCOPES, None)
}

fn source(source: ListingSource) -> &'static str {
    match source {
        ListingSource::TaggingApi => "AWS Tagging API (tagged resources only)",
        ListingSource::ResourceExplorer => "AWS Resource Explorer",
        ListingSource::ResourceGraph => "Azure Resource Graph",
        ListingSource::CloudAsset => "Google Cloud Asset Inventory",
    }
}
