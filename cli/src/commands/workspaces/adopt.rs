//! `plumb workspace adopt`: copies each workspace's state from its old backend, then plans to verify it.
//!
//! The old state and the user's checkout are only read. The server decides what may be stored, so the command keeps no
//! progress file: running it again resumes it.

pub(crate) mod backend_config;
mod checkouts;
pub(crate) mod dependents;
mod old_state;
pub(crate) mod plans;
mod pull;
mod readers;
pub(crate) mod report;

use std::path::Path;

use anyhow::Context as _;
use clap::Args;
use plumbline_core::state_backend::tfstates::AdoptionEffect;
use plumbline_state_proxy::{adopt_file, check_file, digests};
use serde_json::json;

use self::checkouts::Checkouts;
use self::old_state::{Found, Location};
use self::report::{Item, Report, Status};
use crate::api::views::{StateVersion, Workspace};
use crate::api::{Document, StateUpstream, routes};
use crate::app::App;
use crate::commands::tfstates::find_current;
use crate::failure::sentence;
use crate::input::utf8_copy;
use crate::outcome::Outcome;
use crate::output::Progress;

/// `plumb workspace adopt`
#[derive(Debug, Args)]
#[command(
    after_help = "Reads each state with your own git, terraform or tofu, and credentials. The old state is not modified.
Run the command again to resume it, or to pick up later changes to an old state.

Examples:
  plumb workspace adopt --all
  plumb workspace adopt web-prod --backend-config env/prod.s3.tfbackend
  plumb workspace adopt --start-empty web-staging

Exit codes: 0 no plan has changes, 4 a plan has changes, 1 an adoption or a plan failed."
)]
pub(crate) struct AdoptArgs {
    /// Workspace names or IDs.
    #[arg(value_name = "WORKSPACE", required_unless_present = "all")]
    workspaces: Vec<String>,
    /// Adopt the state of every Terraform workspace in the business unit, except those that keep their backend.
    #[arg(long, conflicts_with = "workspaces")]
    all: bool,
    /// Complete a partial backend configuration, as `terraform init -backend-config` does; repeat for more. A relative FILE
    /// is looked up in the workspace's directory, then in the current directory. Without a FILE, the backend file that
    /// matches the workspace's var file is used.
    #[arg(long, value_name = "KEY=VALUE|FILE")]
    backend_config: Vec<String>,
    /// Binary that reads the old state (default: the workspace's tool, from the PATH).
    #[arg(long, value_name = "terraform|tofu|PATH")]
    tool: Option<String>,
    /// Do not search the business unit's repositories for readers of the old states.
    #[arg(long)]
    skip_readers: bool,
    /// Store an empty state and ignore the old backend. The next apply creates every resource.
    #[arg(long, conflicts_with_all = ["all", "backend_config", "tool"])]
    start_empty: bool,
}

/// One invocation.
struct Adopter<'a> {
    app: &'a App,
    args: &'a AdoptArgs,
    selected: &'a [Workspace],
    checkouts: Checkouts,
    progress: Progress,
}

pub(super) async fn run(app: &App, args: &AdoptArgs) -> anyhow::Result<Outcome> {
    let report = tokio::select! {
        report = Box::pin(adopt_all(app, args)) => report?,
        // Dropping the work stops child processes and removes the copies of states.
        _ = tokio::signal::ctrl_c() => {
            eprintln!("Interrupted. Run the same command again to resume; plans that have started continue.");
            return Ok(Outcome::Interrupted);
        }
    };
    app.look_up(&Document::of(&serde_json::to_value(&report)?), &["run_id"]).await;
    report.print(&app.screen)?;
    Ok(report.outcome())
}

async fn adopt_all(app: &App, args: &AdoptArgs) -> anyhow::Result<Report> {
    let selected =
        if args.all { list_terraform(app).await? } else { get_named(app, &args.workspaces).await? };
    let (checkouts, progress) = (Checkouts::open().await?, app.screen.progress());
    let mut adopter = Adopter { app, args, selected: &selected, checkouts, progress };
    let mut report = Report::default();
    for (index, workspace) in selected.iter().enumerate() {
        let line = format!("[{}/{}] {}", index + 1, selected.len(), workspace.name);
        adopter.progress.now(&line);
        let mut item = Item::new(workspace);
        if let Err(error) = adopter.adopt(workspace, &mut item).await {
            item.fail(sentence(&error));
        }
        adopter.progress.line(&format!("{line}: {}", item.headline()));
        report.items.push(item);
    }
    // The plans run on the server concurrently with the search.
    if !args.skip_readers && report.items.iter().any(|item| item.location.is_some()) {
        let everyone = if args.all { selected.clone() } else { list_terraform(app).await? };
        readers::search(&mut adopter.checkouts, &adopter.progress, &everyone, &mut report).await;
        readers::mark_served(app, &everyone, &mut report).await;
    }
    for item in report.items.iter_mut().filter(|item| item.status == Status::Planning) {
        adopter.progress.now(&format!("{}: waiting for the plan", item.name));
        if let Err(error) = plans::finish(app, item).await {
            item.fail(sentence(&error));
        }
        adopter.progress.line(&format!("{}: {}", item.name, item.headline()));
    }
    Ok(report)
}

impl Adopter<'_> {
    /// Stores the workspace's state and starts its plan.
    async fn adopt(&mut self, workspace: &Workspace, item: &mut Item) -> anyhow::Result<()> {
        anyhow::ensure!(workspace.kind != "helm", "a Helm workspace has no Terraform state");
        if workspace.is_external() && self.args.all {
            item.status = Status::Skipped;
            item.detail = Some(format!(
                "it keeps its backend; to move its state, run `plumb workspace adopt {}`",
                workspace.name
            ));
            return Ok(());
        }
        if workspace.is_external() && self.args.start_empty {
            let call = self.app.client.call(routes::ACCEPT_BACKEND, [&workspace.id]);
            call.body(json!({ "start_empty": true })).send().await?;
            item.status = Status::StartedEmpty;
            return Ok(());
        }
        let scratch = self.checkouts.scratch()?;
        let file = scratch.path().join("old.tfstate");
        if self.args.start_empty {
            item.effect = Some(store_empty(self.app, &workspace.id, &file).await?);
            item.status = Status::StartedEmpty;
            return Ok(());
        }
        let current = find_current(self.app, &workspace.id).await?;
        let code = self.checkouts.fetch(workspace).await?;
        let backend_config = &backend_config::of(workspace, &code, self.args);
        let (args, scratch) = (self.args, scratch.path());
        let read = old_state::Read { workspace, code: &code, args, backend_config, scratch, file: &file };
        let Some(location) = self.require_found(&read, read.read().await?, current.as_ref(), item)? else {
            return Ok(());
        };
        item.source = Some(location.to_string());
        let (effect, version) = store(self.app, &workspace.id, &file, item.source.clone()).await?;
        let cloud_name = location.backend.cloud_workspace().map(str::to_owned);
        (item.effect, item.location, item.status) = (Some(effect), Some(location), Status::AlreadyAdopted);
        // Once a run has applied, another name could replace resources.
        if effect != AdoptionEffect::Superseded {
            if let Some(name) = cloud_name.filter(|_| workspace.terraform_workspace.is_none()) {
                let document = self.app.client.call(routes::GET_WORKSPACE, [&workspace.id]).send().await?;
                let call =
                    self.app.client.call(routes::UPDATE_WORKSPACE, [&workspace.id]).if_match(&document);
                call.body(json!({ "terraform_workspace": name })).send().await?;
            }
            item.run_id = Some(plans::start(self.app, &workspace.id, &version, effect).await?);
            item.status = Status::Planning;
        }
        Ok(())
    }

    /// `None` if the workspace is skipped.
    fn require_found(
        &self,
        read: &old_state::Read<'_>,
        found: Found,
        current: Option<&StateVersion>,
        item: &mut Item,
    ) -> anyhow::Result<Option<Location>> {
        let workspace = read.workspace;
        let (reason, is_expected) = match found {
            Found::State { location, other_workspaces } => {
                if !workspace.is_external() && current.is_none_or(|version| version.resource_count == Some(0))
                {
                    self.require_own_state(read)?;
                }
                item.other_terraform_workspaces = other_workspaces;
                return Ok(Some(location));
            }
            Found::NoBackend(reason) => (reason, self.args.all),
            Found::NoState(reason) => (reason, false),
        };
        anyhow::ensure!(!workspace.is_external(), "{reason}");
        let has_state = current.is_some();
        anyhow::ensure!(
            has_state || is_expected,
            "{reason}. If nothing was applied yet, run `plumb workspace adopt --start-empty {}`",
            workspace.name
        );
        item.status = Status::Skipped;
        item.detail =
            Some(if has_state { format!("{reason}; the state in Plumbline is kept") } else { reason });
        Ok(None)
    }

    /// Refuses to guess which of several workspaces of one directory a state belongs to.
    fn require_own_state(&self, read: &old_state::Read<'_>) -> anyhow::Result<()> {
        let workspace = read.workspace;
        let place = |it: &'_ Workspace| {
            [&it.repo_url, &it.repo_ref, &it.tf_working_dir]
                .map(String::clone)
                .into_iter()
                .chain(it.terraform_workspace.clone())
        };
        let twin = self.selected.iter().find(|other| {
            other.id != workspace.id
                && place(other).eq(place(workspace))
                && other.variant["variables"] == workspace.variant["variables"]
                && backend_config::of(other, read.code, self.args) == read.backend_config
        });
        let Some(twin) = twin else { return Ok(()) };
        anyhow::bail!(
            "workspace {} has the same directory and would get the same state. Adopt them one at a time, each with its own \
             --backend-config, or set `plumb workspace update {} --terraform-workspace NAME`",
            twin.name,
            workspace.name
        )
    }
}

/// Adopts a state file. Returns the effect, and the serial and lineage as text.
pub(crate) async fn store(
    app: &App,
    workspace_id: &str,
    file: &Path,
    source: Option<String>,
) -> anyhow::Result<(AdoptionEffect, String)> {
    let copy = utf8_copy(file)?;
    let file = copy.as_ref().map_or(file, tempfile::NamedTempFile::path);
    let owned = file.to_owned();
    let read = move || Ok::<_, std::io::Error>((check_file(&owned)?, digests(&owned)?));
    let (facts, found) = tokio::task::spawn_blocking(read).await??;
    let facts = facts.context("the old state is not a valid Terraform state; repair it and adopt again")?;
    let upstream = StateUpstream::new(app.client.clone(), workspace_id);
    let effect = adopt_file(&upstream, file, &found, source).await?;
    Ok((effect, format!("serial {}, lineage {}", facts.serial, facts.lineage)))
}

/// Adopts an empty state, which is written to `file` first.
pub(crate) async fn store_empty(
    app: &App,
    workspace_id: &str,
    file: &Path,
) -> anyhow::Result<AdoptionEffect> {
    let lineage = uuid::Uuid::new_v4().to_string();
    let empty = json!({ "version": 4, "serial": 1, "lineage": lineage, "outputs": {}, "resources": [] });
    std::fs::write(file, empty.to_string())?;
    Ok(store(app, workspace_id, file, None).await?.0)
}

async fn get_named(app: &App, names: &[String]) -> anyhow::Result<Vec<Workspace>> {
    let mut workspaces: Vec<Workspace> = Vec::new();
    for name in names {
        let workspace: Workspace = super::get(app, name).await?.read()?;
        if workspaces.iter().all(|known| known.id != workspace.id) {
            workspaces.push(workspace);
        }
    }
    Ok(workspaces)
}

async fn list_terraform(app: &App) -> anyhow::Result<Vec<Workspace>> {
    let mut workspaces: Vec<Workspace> = app.client.call(routes::LIST_WORKSPACES, []).all().await?;
    workspaces.retain(|workspace| workspace.kind != "helm");
    workspaces.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(workspaces)
}
