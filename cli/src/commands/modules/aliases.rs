//! A business unit's host aliases.

use anyhow::{Context as _, ensure};
use clap::Subcommand;
use serde::Deserialize;
use serde_json::json;

use super::{Pair, pair};
use crate::api::routes;
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::Table;

#[derive(Debug, Subcommand)]
pub(crate) enum AliasCommand {
    /// List the business unit's host aliases.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Make runs read another service's modules and state from this business unit (admin only).
    #[command(name = "create", visible_alias = "add")]
    Add {
        /// Host and organization, such as app.terraform.io/acme.
        #[arg(value_name = "HOST/ORG", value_parser = pair)]
        alias: Pair,
    },
    /// Remove a host alias (admin only).
    #[command(name = "delete", visible_alias = "remove")]
    Remove {
        /// Host and organization, such as app.terraform.io/acme.
        #[arg(value_name = "HOST/ORG", value_parser = pair)]
        alias: Pair,
    },
}

#[derive(Deserialize)]
struct Alias {
    id: String,
    host: String,
    organization: String,
}

pub(super) async fn run(app: &App, command: AliasCommand) -> anyhow::Result<Outcome> {
    match command {
        AliasCommand::List { page } => {
            let aliases = app.client.call(routes::LIST_HOST_ALIASES, []).page(&page).send().await?;
            app.table(&aliases, Table::new(&["HOST", "ORGANIZATION"]), "No host aliases.", |alias: Alias| {
                [alias.host, alias.organization]
            })
        }
        AliasCommand::Add { alias } => {
            let body = json!({ "host": alias.0, "organization": alias.1 });
            let document =
                app.client.call(routes::CREATE_HOST_ALIAS, []).body(body).creates(None).send().await?;
            app.screen.warn(&redirect_warning(&alias.0));
            app.report(&document, &format!("Runs now resolve {alias} to this business unit."))
        }
        AliasCommand::Remove { alias } => {
            let mut found: Vec<Alias> = app.client.call(routes::LIST_HOST_ALIASES, []).all().await?;
            found.retain(|one| {
                one.host.eq_ignore_ascii_case(&alias.0) && one.organization.eq_ignore_ascii_case(&alias.1)
            });
            ensure!(
                found.len() < 2,
                "several business units have the alias {alias}; specify --business-unit"
            );
            let found = found
                .pop()
                .with_context(|| format!("unknown alias {alias}; see `plumb module alias list`"))?;
            app.client.call(routes::DELETE_HOST_ALIAS, [&found.id]).send().await?;
            app.say(&format!("Removed the alias {alias}."))
        }
    }
}

/// Terraform selects a registry by its host alone.
pub(crate) fn redirect_warning(host: &str) -> String {
    format!(
        "runs send every request for {host} to Plumbline, also those for other organizations. To exempt a \
         workspace, give it a TF_TOKEN_* or TFE_TOKEN variable for that host."
    )
}
