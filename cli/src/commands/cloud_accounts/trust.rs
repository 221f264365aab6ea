//! Prints the policies and commands with which a cloud or Vault trusts the installation. The server renders them.

use anyhow::Context as _;
use clap::Args;
use serde::Deserialize;

use super::kind::{Kind, text};
use crate::api::Document;
use crate::api::routes::Route;
use crate::app::App;
use crate::commands::workspaces;
use crate::outcome::Outcome;

#[derive(Debug, Args)]
pub(crate) struct TrustArgs {
    /// The account's ID in its cloud, its name or its Plumbline ID.
    account: String,
    /// With workload identity, the name or ID of the workspace to trust (default: a placeholder).
    #[arg(long)]
    workspace: Option<String>,
}

#[derive(Deserialize)]
struct Snippets {
    items: Vec<Snippet>,
}

#[derive(Deserialize)]
struct Snippet {
    code: String,
    title: String,
    text: String,
    notes: Vec<String>,
}

impl TrustArgs {
    pub(super) async fn fetch(
        &self,
        app: &App,
        (kind, route): (&Kind, Route<1>),
        principal: Option<&str>,
    ) -> anyhow::Result<Document> {
        let id = text(&kind.find(app, &self.account).await?.read()?, "id");
        let workspace = match &self.workspace {
            Some(name) => Some(workspaces::find_id(app, name).await?),
            None => None,
        };
        app.client
            .call(route, [&id])
            .query("workspace_id", workspace)
            .query("principal", principal)
            .send()
            .await
    }
}

/// Prints every snippet below its title and notes, which are shell comments.
pub(crate) fn show(app: &App, document: &Document, empty: &str) -> anyhow::Result<Outcome> {
    app.show(document, |screen, Snippets { items }| {
        if items.is_empty() {
            screen.note(empty);
            return Ok(());
        }
        let blocks = items.into_iter().map(|Snippet { title, text, notes, .. }| {
            String::from_iter([title].into_iter().chain(notes).map(|line| format!("# {line}\n"))) + &text
        });
        screen.print(&Vec::from_iter(blocks).join("\n\n"))
    })
}

/// Prints only one role's trust policy to stdout. It is JSON with and without `--json`.
pub(super) fn show_policy(app: &App, document: &Document, role: &str) -> anyhow::Result<Outcome> {
    let Snippets { items } = document.read()?;
    let policy = items.into_iter().find(|one| one.code == role);
    let policy = policy.with_context(|| format!("the server returned no policy for the {role} role"))?;
    for note in &policy.notes {
        app.screen.note(note);
    }
    app.screen.print_file(&format!("{}\n", policy.text))?;
    Ok(Outcome::Done)
}
