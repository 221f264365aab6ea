//! Teams, their direct members and their identity provider groups.

use anyhow::Context as _;
use chrono::{DateTime, Utc};
use clap::Parser;
use plumbline_core::formats::text::bare_email;
use serde::Deserialize;
use serde_json::{Value, json};

use super::lookups::{TEAMS, first_of};
use super::require_changes;
use crate::api::{given, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago, facts};

/// Manage teams and their members.
#[derive(Debug, Parser)]
#[command(name = "team")]
pub(crate) enum TeamCommand {
    /// List the business unit's teams.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show a team's members, the source of each membership, and its groups (admin only).
    Show {
        /// Team name or ID.
        team: String,
    },
    /// Create a team (admin only).
    #[command(after_help = "Examples:
  plumb team create dba --member ada@example.com
  plumb team create payments --group payments-engineers")]
    Create {
        /// Team name: letters, digits, `.`, `_` and `-`.
        name: String,
        /// One-line description.
        #[arg(long)]
        description: Option<String>,
        /// Direct member; repeat for more.
        #[arg(long = "member", value_name = "EMAIL")]
        members: Vec<String>,
        /// Identity provider group whose users are members; repeat for more.
        #[arg(long = "group", value_name = "GROUP")]
        groups: Vec<String>,
    },
    /// Rename a team or change its description (admin only). Grants and approval rules keep referring to it.
    Update {
        /// Team name or ID.
        team: String,
        /// New name.
        #[arg(long)]
        name: Option<String>,
        /// New description; an empty value removes it.
        #[arg(long)]
        description: Option<String>,
    },
    /// Delete a team and its grants (admin only).
    Delete {
        /// Team name or ID.
        team: String,
        /// Do not ask for confirmation.
        #[arg(long, short)]
        yes: bool,
    },
    /// Add users of the business unit to a team (admin only).
    AddMember {
        /// Team name or ID.
        team: String,
        /// Email addresses of the users.
        #[arg(required = true, value_name = "EMAIL")]
        emails: Vec<String>,
    },
    /// Remove a direct member (admin only). Fails if the user stays in the team through a group.
    RemoveMember {
        /// Team name or ID.
        team: String,
        /// Email address of the user.
        email: String,
    },
    /// Make the users of identity provider groups members of a team (admin only).
    AddGroup {
        /// Team name or ID.
        team: String,
        /// Groups as they appear in the provider's groups claim.
        #[arg(required = true, value_name = "GROUP")]
        groups: Vec<String>,
    },
    /// Remove identity provider groups from a team (admin only).
    RemoveGroup {
        /// Team name or ID.
        team: String,
        /// Groups of the team.
        #[arg(required = true, value_name = "GROUP")]
        groups: Vec<String>,
    },
}

#[derive(Deserialize)]
struct Team {
    id: String,
    name: String,
    description: String,
    member_count: u64,
}

#[derive(Deserialize)]
struct Detail {
    #[serde(flatten)]
    team: Team,
    members: Vec<Member>,
    members_omitted: u64,
    groups: Vec<Group>,
    warnings: Vec<Warning>,
}

#[derive(Deserialize)]
struct Member {
    user_id: String,
    email: String,
    is_direct: bool,
    groups: Vec<String>,
    confirmed_at: Option<DateTime<Utc>>,
    is_disabled: bool,
}

#[derive(Deserialize)]
struct Group {
    name: String,
    member_count: u64,
}

#[derive(Deserialize)]
struct Warning {
    message: String,
    user_count: usize,
    users: Vec<String>,
}

pub(crate) async fn run(app: &App, command: TeamCommand) -> anyhow::Result<Outcome> {
    match command {
        TeamCommand::List { page } => {
            let teams = app.client.call(routes::LIST_TEAMS, []).page(&page).send().await?;
            let table = Table::new(&["ID", "NAME", "MEMBERS", "DESCRIPTION"]).shrinking("DESCRIPTION");
            app.table(&teams, table, "No teams.", |team: Team| {
                [team.id, team.name, team.member_count.to_string(), team.description]
            })
        }
        TeamCommand::Show { team } => {
            let team = TEAMS.get(app, &team).await?;
            app.show(&app.client.call(routes::GET_TEAM, [&team.id]).send().await?, print)
        }
        TeamCommand::Create { name, description, members, groups } => {
            let body =
                json!({ "name": name, "description": description, "members": members, "groups": groups });
            app.show(
                &app.client.call(routes::CREATE_TEAM, []).fields(body).creates(None).send().await?,
                print,
            )
        }
        TeamCommand::Update { team, name, description } => {
            update(app, &team, require_changes(given(json!({ "name": name, "description": description })))?)
                .await
        }
        TeamCommand::Delete { team, yes } => {
            let team = TEAMS.get(app, &team).await?;
            if app.declines_deletion(yes, &format!("Delete team {} and its grants?", team.name)).await? {
                return Ok(Outcome::Failed);
            }
            app.client.call(routes::DELETE_TEAM, [&team.id]).send().await?;
            app.say(&format!("Deleted team {}.", team.name))
        }
        TeamCommand::AddMember { team, emails } => update(app, &team, json!({ "add_members": emails })).await,
        TeamCommand::RemoveMember { team, email } => remove_member(app, &team, &email).await,
        TeamCommand::AddGroup { team, groups } => update(app, &team, json!({ "add_groups": groups })).await,
        TeamCommand::RemoveGroup { team, groups } => {
            update(app, &team, json!({ "remove_groups": groups })).await
        }
    }
}

async fn update(app: &App, team: &str, change: Value) -> anyhow::Result<Outcome> {
    let team = TEAMS.get(app, team).await?;
    app.show(&app.client.call(routes::UPDATE_TEAM, [&team.id]).body(change).send().await?, print)
}

async fn remove_member(app: &App, team: &str, email: &str) -> anyhow::Result<Outcome> {
    let team = TEAMS.get(app, team).await?;
    let detail: Detail = app.client.call(routes::GET_TEAM, [&team.id]).send().await?.read()?;
    let email = bare_email(email).to_lowercase();
    let member = detail.members.iter().find(|member| member.email == email);
    let member = member.with_context(|| format!("{email} is not a direct member of team {}", team.name))?;
    app.client.call(routes::REMOVE_TEAM_MEMBER, [&team.id, &member.user_id]).send().await?;
    app.say(&format!("Removed {email} from team {}.", team.name))
}

fn print(screen: &Screen, detail: Detail) -> anyhow::Result<()> {
    let Detail { team, members, members_omitted, groups, warnings } = detail;
    let group = |group: &Group| match group.member_count {
        0 => format!("{} (no user has signed in with this group)", group.name),
        1 => format!("{} (1 user)", group.name),
        count => format!("{} ({count} users)", group.name),
    };
    let groups = Vec::from_iter(groups.iter().map(group)).join("\n");
    let present = |text: String| Some(text).filter(|text| !text.is_empty());
    let facts = facts(&[
        ("team", Some(team.name)),
        ("id", Some(team.id)),
        ("description", present(team.description)),
        ("groups", present(groups)),
    ]);
    screen.print(&facts)?;
    screen.print("")?;
    let mut table = Table::new(&["MEMBER", "SOURCE", "GROUPS CONFIRMED"]);
    for member in members {
        let direct = member.is_direct.then(|| "direct".to_owned());
        let sources = direct.into_iter().chain(member.groups.iter().map(|group| format!("group {group}")));
        let email = member.email + if member.is_disabled { " (disabled)" } else { "" };
        table.row([email, Vec::from_iter(sources).join(", "), ago(member.confirmed_at, Utc::now())]);
    }
    table.print(screen, "No members.", None)?;
    if members_omitted > 0 {
        screen.print(&format!("{members_omitted} more group members are not listed."))?;
    }
    for Warning { message, user_count, users } in warnings {
        screen.print(&format!("\nPossibly missing: {}. {message}", first_of(&users, user_count)))?;
    }
    Ok(())
}
