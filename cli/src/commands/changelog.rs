//! The changelog of a business unit.

use clap::Subcommand;
use serde_json::json;
use uuid::Uuid;

use super::{repositories, tasks};
use crate::api::routes;
use crate::api::views::ChangelogEntry;
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::Table;

/// `plumb changelog …`
#[derive(Debug, Subcommand)]
pub(crate) enum ChangelogCommand {
    /// List changelog entries, newest first.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Add a manual entry (admin only).
    #[command(name = "create", visible_alias = "add")]
    Add {
        /// Title of the entry.
        title: String,
        /// Description of the change.
        #[arg(long, value_name = "TEXT")]
        body: Option<String>,
        /// URL of a page with details.
        #[arg(long)]
        url: Option<String>,
        /// Date of the change, as YYYY-MM-DD or an RFC 3339 time (default: now).
        #[arg(long)]
        date: Option<String>,
    },
    /// Delete an entry (admin only). A pull request's entry is not added again.
    Delete {
        /// Entry ID.
        id: Uuid,
    },
    /// Add a repository's recently merged pull requests that are missing (admin only).
    Sync {
        /// Repository ID, URL or OWNER/NAME (default: the only repository).
        repo: Option<String>,
    },
}

/// Runs a `plumb changelog` command.
pub(crate) async fn run(app: &App, command: ChangelogCommand) -> anyhow::Result<Outcome> {
    match command {
        ChangelogCommand::List { page } => {
            let entries = app.client.call(routes::LIST_CHANGELOG, []).page(&page).send().await?;
            let table = Table::new(&["ID", "DATE", "SOURCE", "AUTHOR", "TITLE"]).shrinking("TITLE");
            app.table(&entries, table, "No changelog entries.", |entry: ChangelogEntry| {
                let date = entry.date.map(|at| at.format("%Y-%m-%d").to_string()).unwrap_or_default();
                [entry.id, date, entry.source, entry.author.unwrap_or_default(), entry.title]
            })
        }
        ChangelogCommand::Add { title, body, url, date } => {
            let fields = json!({ "title": title, "body": body, "url": url, "date": date });
            let call = app.client.call(routes::CREATE_CHANGELOG_ENTRY, []).fields(fields).creates(None);
            app.show(&call.send().await?, |screen, entry: ChangelogEntry| {
                screen.print(&format!("Added changelog entry {}.", entry.id))
            })
        }
        ChangelogCommand::Delete { id } => {
            let response = app.client.call(routes::DELETE_CHANGELOG_ENTRY, [&id.to_string()]).send().await?;
            app.report(&response, "Deleted the changelog entry.")
        }
        ChangelogCommand::Sync { repo } => {
            let body = json!({ "repository_id": repositories::find_id_or_only(app, repo.as_deref(), "the argument REPO").await? });
            let started = app.client.call(routes::SYNC_CHANGELOG, []).body(body).creates(None).send().await?;
            let (document, task) = tasks::wait(app, &started, "reading merged pull requests").await?;
            let result = task.result.unwrap_or_default();
            app.report(&document, &format!("Changelog entries added: {}.", result["added"]))
        }
    }
}
