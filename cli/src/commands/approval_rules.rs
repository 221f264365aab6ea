//! Approval rules: who must approve which plans.

use clap::{Args, Subcommand};
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use crate::api::routes;
use crate::app::App;
use crate::args::PageArgs;
use crate::commands::workspaces;
use crate::outcome::Outcome;
use crate::output::Table;

/// `plumb approval-rule …`
#[derive(Debug, Subcommand)]
pub enum ApprovalRuleCommand {
    /// List the business unit's approval rules. Without rules, one operator's approval is enough.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Create an approval rule (admin only). It also applies to plans that are already awaiting approval.
    #[command(after_help = "Examples:
  plumb approval-rule create two-for-destroy --risk destroy --approvers 2
  plumb approval-rule create prod --environment prod --not-author --days mon,tue,wed,thu \\
    --from 09:00 --to 16:00 --zone Europe/Vienna")]
    Create(Box<CreateArgs>),
    /// Delete an approval rule (admin only).
    Delete {
        /// Approval rule ID.
        id: Uuid,
    },
}

/// What the rule wants.
#[derive(Debug, Args)]
pub struct CreateArgs {
    /// Name of the approval rule.
    name: String,
    /// Lowest risk class that the rule applies to. From lowest to highest: `no_op`, `tag_only`, `additive`,
    /// `in_place`, `replace`, `destroy`, `iam_widening`, `stateful_destroy`.
    #[arg(long, value_name = "CLASS", default_value = "tag_only")]
    risk: String,
    /// Number of different users who must approve, 1 to 10.
    #[arg(long, value_name = "NUMBER", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=10))]
    approvers: u32,
    /// Do not count an approval from the user who started the run.
    #[arg(long)]
    not_author: bool,
    /// Count only approvals from this user (ID); repeat for more.
    #[arg(long = "by", value_name = "USER")]
    people: Vec<Uuid>,
    /// Apply the rule only to this workspace (name or ID).
    #[arg(long, short)]
    workspace: Option<String>,
    /// Apply the rule only to workspaces in this environment.
    #[arg(long)]
    environment: Option<String>,
    /// Allow approvals only on these days, comma-separated: mon, tue, wed, thu, fri, sat, sun.
    #[arg(long, value_delimiter = ',', requires_all = ["from", "to", "zone"])]
    days: Vec<String>,
    /// Start of the approval window as HH:MM, such as 09:00.
    #[arg(long, requires = "days")]
    from: Option<String>,
    /// End of the approval window as HH:MM. A time before `--from` means the next day.
    #[arg(long, requires = "days")]
    to: Option<String>,
    /// IANA time zone of the approval window, such as Europe/Vienna.
    #[arg(long, requires = "days")]
    zone: Option<String>,
}

#[derive(Deserialize)]
struct ApprovalRule {
    id: String,
    name: String,
    risk_min: String,
    approvers_min: u32,
    not_author: bool,
    environment: Option<String>,
    workspace_id: Option<String>,
    window: Option<Window>,
}

#[derive(Deserialize)]
struct Window {
    days: Vec<String>,
    from: String,
    to: String,
    zone: String,
}

impl ApprovalRule {
    fn place(&self) -> String {
        let places = [&self.environment, &self.workspace_id].into_iter().flatten();
        let places: Vec<&str> = places.map(String::as_str).collect();
        if places.is_empty() { "all workspaces".into() } else { places.join(", ") }
    }

    fn hours(&self) -> String {
        self.window.as_ref().map_or_else(
            || "always".into(),
            |window| format!("{} {}–{} {}", window.days.join(","), window.from, window.to, window.zone),
        )
    }
}

/// Runs one of them.
pub async fn run(app: &App, command: ApprovalRuleCommand) -> anyhow::Result<Outcome> {
    match command {
        ApprovalRuleCommand::List { page } => {
            let rules = app.client.call(routes::LIST_APPROVAL_RULES, []).page(&page).send().await?;
            let table = Table::new(&["ID", "NAME", "MIN RISK", "APPROVERS", "SCOPE", "WINDOW"]);
            app.table(
                &rules,
                table,
                "No approval rules; one operator's approval is enough.",
                |rule: ApprovalRule| {
                    let people = rule.approvers_min.to_string()
                        + if rule.not_author { ", not the author" } else { "" };
                    let (place, hours) = (rule.place(), rule.hours());
                    [rule.id, rule.name, rule.risk_min, people, place, hours]
                },
            )
        }
        ApprovalRuleCommand::Create(args) => create(app, *args).await,
        ApprovalRuleCommand::Delete { id } => {
            app.client.call(routes::DELETE_APPROVAL_RULE, [&id.to_string()]).send().await?;
            app.say("Deleted the approval rule.")
        }
    }
}

async fn create(app: &App, args: CreateArgs) -> anyhow::Result<Outcome> {
    let window = json!({ "days": args.days, "from": args.from, "to": args.to, "zone": args.zone });
    let body = json!({
        "name": args.name, "risk_min": args.risk, "approvers_min": args.approvers,
        "not_author": args.not_author.then_some(true), "environment": args.environment,
        "approvers": (!args.people.is_empty()).then_some(&args.people),
        "workspace_id": workspaces::find_optional_id(app, args.workspace.as_deref()).await?,
        "window": (!args.days.is_empty()).then_some(window),
    });
    let made = app.client.call(routes::CREATE_APPROVAL_RULE, []).fields(body).creates(None).send().await?;
    app.show(&made, |screen, rule: ApprovalRule| {
        screen.print(&format!("Created approval rule {}, id {}.", rule.name, rule.id))
    })
}
