//! People, for those who administer them.

use std::str::FromStr;

use anyhow::Context as _;
use chrono::{DateTime, Utc};
use clap::{Args, Subcommand, ValueEnum};
use plumbline_core::formats::text::bare_email;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::doctor::is_unavailable_to_caller;
use super::{business_units, passwords};
use crate::api::views::{Invite, User};
use crate::api::{Document, Page, routes};
use crate::app::App;
use crate::failure::Usage;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Table, ago, confirm, facts};

/// `plumb user …`
#[derive(Debug, Subcommand)]
pub(crate) enum UserCommand {
    /// List the users in your business units. Superadmins see all users.
    List {
        /// Filter by email address.
        #[arg(long, value_name = "ADDRESS")]
        email: Option<String>,
        /// Filter by text contained in the name or email address.
        #[arg(long, short, value_name = "TEXT")]
        search: Option<String>,
        /// Filter by business unit (slug or ID).
        #[arg(long, value_name = "UNIT")]
        unit: Option<String>,
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show a user and their roles.
    Show {
        /// User's email address or ID.
        user: String,
    },
    /// Create a user with a temporary password that they must change at first sign-in.
    #[command(
        after_help = "Prompts for the password unless you pass --password-stdin or set PLUMB_NEW_PASSWORD.

Example:
  plumb user create ada@example.com --member payments=operator"
    )]
    Create {
        /// Email address of the new user.
        email: String,
        #[command(flatten)]
        new: NewUserArgs,
        /// Read the password from the first line of stdin.
        #[arg(long)]
        password_stdin: bool,
    },
    /// Invite a new user, or issue a new invitation to an existing user.
    #[command(
        after_help = "Prints a one-time link and its token. Anyone with either can set the password, so share them only with that user.

Example:
  plumb user invite ada@example.com --member payments=operator"
    )]
    Invite {
        /// Email address, or the ID of an existing user.
        user: String,
        #[command(flatten)]
        new: NewUserArgs,
        /// Revoke the user's pending invitation instead.
        #[arg(long, conflicts_with_all = ["name", "members", "superadmin"])]
        revoke: bool,
    },
    /// Disable a user and end their sessions immediately.
    Disable {
        /// User's email address or ID.
        user: String,
    },
    /// Re-enable a disabled user.
    Enable {
        /// User's email address or ID.
        user: String,
    },
    /// Delete a user. Their actions remain in the audit log under their ID.
    Delete {
        /// User's email address or ID.
        user: String,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Set a temporary password for a user and end their sessions immediately.
    SetPassword {
        /// User's email address or ID.
        user: String,
        /// Read the password from the first line of stdin.
        #[arg(long)]
        password_stdin: bool,
    },
    /// End all sessions of a user.
    EndSessions {
        /// User's email address or ID.
        user: String,
    },
    /// Unlink a user from their identity at the provider, and end their sessions (superadmin only).
    #[command(
        after_help = "The next single sign-on with the user's email address gets the account, with its roles, grants and API keys."
    )]
    Unlink {
        /// User's email address or ID.
        user: String,
    },
}

/// What somebody new gets.
#[derive(Debug, Args)]
pub(crate) struct NewUserArgs {
    /// Display name of the user.
    #[arg(long)]
    name: Option<String>,
    /// Role to grant, with the slug or ID of its business unit (default: your only business unit); repeat for more.
    #[arg(long = "member", value_name = "[UNIT=]ROLE")]
    members: Vec<Member>,
    /// Grant superadmin status (superadmin only).
    #[arg(long)]
    superadmin: bool,
}

/// What somebody may do in a business unit.
#[derive(Clone, Copy, Debug, Serialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Role {
    /// Read-only access.
    Viewer,
    /// Start and approve runs.
    Operator,
    /// Manage settings and users.
    Admin,
}

/// A unit and a role in it.
#[derive(Clone, Debug)]
struct Member {
    unit: Option<String>,
    role: Role,
}

impl FromStr for Member {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (unit, role) =
            text.split_once('=').map_or((None, text), |(unit, role)| (Some(unit.into()), role));
        let role = Role::from_str(role, false)
            .map_err(|error| format!("{error}; expected UNIT=ROLE, such as payments=operator"))?;
        Ok(Self { unit, role })
    }
}

#[derive(Deserialize)]
struct SignOn {
    signed_on_at: Option<DateTime<Utc>>,
    groups: Vec<String>,
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: UserCommand) -> anyhow::Result<Outcome> {
    match command {
        UserCommand::List { email, search, unit, page } => list(app, email, search, unit, page).await,
        UserCommand::Show { user } => show(app, &user).await,
        UserCommand::Create { email, new, password_stdin } => {
            let password = passwords::new(password_stdin)?;
            let made = create(app, &email, &new, Some(password)).await?;
            tell(app, &made, "Created")
        }
        UserCommand::Invite { user, revoke: true, .. } => {
            let id = find_id(app, &user).await?;
            app.client.call(routes::REVOKE_INVITE, [&id]).send().await?;
            app.say("Revoked the invitation.")
        }
        UserCommand::Invite { user, new, revoke: false } => invite(app, &user, &new).await,
        UserCommand::Disable { user } => {
            let id = find_id(app, &user).await?;
            tell(app, &app.client.call(routes::DISABLE_USER, [&id]).send().await?, "Disabled")
        }
        UserCommand::Enable { user } => {
            let id = find_id(app, &user).await?;
            tell(app, &app.client.call(routes::ENABLE_USER, [&id]).send().await?, "Enabled")
        }
        UserCommand::Delete { user, yes } => {
            let id = find_id(app, &user).await?;
            if !yes && !confirm(&format!("Delete {user} and all their roles and sessions?"), "--yes").await? {
                return Ok(Outcome::Failed);
            }
            app.client.call(routes::DELETE_USER, [&id]).send().await?;
            app.say(&format!("Deleted {user}."))
        }
        UserCommand::SetPassword { user, password_stdin } => {
            let id = find_id(app, &user).await?;
            let body = json!({ "password": passwords::new(password_stdin)? });
            app.client.call(routes::SET_PASSWORD, [&id]).body(body).send().await?;
            app.say(&format!("{user} must change this password when they sign in."))
        }
        UserCommand::Unlink { user } => {
            let id = find_id(app, &user).await?;
            app.client.call(routes::UNLINK_USER, [&id]).send().await?;
            app.say(&format!("Unlinked {user}. The next single sign-on with that address gets the account."))
        }
        UserCommand::EndSessions { user } => {
            let id = find_id(app, &user).await?;
            app.client.call(routes::END_USER_SESSIONS, [&id]).send().await?;
            app.say(&format!("Ended all sessions of {user}."))
        }
    }
}

async fn show(app: &App, user: &str) -> anyhow::Result<Outcome> {
    let id = find_id(app, user).await?;
    let user = app.client.call(routes::GET_USER, [&id]).send().await?;
    let mut sign_on = None;
    if user.read::<Value>()?["auth_provider"] == "oidc" {
        match app.client.call(routes::GET_USER_SIGN_ON, [&id]).send().await {
            Err(error) if is_unavailable_to_caller(&error) => {}
            response => sign_on = Some(response?.read()?),
        }
    }
    app.show(&user, |screen, user: User| screen.print(&card(&user, sign_on.as_ref())))
}

async fn list(
    app: &App,
    email: Option<String>,
    search: Option<String>,
    unit: Option<String>,
    page: PageArgs,
) -> anyhow::Result<Outcome> {
    let unit = match unit {
        Some(unit) => Some(business_units::find(app, &unit).await?.id),
        None => None,
    };
    let call = app.client.call(routes::LIST_USERS, []).query("email", email).query("business_unit_id", unit);
    let users = call.query("q", search).page(&page).send().await?;
    let table = Table::new(&["ID", "EMAIL", "NAME", "STATUS", "ROLES"]).shrinking("ROLES");
    app.table(&users, table, "No users.", |user: User| {
        let (status, roles) = (status(&user), roles(&user));
        [user.id, user.email, user.display_name.unwrap_or_default(), status.into(), roles]
    })
}

async fn create(
    app: &App,
    email: &str,
    new: &NewUserArgs,
    password: Option<String>,
) -> anyhow::Result<Document> {
    let mut memberships = Vec::new();
    for member in &new.members {
        memberships.push(membership(app, member.unit.as_deref(), member.role).await?);
    }
    let body = json!({
        "email": email, "memberships": memberships, "is_superadmin": new.superadmin,
        "display_name": new.name, "password": password,
    });
    app.client.call(routes::CREATE_USER, []).fields(body).creates(None).send().await
}

async fn invite(app: &App, text: &str, new: &NewUserArgs) -> anyhow::Result<Outcome> {
    let id = match find(app, text).await? {
        Some(id) if new.name.is_none() && new.members.is_empty() && !new.superadmin => id,
        Some(_) => {
            return Err(Usage::error(format!(
                "user {text} already exists; invite them without --name, --member and --superadmin, and change roles with plumb access role set"
            )));
        }
        None => create(app, text, new, None).await?.read::<User>()?.id,
    };
    let invite = app.client.call(routes::INVITE_USER, [&id]).send().await?;
    app.show(&invite, |screen, invite: Invite| {
        let link = invite.url.map_or_else(|| " ".to_owned(), |url| format!("\nLink: {url}\n"));
        // Scripts read the token from the last line.
        screen.print(&format!("Invited {text}.{link}The token is shown only once:\n{}", invite.token))?;
        screen.note(
            "Anyone who has the link or the token can set the password. Send it over a trusted channel.",
        );
        let until = ago(invite.expires_at, Utc::now());
        screen.note(&format!(
            "Expires {until}. To accept, open the link or run: plumb accept-invite --server {}",
            app.server()
        ));
        Ok(())
    })
}

pub(super) async fn set_role(
    app: &App,
    user: &str,
    unit: Option<String>,
    role: Option<Role>,
    superadmin: bool,
) -> anyhow::Result<Outcome> {
    let mut body = json!({ "is_superadmin": superadmin.then_some(true) });
    if let Some(role) = role {
        body["add_memberships"] = json!([membership(app, unit.as_deref(), role).await?]);
    }
    update(app, user, body).await
}

pub(super) async fn delete_role(
    app: &App,
    user: &str,
    unit: Option<String>,
    superadmin: bool,
) -> anyhow::Result<Outcome> {
    let mut body = json!({ "is_superadmin": superadmin.then_some(false) });
    if unit.is_some() || !superadmin {
        body["remove_memberships"] = json!([business_units::find_or_only(app, unit.as_deref()).await?.id]);
    }
    update(app, user, body).await
}

async fn update(app: &App, user: &str, body: Value) -> anyhow::Result<Outcome> {
    let id = find_id(app, user).await?;
    let after = app.client.call(routes::UPDATE_USER, [&id]).fields(body).send().await?;
    app.show(&after, |screen, user: User| screen.print(&card(&user, None)))
}

async fn membership(app: &App, unit: Option<&str>, role: Role) -> anyhow::Result<Value> {
    let unit = business_units::find_or_only(app, unit).await?;
    Ok(json!({ "business_unit_id": unit.id, "role": role }))
}

/// The id of somebody who is named by id or e-mail.
pub(super) async fn find_id(app: &App, text: &str) -> anyhow::Result<String> {
    find(app, text).await?.with_context(|| format!("user {text} not found; see plumb user list"))
}

async fn find(app: &App, text: &str) -> anyhow::Result<Option<String>> {
    if text.parse::<Uuid>().is_ok() {
        return Ok(Some(text.into()));
    }
    // The text as typed comes first: a stored address can have the form `Name <address>`.
    for email in std::iter::once(text).chain(Some(bare_email(text)).filter(|bare| *bare != text)) {
        let found = app.client.call(routes::LIST_USERS, []).query("email", Some(email)).send().await?;
        if let Some(user) = found.read::<Page<User>>()?.items.pop() {
            return Ok(Some(user.id));
        }
    }
    Ok(None)
}

fn tell(app: &App, user: &Document, done: &str) -> anyhow::Result<Outcome> {
    app.show(user, |screen, user: User| screen.print(&format!("{done} {}, id {}.", user.email, user.id)))
}

fn card(user: &User, sign_on: Option<&SignOn>) -> String {
    let groups = |last: &SignOn| if last.groups.is_empty() { "none".into() } else { last.groups.join(", ") };
    facts(&[
        ("user", Some(user.email.clone())),
        ("id", Some(user.id.clone())),
        ("name", user.display_name.clone()),
        ("status", Some(status(user).into())),
        ("roles", Some(roles(user)).filter(|roles| !roles.is_empty())),
        ("signed on", sign_on.map(|last| ago(last.signed_on_at, Utc::now()))),
        ("groups", sign_on.map(groups)),
    ])
}

fn status(user: &User) -> &'static str {
    if user.is_suspended {
        "suspended"
    } else if user.disabled_at.is_some() {
        "disabled"
    } else if user.invite_expires_at.is_some() {
        "invited"
    } else if user.must_change_password {
        "must change password"
    } else {
        "active"
    }
}

fn roles(user: &User) -> String {
    let superadmin = user.is_superadmin.then(|| "superadmin".to_owned());
    let memberships = user.memberships.iter().map(|member| format!("{}={}", member.slug, member.role));
    superadmin.into_iter().chain(memberships).collect::<Vec<_>>().join(" ")
}
