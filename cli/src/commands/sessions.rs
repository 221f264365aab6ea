//! Signing out, and what is signed in.

use chrono::{DateTime, Utc};
use clap::{Args, Subcommand};
use serde::Deserialize;
use uuid::Uuid;

use crate::api::routes;
use crate::api::views::{Me, Session};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Table, ago, facts};

/// `plumb logout`
#[derive(Debug, Args)]
pub(crate) struct LogoutArgs {
    /// End your sessions on all machines.
    #[arg(long)]
    everywhere: bool,
}

/// `plumb session …`
#[derive(Debug, Subcommand)]
pub(crate) enum SessionCommand {
    /// List your sessions, newest first.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// End one of your sessions.
    #[command(name = "delete", visible_alias = "end")]
    End {
        /// Session ID.
        session: Uuid,
    },
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: SessionCommand) -> anyhow::Result<Outcome> {
    match command {
        SessionCommand::List { page } => {
            let sessions = app.client.call(routes::LIST_SESSIONS, []).page(&page).send().await?;
            let headers = ["ID", "CURRENT", "SIGNED IN", "REFRESHED", "ADDRESS", "CLIENT"];
            let table = Table::new(&headers).shrinking("CLIENT");
            let now = Utc::now();
            app.table(&sessions, table, "No sessions.", |session: Session| {
                [
                    session.id,
                    if session.current { "yes" } else { "" }.into(),
                    ago(session.created_at, now),
                    ago(session.refreshed_at, now),
                    session.address.unwrap_or_default(),
                    session.user_agent.unwrap_or_default(),
                ]
            })
        }
        SessionCommand::End { session } => {
            app.client.call(routes::END_SESSION, [&session.to_string()]).send().await?;
            app.say("Ended the session.")
        }
    }
}

/// Ends the session, or every session.
pub(crate) async fn logout(app: &App, args: &LogoutArgs) -> anyhow::Result<Outcome> {
    let was_signed_in = app.client.sign_out(args.everywhere).await?;
    let place = if args.everywhere { " on every machine" } else { "" };
    let text = if was_signed_in { "Signed out of" } else { "Not signed in to" };
    app.say(&format!("{text} {}{place}.", app.server()))
}

/// Who is signed in, with which roles.
pub(crate) async fn whoami(app: &App) -> anyhow::Result<Outcome> {
    if !app.client.has_session() {
        return describe_key(app).await;
    }
    let me = app.client.call(routes::GET_ME, []).send().await?;
    app.show(&me, |screen, me: Me| {
        let name = me.display_name.filter(|name| !name.is_empty()).map(|name| format!(" ({name})"));
        let power = if me.is_superadmin { ", superadmin" } else { "" };
        screen.print(&format!("{}{}{power} at {}", me.email, name.unwrap_or_default(), app.server()))?;
        let mut table = Table::new(&["BUSINESS UNIT", "NAME", "ROLE"]).shrinking("NAME");
        for membership in me.memberships {
            table.row([membership.slug, membership.name, membership.role]);
        }
        table.print(screen, "No role in any business unit.", None)
    })
}

#[derive(Deserialize)]
struct CurrentKey {
    name: String,
    capability: String,
    business_unit: String,
    owner: Option<String>,
    workspace_ids: Option<Vec<String>>,
    expires_at: Option<DateTime<Utc>>,
}

async fn describe_key(app: &App) -> anyhow::Result<Outcome> {
    let key = app.client.call(routes::GET_CURRENT_API_KEY, []).send().await?;
    app.look_up(&key, &["workspace_ids"]).await;
    app.show(&key, |screen, key: CurrentKey| {
        screen.print(&format!("API key {} at {}", key.name, app.server()))?;
        screen.print(&facts(&[
            ("capability", Some(key.capability)),
            ("business unit", Some(key.business_unit)),
            (
                "workspaces",
                Some(key.workspace_ids.map_or_else(|| "all".into(), |ids| screen.named(&ids.join(", ")))),
            ),
            ("owner", key.owner),
            ("expires", key.expires_at.map(|at| at.format("%Y-%m-%d %H:%M UTC").to_string())),
        ]))
    })
}
