//! The cloud inventory: which cloud resources Terraform manages.

mod filters;
mod ignore_rules;
mod imports;
mod scans;
mod view;

use clap::{Args, Subcommand};
use plumbline_core::state_backend::inventory::InventoryScope;

use self::filters::Filters;
use super::export::{self, ListFormat};
use crate::api::{Page, routes};
use crate::app::App;
use crate::outcome::Outcome;

/// `plumb inventory …`
#[derive(Debug, Subcommand)]
pub(crate) enum InventoryCommand {
    /// Show asset counts by class, the codification percentage and any stale scans.
    Summary(Filters),
    /// List cloud assets, most recently discovered first.
    #[command(after_help = "Examples:
  plumb inventory list --status unmanaged --region eu-west-1
  plumb inventory list --tag team=web --csv > assets.csv")]
    List(ListArgs),
    /// List the scanned accounts and regions with the status of their latest scan.
    Scans,
    /// Scan cloud accounts now, and show the result.
    #[command(after_help = "Ctrl-C stops waiting but does not cancel the scans.
Exit codes: 0 all scans completed, 1 a scan failed.")]
    Scan {
        /// AWS account ID, Azure subscription ID or GCP project ID (default: all registered accounts).
        #[arg(long, value_name = "ID")]
        account: Option<String>,
        /// Print the requested scans and exit without waiting for them.
        #[arg(long)]
        no_wait: bool,
    },
    /// Manage rules that exclude assets from the codification percentage.
    #[command(subcommand)]
    Ignore(ignore_rules::IgnoreCommand),
    /// Print Terraform import blocks for unmanaged assets.
    #[command(after_help = "Examples:
  plumb inventory import-blocks arn:aws:s3:::acme-logs > imports.tf
  plumb inventory import-blocks --account 123456789012 --region eu-west-1 --tag team=web > imports.tf
  plumb tf web-prod -- plan -generate-config-out=generated.tf")]
    ImportBlocks(imports::ImportArgs),
}

/// `plumb inventory list`
#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    filters: Filters,
    #[command(flatten)]
    format: ListFormat,
}

/// Runs a `plumb inventory` command.
pub(crate) async fn run(app: &App, command: InventoryCommand) -> anyhow::Result<Outcome> {
    match command {
        InventoryCommand::Summary(filters) => {
            let query = filters.resolve(app).await?;
            app.show(&query.call(app, routes::GET_INVENTORY_SUMMARY).send().await?, view::summary)
        }
        InventoryCommand::List(args) => list(app, args).await,
        InventoryCommand::Scans => {
            let scopes = app.client.call(routes::LIST_INVENTORY_SCANS, []).send().await?;
            app.show(&scopes, |screen, page: Page<InventoryScope>| view::scopes(screen, &page.items))
        }
        InventoryCommand::Scan { account, no_wait } => scans::scan(app, account.as_deref(), no_wait).await,
        InventoryCommand::Ignore(command) => ignore_rules::run(app, command).await,
        InventoryCommand::ImportBlocks(args) => imports::print(app, args).await,
    }
}

async fn list(app: &App, ListArgs { filters, format }: ListArgs) -> anyhow::Result<Outcome> {
    let query = filters.resolve(app).await?;
    // Assets that a failed scan missed have no row to carry a stale reason.
    if !app.screen.json && !app.screen.quiet {
        view::warn(&app.screen, &query.call(app, routes::GET_INVENTORY_SUMMARY).send().await?.read()?);
    }
    let call = query.call(app, routes::LIST_ASSETS);
    if format.csv {
        return export::csv(app, call, view::COLUMNS).await;
    }
    view::assets(app, &call.page(&format.page).send().await?)
}
