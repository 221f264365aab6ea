//! `plumb doctor`: checks the server, the sign-in and the local tools, or with `--deep` the installation.

mod connections;
mod deep;
mod installation;
mod startup;

use std::path::{Path, PathBuf};

use clap::Args;
use plumbline_tools::Tool;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub(super) use self::startup::is_unavailable_to_caller;
use crate::api::{ApiError, routes};
use crate::app::App;
use crate::flags::GlobalArgs;
use crate::outcome::Outcome;
use crate::output::Screen;

const EMULATOR_IS_SUPPORTED: bool = cfg!(target_os = "linux");
const START: &str = if EMULATOR_IS_SUPPORTED {
    "Check --server, or start a local server with `plumbline-emulator up`."
} else {
    "Check --server."
};
const FAILED: &str = "failed";
const NOT_CHECKED: &str = "not_checked";

/// Arguments of `plumb doctor`.
#[derive(Debug, Args)]
pub(crate) struct DoctorArgs {
    /// Directory of installed tools, as given to `plumbline-emulator up`.
    #[arg(long, value_name = "DIR", default_value_os_t = plumbline_tools::default_cache())]
    cache: PathBuf,
    /// Test the installation instead of the local tools: start an executor, and check /tmp, isolation, tool downloads,
    /// the state lock, the object store, single sign-on and Git credentials, and send a test email. For superadmins.
    #[arg(long)]
    deep: bool,
    /// Executor profile to test (default: the installation's default executor).
    #[arg(long, value_name = "NAME", requires = "deep")]
    profile: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct Check {
    name: String,
    /// `ok`, `warning`, `failed` or `not_checked`.
    status: String,
    detail: String,
    remedy: Option<String>,
}

impl Check {
    fn new(name: &'static str, result: anyhow::Result<String>, severity: &'static str, remedy: &str) -> Self {
        let (status, remedy) = if result.is_ok() { ("ok", None) } else { (severity, Some(remedy.into())) };
        let detail = result.unwrap_or_else(|error| crate::failure::sentence(&error));
        Self { name: name.into(), status: status.into(), detail, remedy }
    }

    fn is_acceptable(&self) -> bool {
        matches!(self.status.as_str(), "ok" | "warning")
    }
}

/// Runs all checks. Warnings do not affect the exit code.
pub(crate) async fn run(global: &GlobalArgs, args: &DoctorArgs) -> anyhow::Result<Outcome> {
    let screen = Screen::new(global);
    let (app, mut checks) = match App::new(&GlobalArgs { quiet: true, ..global.clone() }) {
        Ok(app) => {
            let checks = check_server(&app).await;
            (Some(app), checks)
        }
        Err(error) => (None, vec![Check::new("server", Err(error), FAILED, START)]),
    };
    if !args.deep {
        // A remote server has its own tools; an emulator on this machine cannot plan without terraform.
        let is_local = EMULATOR_IS_SUPPORTED && app.as_ref().is_some_and(|app| app.server().is_loopback());
        if let Some(app) = app.filter(|_| checks.iter().all(Check::is_acceptable)) {
            checks.extend(startup::check(&app).await);
            checks.extend(installation::check(&app).await);
        }
        checks.extend(check_tools(&args.cache, is_local).await);
    } else if let Some(app) =
        app.filter(|_| checks.iter().all(|one| one.is_acceptable() || one.name == "health"))
    {
        // The self-test finds out why a server is not ready.
        let Some(more) = Box::pin(deep::check(&app, &screen, args.profile.as_deref())).await else {
            return Ok(Outcome::Interrupted);
        };
        checks.extend(more);
        checks.extend(Box::pin(connections::check(&app)).await);
        checks.extend(installation::check(&app).await);
    } else {
        checks.push(deep::not_checked("self-test", "an earlier check failed".into(), None));
    }
    let ok = checks.iter().all(Check::is_acceptable);
    if screen.json {
        screen.print(&json!({ "ok": ok, "checks": checks }).to_string())?;
    }
    let width = checks.iter().map(|check| check.status.len()).fold(8, usize::max);
    for Check { name, status, detail, remedy } in checks.into_iter().filter(|_| !screen.json) {
        let (status, detail) = (status.replace('_', " "), detail.trim_end_matches('.'));
        let remedy = remedy.map(|remedy| format!(". {remedy}")).unwrap_or_default();
        screen.print(&format!("{status:width$} {name:10} {detail}{remedy}"))?;
    }
    Ok(Outcome::of(ok))
}

async fn check_tools(cache: &Path, is_local: bool) -> Vec<Check> {
    let find = async |name: &str| Tool::named(name, None)?.find(&cache.join(name)).await;
    let mut checks = Vec::new();
    for name in ["terraform", "terragrunt", "helm", "kubectl", "conftest", "checkov", "postgres"] {
        let found = match find(name).await {
            Ok(None) if name == "terraform" => find("tofu").await,
            found => found,
        };
        let found = found.and_then(|path| path.ok_or_else(|| anyhow::anyhow!("no supported version found")));
        let severity = if is_local && name == "terraform" { FAILED } else { "warning" };
        let remedy = if EMULATOR_IS_SUPPORTED {
            format!("To use it on this machine, run `plumbline-emulator tools install {name}`.")
        } else {
            format!("To use it on this machine, put {name} on PATH.")
        };
        checks.push(Check::new(name, found.map(|path| path.display().to_string()), severity, &remedy));
    }
    checks
}

async fn check_server(app: &App) -> Vec<Check> {
    let get = async |route| app.client.anonymous_call(route, []).send().await?.read::<Value>();
    let info = match get(routes::SERVER_INFO).await {
        Ok(info) => info,
        Err(error) => return vec![Check::new("server", Err(error), FAILED, START)],
    };
    let (theirs, ours) = (info["version"].as_str().unwrap_or("unknown"), env!("CARGO_PKG_VERSION"));
    let versions = format!("server {theirs}, plumb {ours}");
    let version = if theirs == ours { Ok(versions) } else { Err(anyhow::anyhow!(versions)) };
    let health = get(routes::HEALTH_READY).await.map(|_| "ready".to_owned());
    // An API key has no user profile, but every key can list workspaces.
    let login = match app.client.call(routes::GET_ME, []).send().await {
        Err(_) => app.client.call(routes::LIST_WORKSPACES, []).query("limit", Some(1)).send().await,
        profile => profile,
    };
    let next = login.as_ref().err().and_then(|error| error.downcast_ref()).map(ApiError::next_step);
    let next = next.filter(|next| !next.is_empty()).unwrap_or_else(|| "Run `plumb login`.".into());
    vec![
        Check::new("server", Ok(app.server().to_string()), FAILED, ""),
        Check::new("health", health, FAILED, "Check the server log, its database and its object store."),
        Check::new("version", version, "warning", "Install the plumb version that matches the server."),
        Check::new("sign-in", login.map(|_| "valid".to_owned()), FAILED, &next),
    ]
}
