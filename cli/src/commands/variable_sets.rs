//! Variable sets.

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{require_changes, workspaces};
use crate::api::views::{Attachment, VariableSet};
use crate::api::{Page, given, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Table, facts};

/// `plumb variable-set …`
#[derive(Debug, Subcommand)]
pub(crate) enum VariableSetCommand {
    /// List variable sets.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show a variable set and its workspaces. To list its variables, use `plumb var list --variable-set NAME`.
    Show {
        /// Variable set name or ID.
        set: String,
    },
    /// Create a variable set (admin only).
    Create {
        /// Name of the variable set.
        name: String,
        #[command(flatten)]
        fields: Fields,
    },
    /// Update a variable set (admin only). Omitted options keep their values.
    Update {
        /// Variable set name or ID.
        set: String,
        /// New name of the variable set.
        #[arg(long)]
        name: Option<String>,
        #[command(flatten)]
        fields: Fields,
    },
    /// Delete a variable set and its variables (admin only).
    Delete {
        /// Variable set name or ID.
        set: String,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Attach a variable set to a workspace (admin only).
    Attach {
        /// Variable set name or ID.
        set: String,
        /// Workspace name or ID.
        workspace: String,
    },
    /// Detach a variable set from a workspace (admin only).
    Detach {
        /// Variable set name or ID.
        set: String,
        /// Workspace name or ID.
        workspace: String,
    },
}

/// What can be said about a set.
#[derive(Debug, Args)]
pub(crate) struct Fields {
    /// Description; an empty string removes it.
    #[arg(long)]
    description: Option<String>,
    /// Priority, 0 to 1000 (default for a new set: 0). If two sets define the same key, the higher priority wins.
    #[arg(long, value_name = "N")]
    priority: Option<u16>,
    /// Whether the set applies to every workspace in the business unit (default for a new set: false).
    #[arg(long, value_name = "BOOL")]
    all_workspaces: Option<bool>,
}

impl Fields {
    fn named(&self, name: Option<String>) -> Value {
        json!({
            "name": name, "description": self.description, "priority": self.priority,
            "all_workspaces": self.all_workspaces,
        })
    }
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: VariableSetCommand) -> anyhow::Result<Outcome> {
    match command {
        VariableSetCommand::List { page } => list(app, page).await,
        VariableSetCommand::Show { set } => show(app, &set).await,
        VariableSetCommand::Create { name, fields } => {
            let body = fields.named(Some(name));
            let call = app.client.call(routes::CREATE_VARIABLE_SET, []).fields(body).creates(None);
            app.show(&call.send().await?, |screen, set: VariableSet| {
                screen.print(&format!("Created variable set {}, id {}.", set.name, set.id))?;
                screen.note(&format!("Next: plumb var set KEY VALUE --variable-set {}", set.name));
                Ok(())
            })
        }
        VariableSetCommand::Update { set, name, fields } => update(app, &set, name, &fields).await,
        VariableSetCommand::Delete { set, yes } => delete(app, &set, yes).await,
        VariableSetCommand::Attach { set, workspace } => {
            let (set, id) = (find(app, &set).await?, workspaces::find_id(app, &workspace).await?);
            app.client.call(routes::ATTACH_VARIABLE_SET, [&set.id, &id]).send().await?;
            app.say(&format!("Attached {} to workspace {workspace}.", set.name))
        }
        VariableSetCommand::Detach { set, workspace } => {
            let (set, id) = (find(app, &set).await?, workspaces::find_id(app, &workspace).await?);
            app.client.call(routes::DETACH_VARIABLE_SET, [&set.id, &id]).send().await?;
            app.say(&format!("Detached {} from workspace {workspace}.", set.name))
        }
    }
}

async fn list(app: &App, page: PageArgs) -> anyhow::Result<Outcome> {
    let sets = app.client.call(routes::LIST_VARIABLE_SETS, []).page(&page).send().await?;
    let table = Table::new(&["ID", "NAME", "PRIORITY", "WORKSPACES", "DESCRIPTION"]).shrinking("DESCRIPTION");
    app.table(&sets, table, "No variable sets.", |set: VariableSet| {
        let reach = if set.all_workspaces { "all" } else { "attached" };
        let description = set.description.unwrap_or_default();
        [set.id, set.name, set.priority.to_string(), reach.into(), description]
    })
}

async fn show(app: &App, text: &str) -> anyhow::Result<Outcome> {
    let id = find(app, text).await?.id;
    let document = app.client.call(routes::GET_VARIABLE_SET, [&id]).send().await?;
    let attached = app.client.call(routes::LIST_VARIABLE_SET_WORKSPACES, [&id]).send().await?;
    let attached: Page<Attachment> = attached.read()?;
    let more = if attached.next_cursor.is_some() { ", and more" } else { "" };
    let names: Vec<String> = attached.items.into_iter().map(|one| one.workspace_name).collect();
    app.show(&document, |screen, set: VariableSet| {
        screen.print(&facts(&[
            ("variable set", Some(set.name)),
            ("id", Some(set.id)),
            ("priority", Some(set.priority.to_string())),
            ("all workspaces", Some(set.all_workspaces.to_string())),
            ("attached to", (!names.is_empty()).then(|| format!("{}{more}", names.join(", ")))),
            ("description", set.description),
        ]))
    })
}

async fn update(app: &App, text: &str, name: Option<String>, fields: &Fields) -> anyhow::Result<Outcome> {
    let body = require_changes(given(fields.named(name)))?;
    let id = find(app, text).await?.id;
    let seen = app.client.call(routes::GET_VARIABLE_SET, [&id]).send().await?;
    let call = app.client.call(routes::UPDATE_VARIABLE_SET, [&id]).if_match(&seen).body(body);
    app.show(&call.send().await?, |screen, set: VariableSet| {
        screen.print(&format!("Updated variable set {}.", set.name))
    })
}

async fn delete(app: &App, text: &str, yes: bool) -> anyhow::Result<Outcome> {
    let set = find(app, text).await?;
    let question = format!("Delete the variable set {} and its variables?", set.name);
    if app.declines_deletion(yes, &question).await? {
        return Ok(Outcome::Failed);
    }
    app.client.call(routes::DELETE_VARIABLE_SET, [&set.id]).send().await?;
    app.say(&format!("Deleted the variable set {}.", set.name))
}

/// The set with this name or id.
pub(super) async fn find(app: &App, text: &str) -> anyhow::Result<VariableSet> {
    if let Ok(id) = text.parse::<Uuid>() {
        return app.client.call(routes::GET_VARIABLE_SET, [&id.to_string()]).send().await?.read();
    }
    let call = app.client.call(routes::LIST_VARIABLE_SETS, []);
    let found = call.find(|set: &VariableSet| set.name == text).await?;
    found.ok_or_else(|| anyhow::anyhow!("variable set `{text}` not found; see plumb variable-set list"))
}
