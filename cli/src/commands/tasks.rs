//! The queue, and waiting for a short task's result.

use chrono::Utc;
use clap::Subcommand;
use serde::Deserialize;
use uuid::Uuid;

use super::watch::reload;
use crate::api::views::Task;
use crate::api::{Document, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago, facts};

/// `plumb tasks …`
#[derive(Debug, Subcommand)]
pub(crate) enum TaskCommand {
    /// List background tasks, newest first.
    List {
        /// Filter by status: queued, running, done, dead (failed permanently), cancelled or superseded.
        #[arg(long)]
        status: Option<String>,
        /// Filter by task kind, such as `run_plan`.
        #[arg(long)]
        kind: Option<String>,
        /// Filter by the ID of the resource that the task works on, or by the short ID of a run or instance.
        #[arg(long)]
        subject: Option<Uuid>,
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show a task with its last error and result.
    Show {
        /// Task ID.
        task: Uuid,
    },
    /// Retry a permanently failed (`dead`) task as a new task.
    Replay {
        /// Task ID.
        task: Uuid,
    },
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: TaskCommand) -> anyhow::Result<Outcome> {
    match command {
        TaskCommand::List { status, kind, subject, page } => {
            let call = app.client.call(routes::LIST_TASKS, []);
            let call = call.query("status", status).query("kind", kind).query("subject_id", subject);
            let tasks = call.page(&page).send().await?;
            list(app, &tasks)
        }
        TaskCommand::Show { task } => {
            let task = app.client.call(routes::GET_TASK, [&task.to_string()]).send().await?;
            app.look_up(&task, &["subject_id"]).await;
            app.show(&task, |screen, task| screen.print(&describe(screen, task)))
        }
        TaskCommand::Replay { task } => {
            let call = app.client.call(routes::REPLAY_TASK, [&task.to_string()]).creates(None);
            let replayed = call.send().await?;
            app.show(&replayed, |screen, started: Started| {
                screen.print(&format!("Queued again as task {}.", started.id()))
            })
        }
    }
}

/// The answer to what starts a task: its id under one of two names.
#[derive(Debug, Deserialize)]
pub(crate) struct Started {
    task_id: Option<String>,
    id: Option<String>,
}

impl Started {
    /// The task's id; empty if the server did not say.
    pub(crate) fn id(&self) -> &str {
        self.task_id.as_deref().or(self.id.as_deref()).unwrap_or_default()
    }
}

/// Prints the ID of a task that the command does not wait for.
pub(super) fn show_started(app: &App, started: &Document) -> anyhow::Result<Outcome> {
    app.show(started, |screen, task: Started| {
        screen.print(&format!("Started task {0}. Result: plumb tasks show {0}", task.id()))
    })
}

/// Waits for a short task and gives the document of its end; a task that did not work is an error.
pub(crate) async fn wait(app: &App, started: &Document, doing: &str) -> anyhow::Result<(Document, Task)> {
    poll(app, started, doing, true).await
}

/// Like [`wait`], but a failed attempt is an error even if the server retries the task.
pub(crate) async fn wait_for_first_attempt(
    app: &App,
    started: &Document,
    doing: &str,
) -> anyhow::Result<(Document, Task)> {
    poll(app, started, doing, false).await
}

async fn poll(
    app: &App,
    started: &Document,
    doing: &str,
    awaits_retries: bool,
) -> anyhow::Result<(Document, Task)> {
    let started: Started = started.read()?;
    let progress = app.screen.progress();
    progress.now(doing);
    let call = app.client.call(routes::GET_TASK, [started.id()]);
    let first = call.clone().send().await?;
    let document =
        reload(&progress, first, call, |task: Task| match (task.status.as_str(), task.last_error) {
            ("done", _) => Ok(None),
            ("queued" | "running", None) => Ok(Some(doing.to_owned())),
            ("queued" | "running", Some(error)) if awaits_retries => {
                Ok(Some(format!("{doing}; retrying after error: {error}")))
            }
            (ended, error) => {
                let why = error.unwrap_or_else(|| format!("the task's status is {ended}"));
                anyhow::bail!("{doing} failed: {why} (see plumb tasks show {})", task.id)
            }
        })
        .await?;
    let task = document.read()?;
    Ok((document, task))
}

fn list(app: &App, tasks: &Document) -> anyhow::Result<Outcome> {
    let now = Utc::now();
    let table = Table::new(&["ID", "KIND", "STATUS", "ATTEMPTS", "CREATED", "ERROR"]).shrinking("ERROR");
    app.table(tasks, table, "No tasks.", |task: Task| {
        [
            task.id,
            task.kind,
            app.screen.status(&task.status),
            format!("{}/{}", task.attempts, task.attempts_max),
            ago(task.created_at, now),
            task.last_error.unwrap_or_default(),
        ]
    })
}

fn describe(screen: &Screen, task: Task) -> String {
    let now = Utc::now();
    let result = task.result.as_ref().and_then(|result| serde_json::to_string_pretty(result).ok());
    facts(&[
        ("task", Some(task.id.clone())),
        ("kind", Some(task.kind.clone())),
        ("subject", Some(screen.named(&task.subject_id))),
        ("status", Some(task.status.clone())),
        ("lease phase", task.lease_phase.clone()),
        ("attempts", Some(format!("{} of {}", task.attempts, task.attempts_max))),
        ("created", Some(ago(task.created_at, now))),
        ("due", task.run_after.map(|at| ago(Some(at), now))),
        ("finished", task.finished_at.map(|at| ago(Some(at), now))),
        ("last error", task.last_error.clone()),
        ("result", result),
    ])
}
