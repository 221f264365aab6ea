//! `plumb access`: roles, grants to teams and users, and explanations of a user's access.

use clap::builder::PossibleValuesParser;
use clap::{ArgGroup, Args, Subcommand};
use plumbline_core::platform::grants::Right;
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use super::selector::{Selector, SelectorArgs};
use super::users::{self, Role};
use super::{require_changes, workspaces};
use crate::api::{Document, given, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table};

const RIGHTS_HELP: &str = "Rights:
  plan            Start plan-only runs
  apply           Start applies and destroys, but not approve them; includes plan
  approve         Approve and reject runs, but not start them
  edit_variables  Set and delete the workspace's variables
  read_state      Download state and outputs
plan, apply and approve include reading logs and plan text, and commenting.

Examples:
  plumb access grant create --team web --rights apply,approve --environment dev
  plumb access grant create --user ada@example.com --rights plan --workspace 'web-*' --tag team=web";

#[derive(Debug, Subcommand)]
pub(crate) enum GrantCommand {
    /// List grants, with the number of workspaces that each matches (admin only).
    List {
        /// Only the grants that match this workspace. Roles apply to every workspace: see `plumb user list`.
        #[arg(long, short)]
        workspace: Option<String>,
        #[command(flatten)]
        page: PageArgs,
    },
    /// Create a grant (admin only). Grants only add to a role.
    #[command(after_help = RIGHTS_HELP)]
    Create(CreateArgs),
    /// Update a grant (admin only). Any selector option replaces the whole selector.
    Update(UpdateArgs),
    /// Delete a grant (admin only).
    Delete {
        /// Grant ID.
        id: Uuid,
        /// Skip the confirmation prompt, which appears only at a terminal.
        #[arg(long, short)]
        yes: bool,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum AccessCommand {
    /// Show each permission of a user on a workspace with its source. Only admins can name another user.
    Explain {
        /// Email address or ID of the user.
        user: String,
        /// Workspace name or ID.
        workspace: String,
    },
    /// Set and remove roles, which apply to every workspace. `plumb user list` shows them.
    #[command(subcommand)]
    Role(RoleCommand),
    /// Give teams and users more than their role on selected workspaces.
    #[command(subcommand)]
    Grant(GrantCommand),
}

#[derive(Debug, Subcommand)]
pub(crate) enum RoleCommand {
    /// Give a user a role in a business unit, or superadmin status.
    Set {
        /// User's email address or ID.
        user: String,
        /// Role in the business unit.
        #[arg(required_unless_present = "superadmin")]
        role: Option<Role>,
        /// Business unit (slug or ID; default: the selected or your only business unit).
        #[arg(long, requires = "role")]
        unit: Option<String>,
        /// Give superadmin status (superadmin only).
        #[arg(long)]
        superadmin: bool,
    },
    /// Remove a user's role in a business unit, or their superadmin status.
    Delete {
        /// User's email address or ID.
        user: String,
        /// Business unit (slug or ID; default: the selected or your only business unit).
        #[arg(long)]
        unit: Option<String>,
        /// Remove superadmin status (superadmin only).
        #[arg(long)]
        superadmin: bool,
    },
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("grantee").required(true).args(["team", "user"])))]
pub(crate) struct CreateArgs {
    /// Name of the team that gets the rights.
    #[arg(long, value_name = "NAME")]
    team: Option<String>,
    /// Email address or ID of the user who gets the rights.
    #[arg(long, value_name = "EMAIL")]
    user: Option<String>,
    /// Rights to give, comma-separated.
    #[arg(long, required = true, value_delimiter = ',', value_parser = rights())]
    rights: Vec<String>,
    #[command(flatten)]
    selector: SelectorArgs,
}

#[derive(Debug, Args)]
pub(crate) struct UpdateArgs {
    /// Grant ID.
    id: Uuid,
    /// Rights that replace the current ones, comma-separated.
    #[arg(long, value_delimiter = ',', value_parser = rights())]
    rights: Vec<String>,
    #[command(flatten)]
    selector: SelectorArgs,
}

#[derive(Deserialize)]
struct Grant {
    id: String,
    team: Option<String>,
    user: Option<String>,
    rights: Vec<String>,
    selector: Selector,
    workspace_count: usize,
    examples: Vec<String>,
    warnings: Vec<String>,
}

impl Grant {
    fn grantee(&self) -> String {
        let team = self.team.as_ref().map(|team| format!("team {team}"));
        team.or_else(|| self.user.clone()).unwrap_or_default()
    }
}

#[derive(Deserialize)]
struct Explanation {
    user: String,
    role: Option<String>,
    workspace: String,
    environment: Option<String>,
    restriction: Option<String>,
    permissions: Vec<Permission>,
}

#[derive(Deserialize)]
struct Permission {
    operation: String,
    allowed: bool,
    sources: Vec<Reason>,
    near_misses: Vec<Reason>,
    limit: Option<String>,
}

#[derive(Deserialize)]
struct Reason {
    description: String,
}

pub(crate) async fn run(app: &App, command: AccessCommand) -> anyhow::Result<Outcome> {
    match command {
        AccessCommand::Grant(command) => manage(app, command).await,
        AccessCommand::Role(RoleCommand::Set { user, role, unit, superadmin }) => {
            users::set_role(app, &user, unit, role, superadmin).await
        }
        AccessCommand::Role(RoleCommand::Delete { user, unit, superadmin }) => {
            users::delete_role(app, &user, unit, superadmin).await
        }
        AccessCommand::Explain { user, workspace } => {
            let workspace = workspaces::find_id(app, &workspace).await?;
            let call = app.client.call(routes::EXPLAIN_ACCESS, [&workspace]).query("user", Some(user));
            app.show(&call.send().await?, explain)
        }
    }
}

async fn manage(app: &App, command: GrantCommand) -> anyhow::Result<Outcome> {
    match command {
        GrantCommand::List { workspace, page } => {
            let mut call = app.client.call(routes::LIST_GRANTS, []).page(&page);
            if let Some(workspace) = workspace {
                call = call.query("workspace_id", Some(workspaces::find_id(app, &workspace).await?));
            }
            let grants = call.send().await?;
            let table = Table::new(&["ID", "GRANTEE", "RIGHTS", "SELECTOR", "WORKSPACES"]);
            app.table(&grants, table, "No grants; every member has exactly their role.", |grant: Grant| {
                let (grantee, count) = (grant.grantee(), grant.workspace_count.to_string());
                [grant.id, grantee, grant.rights.join(","), grant.selector.to_string(), count]
            })
        }
        GrantCommand::Create(CreateArgs { team, user, rights, selector }) => {
            let body =
                json!({ "team": team, "user": user, "rights": rights, "selector": selector.required()? });
            let call = app.client.call(routes::CREATE_GRANT, []).fields(body).creates(None);
            report(app, "Created", &call.send().await?)
        }
        GrantCommand::Update(UpdateArgs { id, rights, selector }) => {
            let rights = (!rights.is_empty()).then_some(rights);
            let body = require_changes(given(json!({ "rights": rights, "selector": selector.optional()? })))?;
            let id = id.to_string();
            let seen = app.client.call(routes::GET_GRANT, [&id]).send().await?;
            let call = app.client.call(routes::UPDATE_GRANT, [&id]).if_match(&seen).body(body);
            report(app, "Updated", &call.send().await?)
        }
        GrantCommand::Delete { id, yes } => {
            if app.declines_at_terminal(yes, &format!("Delete grant {id}?")).await? {
                return Ok(Outcome::Failed);
            }
            app.client.call(routes::DELETE_GRANT, [&id.to_string()]).send().await?;
            app.say("Deleted the grant.")
        }
    }
}

fn rights() -> PossibleValuesParser {
    PossibleValuesParser::new(Right::ALL.map(Right::as_str))
}

/// What the rights expose beyond their names.
fn exposures(rights: &[String]) -> impl Iterator<Item = String> {
    let has = |right: Right| rights.iter().any(|one| one == right.as_str());
    let plans = (has(Right::Plan) || has(Right::Apply))
        .then_some("A plan runs code, which can read the workspace's secrets, state and plan credentials.");
    let edits = has(Right::EditVariables).then_some(
        "A variable can redirect a provider or run code, which exposes the workspace's apply credentials.",
    );
    plans.into_iter().chain(edits).map(str::to_owned)
}

fn report(app: &App, verb: &str, document: &Document) -> anyhow::Result<Outcome> {
    app.show(document, |screen, grant: Grant| {
        let (grantee, rights) = (grant.grantee(), grant.rights.join(", "));
        screen.print(&format!("{verb} grant {} for {grantee}: {rights} on {}.", grant.id, grant.selector))?;
        let examples = grant.examples.join(", ");
        let more = if grant.workspace_count > grant.examples.len() { ", ..." } else { "" };
        match grant.workspace_count {
            0 => {}
            1 => screen.print(&format!("1 workspace matches now: {examples}"))?,
            count => screen.print(&format!("{count} workspaces match now: {examples}{more}"))?,
        }
        screen.warn_all(exposures(&grant.rights).chain(grant.warnings));
        Ok(())
    })
}

fn explain(screen: &Screen, access: Explanation) -> anyhow::Result<()> {
    let role = access.role.as_deref().unwrap_or("not a member");
    let environment = access.environment.as_ref().map(|name| format!("@{name}")).unwrap_or_default();
    screen.print(&format!("{} ({role}) on {}{environment}", access.user, access.workspace))?;
    if let Some(restriction) = &access.restriction {
        screen.print(restriction)?;
    }
    let mut table = Table::new(&["PERMISSION", "ALLOWED", "REASON"]);
    for Permission { operation, allowed, sources, near_misses, limit } in access.permissions {
        let mut reasons = sources.into_iter().chain(near_misses).map(|reason| reason.description);
        let first = reasons.next().or(limit).unwrap_or_else(|| "no role or grant gives it".into());
        table.row([operation, if allowed { "yes" } else { "no" }.into(), first]);
        reasons.for_each(|reason| table.row([String::new(), String::new(), reason]));
    }
    table.print(screen, "", None)
}
