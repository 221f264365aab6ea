//! Approval rules: who must approve which plans.

mod limits;
mod update;
pub(super) mod windows;

use clap::{Args, Subcommand};
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use self::limits::{LimitArgs, RemovalArgs};
use self::windows::{Hours, WindowArgs};
use super::held_applies::Change;
use crate::api::{Document, Page, given, routes};
use crate::app::App;
use crate::commands::lookups::APPROVAL_RULES;
use crate::commands::selector::Selector;
use crate::commands::{rules, users};
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::Table;

/// `plumb approval-rule …`
#[derive(Debug, Subcommand)]
pub(crate) enum ApprovalRuleCommand {
    /// List the business unit's approval rules. Without rules, one approval is enough.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Create an approval rule (admin only). It also applies to plans that are already awaiting approval.
    #[command(after_help = "Examples:
  plumb approval-rule create two-for-destroy --risk destroy --approvers 2
  plumb approval-rule create data --risk stateful_destroy --team dba
  plumb approval-rule create payments --workspace 'pay-*' --tag tier=1 --approvers 2
  plumb approval-rule create prod --environment prod --not-author --days mon,tue,wed,thu \\
    --from 09:00 --to 16:00 --zone Europe/Vienna --other-hours fri=09:00-12:00
  plumb approval-rule create nights --tag tier=1 --days sat --from 22:00 --to 04:00 --zone UTC --early-votes")]
    Create(Box<CreateArgs>),
    /// Delete an approval rule (admin only).
    Delete {
        /// Approval rule name or ID.
        rule: String,
        /// Skip the confirmation prompt, which appears only at a terminal.
        #[arg(long, short)]
        yes: bool,
    },
    /// Show what an approval rule requires, and the workspaces that it covers.
    Show(rules::ShowArgs),
    /// Edit an approval rule (admin only). Omitted settings are unchanged.
    #[command(
        after_help = "The edit also applies to plans that await approval. If such a plan now meets its rules, approve it again.
An approved apply that the time window holds follows the new window, and can begin at once.

Examples:
  plumb approval-rule update data --add-team sre --approvers 2
  plumb approval-rule update data --remove-user ada@example.com --any-time"
    )]
    Update(Box<update::UpdateArgs>),
}

/// What the rule wants.
#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    /// Name of the approval rule.
    name: String,
    /// Lowest risk class that the rule applies to. From lowest to highest: `no_op`, `tag_only`, `additive`,
    /// `in_place`, `replace`, `destroy`, `iam_widening`, `stateful_destroy`.
    #[arg(long, value_name = "CLASS", default_value = "tag_only")]
    risk: String,
    /// Number of different users who must approve, 1 to 10.
    #[arg(long, value_name = "NUMBER", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=10))]
    approvers: u32,
    /// Do not count an approval from the run's author.
    #[arg(long)]
    not_author: bool,
    /// Count only approvals from this user (email address or ID), and from --team; repeat for more.
    #[arg(long = "by", value_name = "USER")]
    people: Vec<String>,
    /// Count only approvals from the members of this team, and from --by; repeat for more.
    #[arg(long = "team", value_name = "TEAM")]
    teams: Vec<String>,
    #[command(flatten)]
    limits: LimitArgs,
    #[command(flatten)]
    window: WindowArgs,
    /// Accept approvals outside the time window too. The apply waits for the window.
    #[arg(long, requires = "days")]
    early_votes: bool,
    /// Save the rule even if its time window never overlaps with that of another rule on some workspace.
    #[arg(long)]
    confirm_windows: bool,
}

#[derive(Deserialize)]
struct ApprovalRule {
    id: Uuid,
    name: String,
    risk_min: String,
    approvers_min: u32,
    not_author: bool,
    #[serde(default)]
    users: Vec<String>,
    #[serde(default)]
    teams: Vec<String>,
    environment: Option<String>,
    workspace_id: Option<String>,
    workspace_name: Option<String>,
    selector: Option<Selector>,
    #[serde(flatten)]
    window: Hours,
    #[serde(default)]
    early_votes: bool,
    obstacle: Option<String>,
    mismatch: Option<String>,
}

impl ApprovalRule {
    fn place(&self) -> String {
        let workspace = self.workspace_name.as_deref().or(self.workspace_id.as_deref());
        let selector =
            self.selector.as_ref().filter(|selector| **selector != Selector::all()).map(Selector::to_string);
        let places: Vec<&str> =
            self.environment.as_deref().into_iter().chain(workspace).chain(selector.as_deref()).collect();
        if places.is_empty() { "all workspaces".into() } else { places.join(", ") }
    }

    fn hours(&self) -> String {
        let early = if self.early_votes { ", early votes" } else { "" };
        self.window.describe().map_or_else(|| "always".into(), |hours| format!("{hours}{early}"))
    }

    fn warn(&self, app: &App) {
        if let Some(mismatch) = &self.mismatch {
            app.screen.warn(&format!("approval rule {} matches no workspace: {mismatch}.", self.name));
        }
        if let Some(obstacle) = &self.obstacle {
            app.screen.warn(&format!("approval rule {} cannot be met: {obstacle}.", self.name));
        }
    }
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: ApprovalRuleCommand) -> anyhow::Result<Outcome> {
    match command {
        ApprovalRuleCommand::List { page } => list(app, &page).await,
        ApprovalRuleCommand::Create(args) => create(app, *args).await,
        ApprovalRuleCommand::Show(args) => rules::show(app, &args, Some("approval_rule")).await,
        ApprovalRuleCommand::Update(args) => update::run(app, *args).await,
        ApprovalRuleCommand::Delete { rule, yes } => {
            let id = APPROVAL_RULES.id(app, &rule).await?;
            Change::ApprovalWindow(&id).name_runs(app).await;
            let question = format!("Delete approval rule {rule}? Plans will no longer need its approvals.");
            if app.declines_at_terminal(yes, &question).await? {
                return Ok(Outcome::Failed);
            }
            app.client.call(routes::DELETE_APPROVAL_RULE, [&id]).send().await?;
            app.say("Deleted the approval rule.")
        }
    }
}

/// Names of the rules that are limited to a workspace. Empty if the rules cannot be listed.
pub(super) async fn names_limited_to(app: &App, workspace_id: &str) -> Vec<String> {
    let rules = app.client.call(routes::LIST_APPROVAL_RULES, []).all::<ApprovalRule>().await;
    let rules = rules.unwrap_or_default().into_iter();
    rules.filter(|rule| rule.workspace_id.as_deref() == Some(workspace_id)).map(|rule| rule.name).collect()
}

/// Such as `team dba or Ada`. Empty if any user can approve. The caller looks up the users first.
pub(super) fn approvers(app: &App, teams: &[String], users: &[String]) -> String {
    let names = &app.screen.names;
    // An API key gets no names of users.
    let knows_members = app.client.has_session() && !names.has_failed();
    let teams = teams.iter().map(|team| format!("team {team}"));
    let user = |id: &String| match names.find(id) {
        Some(name) => name,
        // With the ID, which `--remove-user` needs.
        None if knows_members => format!("a former member ({id})"),
        None => format!("user {id}"),
    };
    Vec::from_iter(teams.chain(users.iter().map(user))).join(" or ")
}

async fn list(app: &App, page: &PageArgs) -> anyhow::Result<Outcome> {
    let document = app.client.call(routes::LIST_APPROVAL_RULES, []).page(page).send().await?;
    let rules = document.read::<Page<ApprovalRule>>()?.items;
    app.look_up(&document, &["users"]).await;
    let table = Table::new(&["ID", "NAME", "MIN RISK", "APPROVERS", "SCOPE", "WINDOW"]);
    let empty = "No approval rules; one approval is enough.";
    let outcome = app.table(&document, table, empty, |rule: ApprovalRule| {
        let from = approvers(app, &rule.teams, &rule.users);
        let from = if from.is_empty() { from } else { format!(" from {from}") };
        let author = if rule.not_author { ", not the author" } else { "" };
        let (people, place, hours) =
            (format!("{}{from}{author}", rule.approvers_min), rule.place(), rule.hours());
        [rule.id.to_string(), rule.name, rule.risk_min, people, place, hours]
    })?;
    for rule in &rules {
        rule.warn(app);
    }
    Ok(outcome)
}

async fn create(app: &App, args: CreateArgs) -> anyhow::Result<Outcome> {
    let users = user_ids(app, &args.people).await?;
    let mut body = args.limits.fields(app, &RemovalArgs::default(), None).await?;
    body.extend(args.window.fields()?);
    body.extend(given(json!({
        "name": args.name, "risk_min": args.risk, "approvers_min": args.approvers,
        "not_author": args.not_author.then_some(true),
        "approvers": (!users.is_empty()).then_some(&users),
        "teams": (!args.teams.is_empty()).then_some(&args.teams),
        "confirm_windows": args.confirm_windows.then_some(true),
        "early_votes": args.early_votes.then_some(true),
    })));
    let made =
        app.client.call(routes::CREATE_APPROVAL_RULE, []).fields(body.into()).creates(None).send().await?;
    tell(app, &made, "Created")
}

fn tell(app: &App, document: &Document, done: &str) -> anyhow::Result<Outcome> {
    let rule: ApprovalRule = document.read()?;
    let outcome = app.report(document, &format!("{done} approval rule {}, id {}.", rule.name, rule.id))?;
    rule.warn(app);
    Ok(outcome)
}

async fn user_ids(app: &App, users: &[String]) -> anyhow::Result<Vec<String>> {
    let mut ids = Vec::new();
    for user in users {
        ids.push(users::find_id(app, user).await?);
    }
    Ok(ids)
}
