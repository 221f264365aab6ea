//! `plumb doctor`: checks the server, the sign-in and the local tools.

use std::path::PathBuf;

use clap::Args;
use plumbline_tools::Tool;
use serde::Serialize;
use serde_json::{Value, json};

use crate::api::{ApiError, routes};
use crate::app::App;
use crate::args::GlobalArgs;
use crate::outcome::Outcome;
use crate::output::Screen;

const START: &str = "Check --server, or start a local server with `plumbline-emulator up`.";

/// Arguments of `plumb doctor`.
#[derive(Debug, Args)]
pub struct DoctorArgs {
    /// Directory of installed tools, as given to `plumbline-emulator up`.
    #[arg(long, value_name = "DIR", default_value_os_t = plumbline_tools::default_cache())]
    cache: PathBuf,
}

#[derive(Serialize)]
struct Check {
    name: &'static str,
    /// `ok`, `warning` or `failed`.
    status: &'static str,
    detail: String,
    remedy: Option<String>,
}

impl Check {
    fn new(name: &'static str, result: anyhow::Result<String>, severity: &'static str, remedy: &str) -> Self {
        let (status, remedy) = if result.is_ok() { ("ok", None) } else { (severity, Some(remedy.into())) };
        Self { name, status, detail: result.unwrap_or_else(|error| crate::failure::sentence(&error)), remedy }
    }
}

/// Runs all checks. Warnings do not affect the exit code.
pub async fn run(global: &GlobalArgs, args: &DoctorArgs) -> anyhow::Result<Outcome> {
    let app = App::new(&GlobalArgs { quiet: true, ..global.clone() });
    // A remote server has its own tools; an emulator on this machine cannot plan without terraform.
    let is_local = app.as_ref().is_ok_and(|app| app.server().is_loopback());
    let mut checks = match app {
        Ok(app) => check_server(&app).await,
        Err(error) => vec![Check::new("server", Err(error), "failed", START)],
    };
    let find = async |name: &str| Tool::named(name, None)?.find(&args.cache.join(name)).await;
    for name in ["terraform", "helm", "kubectl", "conftest", "checkov", "postgres"] {
        let found = match find(name).await {
            Ok(None) if name == "terraform" => find("tofu").await,
            found => found,
        };
        let found = found.and_then(|path| path.ok_or_else(|| anyhow::anyhow!("no supported version found")));
        let severity = if is_local && name == "terraform" { "failed" } else { "warning" };
        let remedy = format!("To use it on this machine, run `plumbline-emulator tools install {name}`.");
        checks.push(Check::new(name, found.map(|path| path.display().to_string()), severity, &remedy));
    }
    let (screen, ok) = (Screen::new(global), checks.iter().all(|check| check.status != "failed"));
    if screen.json {
        screen.print(&json!({ "ok": ok, "checks": checks }).to_string())?;
    }
    for Check { name, status, detail, remedy } in checks.into_iter().filter(|_| !screen.json) {
        let remedy = remedy.map(|remedy| format!(". {remedy}")).unwrap_or_default();
        screen.print(&format!("{status:8} {name:10} {detail}{remedy}"))?;
    }
    Ok(if ok { Outcome::Done } else { Outcome::Failed })
}

async fn check_server(app: &App) -> Vec<Check> {
    let get = async |route| app.client.anonymous_call(route, []).send().await?.read::<Value>();
    let info = match get(routes::SERVER_INFO).await {
        Ok(info) => info,
        Err(error) => return vec![Check::new("server", Err(error), "failed", START)],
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
        Check::new("server", Ok(app.server().to_string()), "failed", ""),
        Check::new("health", health, "failed", "Check the server log and its database."),
        Check::new("version", version, "warning", "Install the plumb version that matches the server."),
        Check::new("sign-in", login.map(|_| "valid".to_owned()), "failed", &next),
    ]
}
