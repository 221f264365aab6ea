//! Terraform state.

mod exports;
mod push;

use std::path::PathBuf;

use chrono::Utc;
use clap::Subcommand;
use plumbline_core::formats::text::shell_word;
use uuid::Uuid;

use super::{state_locks, workspaces};
use crate::api::routes::{self, Route};
use crate::api::views::{QuarantinedState, StateDiff, StateVersion};
use crate::api::{Page, save};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, Tone, ago, bytes, confirm, facts};

/// `plumb state …`
#[derive(Subcommand)]
pub(crate) enum StateCommand {
    /// List the versions of a workspace's state, newest first.
    #[command(alias = "history")]
    Versions {
        /// Workspace name or ID.
        workspace: String,
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show the metadata of a state version.
    Show {
        /// State version ID.
        version: Uuid,
    },
    /// Download a workspace's state. It may contain secrets, so access is recorded in the audit log.
    #[command(after_help = "Examples:
  plumb state pull web-prod -o web-prod.tfstate
  plumb state pull web-prod | jq '.resources | length'")]
    Pull {
        /// Workspace name or ID.
        workspace: String,
        /// State version ID (default: the current version).
        #[arg(long, value_name = "ID")]
        version: Option<Uuid>,
        /// File to write, or `-` for stdout.
        #[arg(long, short, value_name = "FILE", default_value = "-")]
        output: PathBuf,
    },
    /// Upload a state file of any size as a workspace's current state.
    Push(push::PushArgs),
    /// Force-release a state lock (admin only). Fails if the executor that holds the lock may still be running.
    #[command(after_help = state_locks::RELEASE_HELP)]
    ForceUnlock {
        /// Workspace name or ID.
        workspace: String,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Show the resources and outputs that changed in a state version.
    #[command(after_help = "Examples:
  plumb state diff web-prod                # the last two versions
  plumb state diff web-prod:12 --against 9")]
    Diff {
        /// State version ID.
        version: Uuid,
        /// ID of the state version to compare with (default: the previous version).
        #[arg(long, value_name = "ID")]
        against: Option<Uuid>,
    },
    /// Roll back to an earlier state version. The infrastructure is not changed.
    Rollback {
        /// ID of the state version to restore.
        version: Uuid,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Manage quarantined states, which were written without the lock or could not be saved.
    #[command(subcommand)]
    Quarantine(QuarantineCommand),
    /// Allow the next state upload to have a different lineage (admin only), so that you can push an unrelated state.
    AcceptNextLineage {
        /// Workspace name or ID.
        workspace: String,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Download every state of a business unit, with the steps to continue without Plumbline.
    #[command(after_help = exports::HELP)]
    Export(exports::ExportArgs),
    /// Download the last state of a deleted workspace, until retention removes it (admin only).
    PullDeleted {
        /// ID of the deleted workspace, from `plumb audit list --action workspace.delete`.
        workspace: Uuid,
        /// File to write, or `-` for stdout.
        #[arg(long, short, value_name = "FILE", default_value = "-")]
        output: PathBuf,
    },
    /// Show who holds a workspace's state lock.
    ShowLock {
        /// Workspace name or ID.
        workspace: String,
    },
}

/// `plumb state quarantine …`
#[derive(Subcommand)]
pub(crate) enum QuarantineCommand {
    /// List the quarantined states of a workspace.
    List {
        /// Workspace name or ID.
        workspace: String,
    },
    /// Make a quarantined state the workspace's current state.
    Promote {
        /// Quarantined state ID.
        quarantined: Uuid,
    },
    /// Discard a quarantined state permanently.
    Discard {
        /// Quarantined state ID.
        quarantined: Uuid,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Download a quarantined state. It may contain secrets, so access is recorded in the audit log.
    Pull {
        /// Quarantined state ID.
        quarantined: Uuid,
        /// File to write, or `-` for stdout.
        #[arg(long, short, value_name = "FILE", default_value = "-")]
        output: PathBuf,
    },
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: StateCommand) -> anyhow::Result<Outcome> {
    match command {
        StateCommand::Versions { workspace, page } => {
            let id = workspaces::find_id(app, &workspace).await?;
            let versions = app.client.call(routes::LIST_STATE_VERSIONS, [&id]).page(&page).send().await?;
            app.look_up(&versions, &["run_id"]).await;
            app.show(&versions, table)
        }
        StateCommand::Show { version } => {
            let version = app.client.call(routes::GET_STATE_VERSION, [&version.to_string()]).send().await?;
            app.look_up(&version, &["workspace_id", "run_id", "created_by"]).await;
            app.show(&version, |screen, version: StateVersion| {
                screen.print(&screen.named(&describe(&version)))
            })
        }
        StateCommand::Pull { workspace, version, output } => pull(app, &workspace, version, output).await,
        StateCommand::Push(args) => push::push(app, &args).await,
        StateCommand::ForceUnlock { workspace, yes } => state_locks::release(app, &workspace, yes).await,
        StateCommand::Diff { version, against } => {
            let call = app.client.call(routes::DIFF_STATE_VERSION, [&version.to_string()]);
            let diff = call.query("against", against).send().await?;
            app.show(&diff, |screen, diff: StateDiff| print_diff(screen, &diff))
        }
        StateCommand::ShowLock { workspace } => state_locks::show(app, &workspace).await,
        StateCommand::Export(args) => exports::run(app, args).await,
        StateCommand::PullDeleted { workspace, output } => {
            download(app, routes::DOWNLOAD_DELETED_STATE, workspace, output).await
        }
        StateCommand::Rollback { version, yes } => rollback(app, &version.to_string(), yes).await,
        StateCommand::Quarantine(command) => quarantine(app, command).await,
        StateCommand::AcceptNextLineage { workspace, yes } => {
            let id = workspaces::find_id(app, &workspace).await?;
            if !yes && !confirm("Allow the next state upload to change the lineage?", "--yes").await? {
                return Ok(Outcome::Failed);
            }
            let answer = app.client.call(routes::ACCEPT_NEXT_LINEAGE, [&id]).send().await?;
            app.report(&answer, "The next state upload may change the lineage.")
        }
    }
}

async fn pull(app: &App, workspace: &str, version: Option<Uuid>, output: PathBuf) -> anyhow::Result<Outcome> {
    let id = match version {
        Some(version) => version.to_string(),
        None => {
            let workspace_id = workspaces::find_id(app, workspace).await?;
            warn_of_quarantine(app, &workspace_id, workspace).await;
            let current = find_current(app, &workspace_id).await?;
            current.ok_or_else(|| anyhow::anyhow!("workspace {workspace} has no state yet"))?.id
        }
    };
    let response = app.client.call(routes::DOWNLOAD_STATE_VERSION, [&id]).download().await?;
    let size = save(response, &output).await?;
    app.screen
        .note(&format!("Downloaded version {id} ({}).", bytes(i64::try_from(size).unwrap_or(i64::MAX))));
    Ok(Outcome::Done)
}

/// Downloads a state that is no version of a workspace.
async fn download(app: &App, route: Route<1>, id: Uuid, output: PathBuf) -> anyhow::Result<Outcome> {
    let response = app.client.call(route, [&id.to_string()]).download().await?;
    let size = i64::try_from(save(response, &output).await?).unwrap_or(i64::MAX);
    app.screen.note(&format!("Downloaded the state ({}).", bytes(size)));
    Ok(Outcome::Done)
}

/// Warns if a quarantined state awaits a decision.
pub(super) async fn warn_of_quarantine(app: &App, workspace_id: &str, name: &str) {
    let call = app.client.call(routes::LIST_QUARANTINED_STATES, [workspace_id]);
    if let Ok(Some(_)) = call.find(|one: &QuarantinedState| one.resolution.is_none()).await {
        app.screen.warn(&format!(
            "A quarantined state may have resources that the current state lacks. See: plumb state quarantine list {}",
            shell_word(name)
        ));
    }
}

/// The newest version; `None` before the first write.
pub(super) async fn find_current(app: &App, workspace_id: &str) -> anyhow::Result<Option<StateVersion>> {
    let versions = app.client.call(routes::LIST_STATE_VERSIONS, [workspace_id]).send().await?;
    let versions: Page<StateVersion> = versions.read()?;
    Ok(versions.items.into_iter().find(|version| version.is_current))
}

async fn rollback(app: &App, id: &str, yes: bool) -> anyhow::Result<Outcome> {
    if !yes {
        let version: StateVersion = app.client.call(routes::GET_STATE_VERSION, [id]).send().await?.read()?;
        app.screen.note(&app.named(&describe(&version)).await);
        if !confirm("Roll back to this state version?", "--yes").await? {
            app.screen.note("The state was not changed.");
            return Ok(Outcome::Failed);
        }
    }
    let version = app.client.call(routes::ROLL_BACK_STATE, [id]).creates(None).send().await?;
    app.show(&version, |screen, version: StateVersion| {
        screen.print(&format!(
            "Rolled back. The new state version is {} (serial {}).",
            version.id, version.serial
        ))?;
        screen.note("The infrastructure was not changed. Run a plan to see the differences.");
        Ok(())
    })
}

async fn quarantine(app: &App, command: QuarantineCommand) -> anyhow::Result<Outcome> {
    match command {
        QuarantineCommand::List { workspace } => {
            let id = workspaces::find_id(app, &workspace).await?;
            let states = app.client.call(routes::LIST_QUARANTINED_STATES, [&id]).send().await?;
            app.look_up(&states, &["run_id"]).await;
            let table = Table::new(&["ID", "SERIAL", "SIZE", "WHEN", "RUN", "REASON", "DECISION"])
                .shrinking("REASON");
            app.table(&states, table, "No quarantined states.", |state: QuarantinedState| {
                let serial = state.serial.map(|serial| serial.to_string()).unwrap_or_default();
                let when = ago(state.created_at, Utc::now());
                let run = state.run_id.unwrap_or_default();
                [
                    state.id,
                    serial,
                    bytes(state.size_bytes),
                    when,
                    run,
                    state.reason,
                    state.resolution.unwrap_or_else(|| "none".into()),
                ]
            })
        }
        QuarantineCommand::Pull { quarantined, output } => {
            download(app, routes::DOWNLOAD_QUARANTINED_STATE, quarantined, output).await
        }
        QuarantineCommand::Promote { quarantined } => {
            let call = app.client.call(routes::PROMOTE_QUARANTINED_STATE, [&quarantined.to_string()]);
            let answer = call.send().await?;
            app.report(&answer, "The quarantined state is now the current state.")
        }
        QuarantineCommand::Discard { quarantined, yes } => {
            if !yes && !confirm("Discard this state permanently?", "--yes").await? {
                return Ok(Outcome::Failed);
            }
            let call = app.client.call(routes::DISCARD_QUARANTINED_STATE, [&quarantined.to_string()]);
            let answer = call.send().await?;
            app.report(&answer, "Discarded the quarantined state.")
        }
    }
}

fn table(screen: &Screen, page: Page<StateVersion>) -> anyhow::Result<()> {
    let mut table = Table::new(&["ID", "SERIAL", "", "RESOURCES", "SIZE", "CREATED", "RUN", "TERRAFORM"]);
    for version in page.items {
        let current = if version.is_current { screen.paint(Tone::Good, "current") } else { String::new() };
        let count = version.resource_count.map_or_else(|| "-".into(), |count| count.to_string());
        let count = if version.emptied { screen.paint(Tone::Attention, "0 (emptied)") } else { count };
        table.row([
            version.id,
            version.serial.to_string(),
            current,
            count,
            bytes(version.size_bytes),
            ago(version.created_at, Utc::now()),
            version.run_id.unwrap_or_else(|| "-".into()),
            version.terraform_version.unwrap_or_default(),
        ]);
    }
    table.print(screen, "No state yet.", page.next_cursor.as_deref())
}

fn describe(version: &StateVersion) -> String {
    facts(&[
        ("version", Some(version.id.clone())),
        ("workspace", Some(version.workspace_id.clone())),
        ("serial", Some(version.serial.to_string())),
        ("lineage", Some(version.lineage.clone())),
        ("size", Some(bytes(version.size_bytes))),
        ("resources", version.resource_count.map(|count| count.to_string())),
        ("emptied", version.emptied.then(|| "yes: the previous version had resources".into())),
        ("stored in", version.stored_in.clone()),
        ("inconsistency", version.contradiction.clone()),
        ("sha256", Some(version.sha256.clone())),
        ("terraform", version.terraform_version.clone()),
        ("written by run", version.run_id.clone()),
        ("written by user", version.created_by.clone()),
        ("rolled back from", version.rolled_back_from.clone()),
        ("current", version.is_current.then(|| "yes".into())),
        ("created", Some(ago(version.created_at, Utc::now()))),
    ])
}

fn print_diff(screen: &Screen, diff: &StateDiff) -> anyhow::Result<()> {
    let groups = [
        ("+", Tone::Good, &diff.added),
        ("~", Tone::Attention, &diff.changed),
        ("-", Tone::Bad, &diff.removed),
    ];
    let mut lines = Vec::new();
    for (mark, tone, addresses) in groups {
        lines.extend(addresses.iter().map(|address| format!("{} {address}", screen.paint(tone, mark))));
    }
    let output = |name: &String| format!("{} output.{name}", screen.paint(Tone::Attention, "~"));
    lines.extend(diff.outputs_changed.iter().map(output));
    if lines.is_empty() {
        lines.push("No resources or outputs changed.".into());
    }
    screen.print(&lines.join("\n"))?;
    if diff.truncated {
        screen.tell("The list of changes is truncated.");
    }
    Ok(())
}
