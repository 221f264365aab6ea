//! `plumb exception`: one list of everything that is exempt from a rule.

use anyhow::{Context as _, bail};
use chrono::{DateTime, Utc};
use clap::Parser;
use plumbline_core::formats::text::short_id;
use serde::Deserialize;
use uuid::Uuid;

use super::accepted_notices::{self, AcceptArgs};
use super::baselines::{self, BaselineCommand};
use super::{waivers, workspaces};
use crate::api::routes;
use crate::api::views::Workspace;
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, Tone};

/// Manage exceptions to rules, such as waived findings and accepted warnings.
#[derive(Parser)]
#[command(
    name = "exception",
    after_help = "`plumb drift accept` and `plumb inventory ignore create` also create exceptions."
)]
pub(crate) enum ExceptionCommand {
    /// List the exceptions in force, with who made them, why and until when.
    List {
        /// Filter by workspace (name or ID). Includes the waivers of all workspaces.
        #[arg(long)]
        workspace: Option<String>,
        /// Filter by kind.
        #[arg(long, value_parser = ["waiver", "baseline", "accepted_warning", "accepted_addition", "ignore_rule"])]
        kind: Option<String>,
        #[command(flatten)]
        page: PageArgs,
    },
    /// Waive findings of a security scan or policy rule for a limited time (admin only).
    #[command(after_help = waivers::EXAMPLES)]
    Waive(waivers::CreateArgs),
    /// Accept a workspace's existing security scan findings, so that only new ones block.
    #[command(subcommand)]
    Baseline(BaselineCommand),
    /// Accept a run's warnings for its workspace, so that they no longer stop automatic approvals (admin only).
    AcceptWarning(AcceptArgs),
    /// Remove an exception (admin only). For a baseline, removes all accepted findings of its workspace.
    #[command(visible_alias = "remove")]
    Delete {
        /// Exception ID.
        id: Uuid,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
}

#[derive(Deserialize)]
pub(super) struct Exception {
    id: Uuid,
    kind: String,
    workspace_id: Option<String>,
    workspace_name: Option<String>,
    subject: String,
    reason: Option<String>,
    created_by_name: Option<String>,
    expires_at: Option<DateTime<Utc>>,
    ends_soon: bool,
}

impl Exception {
    pub(super) fn table() -> Table {
        Table::new(&["ID", "KIND", "WORKSPACE", "SUBJECT", "BY", "ENDS", "REASON"]).shrinking("REASON")
    }

    pub(super) fn row(self, screen: &Screen) -> [String; 7] {
        let ends = self.expires_at.map_or_else(|| "never".into(), |at| at.format("%Y-%m-%d").to_string());
        [
            short_id(self.id),
            self.kind.replace("notice", "warning"),
            self.workspace_name.unwrap_or_else(|| "all".into()),
            self.subject,
            self.created_by_name.unwrap_or_else(|| "-".into()),
            if self.ends_soon { screen.paint(Tone::Attention, &format!("{ends} (soon)")) } else { ends },
            self.reason.unwrap_or_default(),
        ]
    }
}

pub(crate) async fn run(app: &App, command: ExceptionCommand) -> anyhow::Result<Outcome> {
    match command {
        ExceptionCommand::List { workspace, kind, page } => {
            let mut call = app.client.call(routes::LIST_EXCEPTIONS, []);
            if let Some(workspace) = workspace {
                let found: Workspace = workspaces::get(app, &workspace).await?.read()?;
                call = call.query("workspace_id", Some(found.id));
            }
            let call = call.query("kind", kind.map(|kind| kind.replace("warning", "notice"))).page(&page);
            let found = call.send().await?;
            app.table(&found, Exception::table(), "No exceptions.", |one: Exception| one.row(&app.screen))
        }
        ExceptionCommand::Waive(args) => waivers::create(app, args).await,
        ExceptionCommand::Baseline(command) => baselines::run(app, command).await,
        ExceptionCommand::AcceptWarning(args) => accepted_notices::accept(app, args).await,
        ExceptionCommand::Delete { id, yes } => delete(app, id, yes).await,
    }
}

async fn delete(app: &App, id: Uuid, yes: bool) -> anyhow::Result<Outcome> {
    let found = app.client.call(routes::LIST_EXCEPTIONS, []).find(|one: &Exception| one.id == id).await;
    let Exception { kind, workspace_id, workspace_name, subject, .. } =
        found?.with_context(|| format!("exception {id} not found; see plumb exception list"))?;
    let (id, workspace) = (id.to_string(), workspace_id.unwrap_or_default());
    let name = workspace_name.as_deref().unwrap_or("all workspaces");
    let mut what = format!("the exception for {subject} in {name}");
    let call = match kind.as_str() {
        "waiver" => app.client.call(routes::END_WAIVER, [&id]),
        "accepted_notice" => app.client.call(routes::REVOKE_ACCEPTED_NOTICE, [&id]),
        "accepted_addition" => app.client.call(routes::DELETE_DRIFT_ACCEPTANCE, [&workspace, &id]),
        "ignore_rule" => app.client.call(routes::DELETE_IGNORE_RULE, [&id]),
        "baseline" => {
            what = format!("all accepted findings of {name}");
            app.client.call(routes::CLEAR_BASELINE, [&workspace])
        }
        _ => bail!("cannot remove an exception of the kind {kind}; upgrade the CLI"),
    };
    if app.declines_deletion(yes, &format!("Remove {what}?")).await? {
        return Ok(Outcome::Failed);
    }
    app.report(&call.send().await?, &format!("Removed {what}."))
}
