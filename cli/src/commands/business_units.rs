//! Business units.

use chrono::Utc;
use clap::Subcommand;
use serde_json::json;

use super::held_applies::Change;
use crate::api::views::BusinessUnit;
use crate::api::{Document, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Table, ago, confirm};

/// `plumb business-unit …`
#[derive(Debug, Subcommand)]
pub(crate) enum BusinessUnitCommand {
    /// List the business units that you can access.
    List {
        /// List archived business units instead.
        #[arg(long)]
        archived: bool,
        #[command(flatten)]
        page: PageArgs,
    },
    /// Create a business unit (superadmin only).
    Create {
        /// Short identifier used in HTTP headers and Helm release names: lowercase letters, digits and hyphens.
        slug: String,
        /// Display name (default: the slug).
        #[arg(long)]
        name: Option<String>,
    },
    /// Change a business unit's display name (superadmin only). The slug does not change.
    Rename {
        /// Business unit slug or ID.
        unit: String,
        /// New display name.
        #[arg(long)]
        name: String,
    },
    /// Hold applies and instance operations in the queue (admin only). Plans and drift checks continue.
    Freeze {
        /// Business unit slug or ID.
        unit: String,
        /// The reason, which users see on the runs that wait.
        #[arg(long)]
        reason: String,
    },
    /// End a freeze (admin only). Held applies and instance operations start.
    Unfreeze {
        /// Business unit slug or ID.
        unit: String,
        /// Skip the confirmation prompt, which appears only at a terminal and if applies are held.
        #[arg(long, short)]
        yes: bool,
    },
    /// Archive a business unit (superadmin only). Blocks new work and cancels runs that are waiting or planning.
    Archive {
        /// Business unit slug or ID.
        unit: String,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Restore an archived business unit (superadmin only).
    Unarchive {
        /// Business unit slug or ID.
        unit: String,
    },
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: BusinessUnitCommand) -> anyhow::Result<Outcome> {
    match command {
        BusinessUnitCommand::List { archived, page } => {
            let call =
                app.client.call(routes::LIST_BUSINESS_UNITS, []).query("archived", archived.then_some(true));
            let units = call.page(&page).send().await?;
            let table = Table::new(&["ID", "SLUG", "NAME", "FROZEN"]).shrinking("NAME");
            app.table(&units, table, "No business units.", |unit: BusinessUnit| {
                let frozen = unit.frozen.map(|hold| {
                    let (by, reason) = (hold.by.unwrap_or_default(), hold.reason.unwrap_or_default());
                    format!("{} by {by}: {reason}", ago(hold.at, Utc::now()))
                });
                [unit.id, unit.slug, unit.name, frozen.unwrap_or_default()]
            })
        }
        BusinessUnitCommand::Create { slug, name } => {
            let body = json!({ "name": name.as_ref().unwrap_or(&slug), "slug": slug });
            let unit =
                app.client.call(routes::CREATE_BUSINESS_UNIT, []).body(body).creates(None).send().await?;
            tell(app, &unit, "Created")
        }
        BusinessUnitCommand::Rename { unit, name } => {
            let unit = find(app, &unit).await?;
            let body = json!({ "name": name });
            let unit = app.client.call(routes::RENAME_BUSINESS_UNIT, [&unit.id]).body(body).send().await?;
            tell(app, &unit, "Renamed")
        }
        BusinessUnitCommand::Freeze { unit, reason } => {
            let unit = find(app, &unit).await?;
            let call = app.client.call(routes::FREEZE_BUSINESS_UNIT, []).in_unit(&unit.slug);
            tell(app, &call.body(json!({ "reason": reason })).send().await?, "Froze")
        }
        BusinessUnitCommand::Unfreeze { unit, yes } => {
            let unit = find(app, &unit).await?;
            if Change::Unfreeze(&unit.slug).is_declined(app, yes).await? {
                return Ok(Outcome::Failed);
            }
            let call = app.client.call(routes::UNFREEZE_BUSINESS_UNIT, []).in_unit(&unit.slug);
            tell(app, &call.send().await?, "Unfroze")
        }
        BusinessUnitCommand::Archive { unit, yes } => {
            let unit = find(app, &unit).await?;
            let question = format!("Archive {}? Members lose access and runs are cancelled.", unit.slug);
            if !yes && !confirm(&question, "--yes").await? {
                return Ok(Outcome::Failed);
            }
            let unit = app.client.call(routes::ARCHIVE_BUSINESS_UNIT, [&unit.id]).send().await?;
            tell(app, &unit, "Archived")
        }
        BusinessUnitCommand::Unarchive { unit } => {
            let unit = find_in(app, &unit, true).await?;
            let unit = app.client.call(routes::UNARCHIVE_BUSINESS_UNIT, [&unit.id]).send().await?;
            tell(app, &unit, "Unarchived")
        }
    }
}

fn tell(app: &App, unit: &Document, done: &str) -> anyhow::Result<Outcome> {
    app.show(unit, |screen, unit: BusinessUnit| {
        screen.print(&format!("{done} business unit {} ({}), id {}.", unit.slug, unit.name, unit.id))
    })
}

/// The unit in use that has this slug or id.
pub(super) async fn find(app: &App, text: &str) -> anyhow::Result<BusinessUnit> {
    find_in(app, text, false).await
}

/// The specified business unit, or the caller's only one.
pub(super) async fn find_or_only(app: &App, text: Option<&str>) -> anyhow::Result<BusinessUnit> {
    match text {
        Some(text) => find(app, text).await,
        None => app.client.only_business_unit().await?.ok_or_else(|| {
            crate::failure::Usage::error("specify the business unit; see plumb business-unit list")
        }),
    }
}

async fn find_in(app: &App, text: &str, archived: bool) -> anyhow::Result<BusinessUnit> {
    let call = app.client.call(routes::LIST_BUSINESS_UNITS, []).query("archived", archived.then_some(true));
    let found = call.find(|unit: &BusinessUnit| unit.slug == text || unit.id == text).await?;
    let kind = if archived { "archived business unit" } else { "business unit" };
    found.ok_or_else(|| anyhow::anyhow!("{kind} `{text}` not found; see plumb business-unit list"))
}
