//! `plumb tf`: a person's own terraform on a workspace's state, through the proxy that executors use.

mod access;
mod child;
mod command_line;
mod configuration;
mod differences;
mod inputs;
mod left;
mod override_file;
mod spool;

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use plumbline_state_proxy::{Backing, Child, Delivery, Live, StateProxy, Upstream};
use serde_json::Value;

use self::child::Signals;
pub(super) use self::child::find as find_tool;
use self::command_line::CommandLine;
use self::configuration::Backend;
use self::differences::LocalCommand;
use self::override_file::OverrideFile;
use self::spool::{About, Spool};
use super::workspaces;
use crate::api::views::Workspace;
use crate::api::{Page, StateUpstream, routes};
use crate::app::App;
use crate::directory::choose_workspace;
use crate::failure::Usage;
use crate::outcome::Outcome;
use crate::output::plain;

/// `plumb tf`
#[derive(Debug, Args)]
#[command(
    after_help = "plumb proxies the state, so there is no size limit. If the server is unavailable, the state is saved locally
and uploaded later. A temporary `backend \"http\" {}` block replaces the configuration's backend.

Plans get the workspace's var files and non-secret variables. Differences from a run are printed first.

Examples:
  plumb tf web-prod -- init
  plumb tf web-prod -- plan -out=tfplan
  PLUMB_WORKSPACE=web-prod plumb tf -- apply tfplan

Exits with Terraform's exit code, or with 1 if Terraform succeeded but the state upload failed."
)]
pub(crate) struct TerraformArgs {
    /// Workspace name or ID.
    #[arg(env = "PLUMB_WORKSPACE")]
    workspace: Option<String>,
    /// Binary to run, by name or path (default: the workspace's tool, or terraform or tofu from the PATH).
    #[arg(long, value_name = "terraform|tofu|PATH")]
    tool: Option<String>,
    /// First upload any state that an earlier `plumb tf` command failed to upload.
    #[arg(long)]
    deliver: bool,
    /// Seconds to wait for an unavailable server when unlocking or uploading the final state.
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    patience_seconds: u64,
    /// Terraform command and its arguments, such as `init`, `plan` or `apply`.
    #[arg(last = true, required_unless_present = "deliver", value_name = "COMMAND")]
    command: Vec<OsString>,
}

/// Runs it.
pub(crate) async fn run(app: &App, args: TerraformArgs) -> anyhow::Result<Outcome> {
    let name = match args.workspace {
        None => choose_workspace(app, None).await?,
        given => given,
    };
    let name = name.as_deref().ok_or_else(|| {
        Usage::error("specify a workspace: plumb tf WORKSPACE -- …, or set PLUMB_WORKSPACE")
    })?;
    let document = workspaces::get(app, name).await?;
    let (workspace, settings): (Workspace, Value) = (document.read()?, document.read()?);
    let about = About { server: app.server().to_string(), workspace_id: workspace.id.clone() };
    let upstream: Arc<dyn Upstream> = Arc::new(StateUpstream::new(app.client.clone(), &workspace.id));
    left::settle(app, &*upstream, &about, name, args.deliver).await?;
    if args.command.is_empty() {
        return Ok(Outcome::Done);
    }
    let tool = child::find(args.tool.as_deref().or(workspace.tool.as_deref()))?;
    let directory = directory(&args.command)?;
    let mut line = CommandLine(args.command);
    let local = LocalCommand {
        workspace: &workspace,
        settings: &settings,
        line: &line,
        tool: &tool,
        directory: &directory,
    };
    let mut inputs = local.compare(app).await?;
    let backend = configuration::backend_in(&directory)?;
    if let Backend::Other(what) = &backend {
        require_state(app, &workspace, what).await?;
        // The directory may still be initialized for the old backend, whose state must not be migrated again.
        inputs.arguments.extend((line.name() == "init").then(|| OsString::from("-reconfigure")));
        inputs.environment.push(("TF_WORKSPACE".into(), "default".into()));
    }
    if access::check(app, &workspace, &settings, &line).await? {
        inputs.arguments.push("-lock=false".into());
    }
    line.prepend(std::mem::take(&mut inputs.arguments));
    // Before the override is there: from here on Ctrl-C ends the tool, and then we tidy up.
    let mut signals = Signals::catch()?;
    let added = (backend != Backend::EmptyHttp).then(|| OverrideFile::write(&directory)).transpose()?;
    let spool = Spool::create(&about)?;
    let patience = Duration::from_secs(args.patience_seconds);
    let delivery = Delivery::start(Arc::clone(&upstream), spool.directory());
    let live = Live { upstream, delivery, child: Child::Person, unlock_patience: Some(patience) };
    let proxy =
        StateProxy::start(Backing::Live(live), "").await.context("cannot start the local state proxy")?;
    proxy.tell(|what| eprintln!("plumb: {}", plain(what)));
    if let Some(added) = added.as_ref().filter(|_| line.evaluates()) {
        added.remove_on_request(&proxy);
    }
    let environment = [inputs.environment.clone(), proxy.environment()].concat();
    let ended = child::run(&tool, &line.0, environment, &mut signals).await;
    drop(added);
    let delivered = close(&proxy, patience, &mut signals).await;
    left::name_errored(&directory, spool.began(), name);
    if delivered.is_ok() && spool.newest()?.is_none() && spool.lock().is_none() {
        spool.remove();
        return Ok(Outcome::Tool(ended?));
    }
    left::explain(&spool, name, delivered.err().as_deref())?;
    Ok(Outcome::Tool(ended?.max(1)))
}

/// Where the tool looks for the configuration.
fn directory(command: &[OsString]) -> anyhow::Result<PathBuf> {
    let here = std::env::current_dir().context("cannot determine the current directory")?;
    let mut options = command.iter().take_while(|arg| arg.to_string_lossy().starts_with('-'));
    let elsewhere = options.find_map(|arg| arg.to_str()?.strip_prefix("-chdir="));
    Ok(elsewhere.map_or_else(|| here.clone(), |elsewhere| here.join(elsewhere)))
}

/// Replacing the backend of a stack that was not adopted would create its resources again.
async fn require_state(app: &App, workspace: &Workspace, backend: &str) -> anyhow::Result<()> {
    let versions: Page<Value> =
        app.client.call(routes::LIST_STATE_VERSIONS, [&workspace.id]).send().await?.read()?;
    anyhow::ensure!(
        !versions.items.is_empty(),
        "the configuration uses another backend ({backend}), and Plumbline has no state for this workspace. Import the \
         state with `plumb workspace adopt {}`. For a new stack, remove the backend block",
        workspace.name
    );
    Ok(())
}

/// Waits for what is still on its way; another signal, or the end of patience, ends the wait.
async fn close(proxy: &StateProxy, patience: Duration, signals: &mut Signals) -> Result<(), String> {
    tokio::select! {
        delivered = proxy.close() => delivered,
        _ = signals.next() => Err("interrupted while uploading the state".into()),
        () = tokio::time::sleep(patience) => Err("timed out uploading the state".into()),
    }
}
