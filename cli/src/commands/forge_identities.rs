//! Links between users and their accounts on forges.

use clap::Subcommand;
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use crate::api::routes;
use crate::api::views::{ForgeIdentity, ForgeLinkCode};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::Table;

/// `plumb git-host …`
#[derive(Debug, Subcommand)]
pub(crate) enum ForgeCommand {
    /// Link your Git account, and print the comment that confirms the link. Replaces your link on that host.
    #[command(after_help = "Example:
  plumb git-host link github.com ada")]
    Link {
        /// Name of the Git host, such as github.com.
        host: String,
        /// Your username on that host.
        login: String,
    },
    /// List your linked accounts. Admins see the accounts of all users.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Remove the link to a Git account.
    Unlink {
        /// Host name of your own link, or a link ID. Admins can remove any user's link by ID.
        #[arg(value_name = "HOST_OR_ID")]
        link: String,
    },
}

#[derive(Deserialize)]
struct Caller {
    id: String,
}

/// Runs a `plumb git-host` command.
pub(crate) async fn run(app: &App, command: ForgeCommand) -> anyhow::Result<Outcome> {
    match command {
        ForgeCommand::Link { host, login } => {
            let body = json!({ "host": host, "login": login });
            let created = app.client.call(routes::CREATE_FORGE_IDENTITY, []).body(body).send().await?;
            app.show(&created, |screen, link: ForgeLinkCode| {
                screen.note(&format!(
                    "Within an hour, post this comment as {} in any pull request of a connected repository on {}:",
                    link.identity.login, link.identity.host
                ));
                screen.print(&format!("plumb link {}", link.code))
            })
        }
        ForgeCommand::List { page } => {
            let links = app.client.call(routes::LIST_FORGE_IDENTITIES, []).page(&page).send().await?;
            app.look_up(&links, &["user_id"]).await;
            let table = Table::new(&["ID", "HOST", "LOGIN", "STATUS", "USER"]);
            app.table(&links, table, "No linked accounts.", |link: ForgeIdentity| {
                let status = if link.is_confirmed { "confirmed" } else { "unconfirmed" };
                [link.id, link.host, link.login, status.into(), link.user_id]
            })
        }
        ForgeCommand::Unlink { link } => {
            let id = find_id(app, &link).await?;
            let response = app.client.call(routes::DELETE_FORGE_IDENTITY, [&id]).send().await?;
            app.report(&response, "Unlinked the account.")
        }
    }
}

async fn find_id(app: &App, text: &str) -> anyhow::Result<String> {
    if let Ok(id) = text.parse::<Uuid>() {
        return Ok(id.to_string());
    }
    // An admin's list includes the links of other users.
    let caller: Caller = app.client.call(routes::GET_ME, []).send().await?.read()?;
    let mut links: Vec<ForgeIdentity> = app.client.call(routes::LIST_FORGE_IDENTITIES, []).all().await?;
    links.retain(|link| link.user_id == caller.id && link.host.eq_ignore_ascii_case(text));
    match links.as_slice() {
        [] => anyhow::bail!("you have no linked account on {text}; see plumb git-host list"),
        [only] => Ok(only.id.clone()),
        _ => anyhow::bail!(
            "you have links to {text} in several business units; pass --business-unit or a link ID"
        ),
    }
}
