//! Schedules: runs that begin by themselves.

use chrono::{DateTime, Utc};
use clap::{Args, Subcommand, ValueEnum};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::held_applies::Change;
use crate::api::{Document, given, routes};
use crate::app::App;
use crate::commands::{require_changes, workspaces};
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Table, ago};

/// `plumb schedule …`
#[derive(Debug, Subcommand)]
pub(crate) enum ScheduleCommand {
    /// List schedules with their next run time and last result.
    List {
        /// Filter by workspace (name or ID).
        #[arg(long, short)]
        workspace: Option<String>,
        #[command(flatten)]
        page: PageArgs,
    },
    /// Schedule recurring runs for a workspace.
    #[command(after_help = "Examples:
  plumb schedule create web-prod nightly --run drift --cron '0 3 * * *' --zone Europe/Vienna
  plumb schedule create demo teardown --run destroy --cron '0 19 * * mon-fri' --auto-approve
  plumb schedule create demo rebuild --run apply --cron '0 7 * * mon-fri' --auto-approve")]
    Create(CreateArgs),
    /// Update a schedule. Omitted options keep their values.
    #[command(name = "update", visible_alias = "edit")]
    Edit(EditArgs),
    /// Pause a schedule.
    Pause {
        /// Schedule ID.
        id: Uuid,
        /// Skip the confirmation prompt, which appears only at a terminal and if applies are held.
        #[arg(long, short)]
        yes: bool,
    },
    /// Resume a paused schedule from its next scheduled time.
    Resume {
        /// Schedule ID.
        id: Uuid,
    },
    /// Delete a schedule. Runs that it started continue, but an apply that it approved does not begin.
    Delete {
        /// Schedule ID.
        id: Uuid,
        /// Skip the confirmation prompt, which appears only at a terminal.
        #[arg(long, short)]
        yes: bool,
    },
}

#[derive(Clone, Copy, Debug, Serialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
enum RunType {
    /// Preview changes with a plan-only run.
    Plan,
    /// Check for changes made outside Terraform.
    Drift,
    /// Apply the tracked branch, after approval.
    Apply,
    /// Destroy all resources, after approval.
    Destroy,
}

/// A new schedule.
#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    /// Workspace name or ID.
    workspace: String,
    /// Name of the schedule.
    name: String,
    /// Type of run to start.
    #[arg(long, value_enum)]
    run: RunType,
    /// Cron expression (minute, hour, day of month, month, day of week), or @hourly, @daily, @weekly or @monthly.
    #[arg(long, value_name = "EXPRESSION")]
    cron: String,
    /// IANA time zone, such as Europe/Vienna.
    #[arg(long, default_value = "UTC")]
    zone: String,
    /// Let the schedule approve its own apply or destroy runs (admin only). Gates and approval rules still apply.
    #[arg(long)]
    auto_approve: bool,
}

/// What changes.
#[derive(Debug, Args)]
pub(crate) struct EditArgs {
    /// Schedule ID.
    id: Uuid,
    /// New name of the schedule.
    #[arg(long)]
    name: Option<String>,
    /// New type of run to start.
    #[arg(long, value_enum)]
    run: Option<RunType>,
    /// New cron expression, such as '0 3 * * *'.
    #[arg(long, value_name = "EXPRESSION")]
    cron: Option<String>,
    /// New IANA time zone, such as Europe/Vienna.
    #[arg(long)]
    zone: Option<String>,
    /// Let the schedule approve its own apply or destroy runs (admin only). Pass it again when you change --run.
    #[arg(long)]
    auto_approve: bool,
    /// Stop the schedule from approving its own runs.
    #[arg(long, conflicts_with = "auto_approve")]
    no_auto_approve: bool,
}

#[derive(Deserialize)]
struct Schedule {
    id: String,
    name: String,
    workspace_id: String,
    command: String,
    cron: String,
    time_zone: String,
    #[serde(default)]
    auto_approve: bool,
    next_times: Vec<DateTime<Utc>>,
    last: Option<Last>,
    last_run_status: Option<String>,
}

#[derive(Deserialize)]
struct Last {
    due_at: DateTime<Utc>,
    run_id: Option<String>,
    refusal: Option<String>,
}

impl Schedule {
    fn next(&self) -> String {
        self.next_times.first().map_or_else(|| "paused".into(), |next| ago(Some(*next), Utc::now()))
    }

    fn last(&self) -> String {
        let Some(last) = &self.last else { return "-".into() };
        let what = match (&last.refusal, &last.run_id) {
            (Some(refusal), _) => format!("skipped: {refusal}"),
            (None, Some(run)) => match &self.last_run_status {
                Some(status) => format!("{}: run {run}", status.replace('_', " ")),
                None => format!("run {run}"),
            },
            (None, None) => "-".into(),
        };
        format!("{what} ({})", ago(Some(last.due_at), Utc::now()))
    }
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: ScheduleCommand) -> anyhow::Result<Outcome> {
    match command {
        ScheduleCommand::List { workspace, page } => list(app, workspace, page).await,
        ScheduleCommand::Create(args) => {
            let workspace = workspaces::find_id(app, &args.workspace).await?;
            let body = json!({
                "name": args.name, "command": args.run, "cron": args.cron, "time_zone": args.zone,
                "auto_approve": args.auto_approve.then_some(true),
            });
            let call = app.client.call(routes::CREATE_SCHEDULE, [&workspace]).fields(body);
            tell(app, &call.creates(None).send().await?)
        }
        ScheduleCommand::Edit(args) => {
            if args.no_auto_approve {
                Change::StopSchedule(&args.id.to_string()).name_runs(app).await;
            }
            let body = json!({
                "name": args.name, "command": args.run, "cron": args.cron, "time_zone": args.zone,
                "auto_approve": (args.auto_approve || args.no_auto_approve).then_some(args.auto_approve),
            });
            edit(app, args.id, require_changes(given(body))?).await
        }
        ScheduleCommand::Pause { id, yes } => {
            if Change::StopSchedule(&id.to_string()).is_declined(app, yes).await? {
                return Ok(Outcome::Failed);
            }
            edit(app, id, json!({ "enabled": false })).await
        }
        ScheduleCommand::Resume { id } => edit(app, id, json!({ "enabled": true })).await,
        ScheduleCommand::Delete { id, yes } => {
            Change::StopSchedule(&id.to_string()).name_runs(app).await;
            if app.declines_at_terminal(yes, &format!("Delete schedule {id}?")).await? {
                return Ok(Outcome::Failed);
            }
            app.client.call(routes::DELETE_SCHEDULE, [&id.to_string()]).send().await?;
            app.say("Deleted the schedule.")
        }
    }
}

async fn list(app: &App, workspace: Option<String>, page: PageArgs) -> anyhow::Result<Outcome> {
    let call = match workspace {
        Some(name) => {
            let id = workspaces::find_id(app, &name).await?;
            app.client.call(routes::LIST_WORKSPACE_SCHEDULES, [&id])
        }
        None => app.client.call(routes::LIST_SCHEDULES, []),
    };
    let schedules = call.page(&page).send().await?;
    app.look_up(&schedules, &["workspace_id", "run_id", "refusal"]).await;
    let table = Table::new(&["ID", "NAME", "WORKSPACE", "RUN", "CRON", "NEXT", "LAST"]).shrinking("LAST");
    app.table(&schedules, table, "No schedules.", |one: Schedule| {
        let (next, last) = (one.next(), one.last());
        let times = format!("{} {}", one.cron, one.time_zone);
        let approval = if one.auto_approve { " (auto-approve)" } else { "" };
        [one.id, one.name, one.workspace_id, one.command + approval, times, next, last]
    })
}

async fn edit(app: &App, id: Uuid, body: Value) -> anyhow::Result<Outcome> {
    let id = id.to_string();
    let seen = app.client.call(routes::GET_SCHEDULE, [&id]).send().await?;
    let call = app.client.call(routes::UPDATE_SCHEDULE, [&id]).if_match(&seen).body(body);
    tell(app, &call.send().await?)
}

fn tell(app: &App, document: &Document) -> anyhow::Result<Outcome> {
    app.show(document, |screen, schedule: Schedule| {
        let times: Vec<String> =
            schedule.next_times.iter().map(|time| time.format("%Y-%m-%d %H:%M UTC").to_string()).collect();
        let when =
            if times.is_empty() { "is paused".into() } else { format!("runs at {}", times.join(", ")) };
        screen.print(&format!("The schedule {} {when}; id {}.", schedule.name, schedule.id))
    })
}
