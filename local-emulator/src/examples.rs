//! The example repository and catalog of `up --examples`, embedded so that an installed copy has them.
//!
//! They are created and registered once per data directory. Later starts only serve them, so user changes are kept.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use axum::extract::{Path as UrlPath, State};
use axum::routing::get;
use axum::serve::ListenerExt as _;
use http::{Method, StatusCode};
use serde_json::{Value, json};
use tokio_util::task::AbortOnDropHandle;

use crate::{Facts, GitServer, ports};

macro_rules! embed {
    ($($path:literal),*) => { &[$(($path, include_str!(concat!("../../docs/examples/", $path)))),*] };
}

const FILES: &[(&str, &str)] = embed![
    "demo-stack/environments/dev/main.tf",
    "demo-stack/environments/dev/services.auto.tfvars",
    "demo-stack/modules/service/main.tf",
    "services/catalog.yaml",
    "services/web/Chart.yaml",
    "services/web/templates/web.yaml",
    "services/web/values.yaml"
];
const CHART_INDEX: &str = "apiVersion: v1\nentries:\n  web: [{ apiVersion: v2, name: web, version: 1.0.0, urls: [web-1.0.0.tgz] }]\n";
/// The server has no authentication, so pushing over HTTP is disabled: any local user could change the code that runs.
const CREATE_REPOSITORY: &str = "git init -q -b main demo-stack; git -C demo-stack add -A
    git -C demo-stack -c user.name=Plumbline -c user.email=admin@localhost commit -qm 'Add two services'
    git clone -q --bare -c http.receivepack=false demo-stack git/example.git
    git -C demo-stack remote add origin ../git/example.git";
const IMPORT_TIMEOUT: Duration = Duration::from_secs(300);
const POLL: Duration = Duration::from_millis(100);

/// Serves the examples from `<home>/examples` until the result is dropped. `tool` is `terraform` or `tofu`.
pub async fn serve(
    home: &Path,
    facts: &Facts,
    tool: &str,
) -> anyhow::Result<AbortOnDropHandle<std::io::Result<()>>> {
    let root = std::path::absolute(home.join("examples"))?;
    let (url_file, registered) = (root.join("url"), root.join("registered"));
    // The workspace and the catalog store the URL, so the port must stay the same.
    let port = std::fs::read_to_string(&url_file).ok().and_then(|url| url.rsplit(':').next()?.parse().ok());
    let listener = match port {
        Some(port) => ports::listen(port, "").await.map_err(|_| {
            anyhow::anyhow!("the port in {} is in use; free it and restart", url_file.display())
        })?,
        None => ports::listen_on_reusable_port().await?,
    };
    let url = format!("http://{}", listener.local_addr()?);
    if port.is_none() {
        create(&root, &url).await?;
        std::fs::write(&url_file, &url)?;
    }
    let charts = get(async |State(root): State<std::path::PathBuf>, UrlPath(file): UrlPath<String>| {
        let content = tokio::fs::read(root.join(file.replace('/', "_"))).await;
        content.map_err(|_| StatusCode::NOT_FOUND)
    });
    let git = GitServer { root: root.join("git"), credentials: None }.router();
    let router = git.route("/charts/{file}", charts.with_state(root.join("charts")));
    let server = AbortOnDropHandle::new(tokio::spawn(
        axum::serve(listener.tap_io(ports::send_at_once), router).into_future(),
    ));
    if !registered.exists() {
        tokio::time::timeout(IMPORT_TIMEOUT, register(&root, &url, facts, tool)).await??;
        std::fs::write(registered, "")?;
    }
    Ok(server)
}

async fn create(root: &Path, url: &str) -> anyhow::Result<()> {
    // An interrupted start may have left files.
    let _ = std::fs::remove_dir_all(root);
    for (path, text) in FILES.iter().chain([&("charts/index.yaml", CHART_INDEX)]) {
        std::fs::create_dir_all(root.join(path).with_file_name(""))?;
        std::fs::write(
            root.join(path),
            text.replace("https://charts.example.com", &format!("{url}/charts")),
        )?;
    }
    let chart = std::fs::File::create(root.join("charts/web-1.0.0.tgz"))?;
    let mut chart = tar::Builder::new(flate2::write::GzEncoder::new(chart, flate2::Compression::default()));
    chart.append_dir_all("web", root.join("services/web"))?;
    chart.into_inner()?.finish()?;
    let mut git = tokio::process::Command::new("/bin/sh");
    git.args(["-ec", CREATE_REPOSITORY])
        .current_dir(root)
        .env_clear()
        .envs(std::env::var_os("PATH").map(|path| ("PATH", path)));
    let output = git.env("GIT_CONFIG_NOSYSTEM", "1").output().await?;
    ensure!(output.status.success(), "git failed: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(())
}

/// Uses the public API as the admin. Each step can be repeated, and an existing catalog is never replaced.
async fn register(root: &Path, url: &str, facts: &Facts, tool: &str) -> anyhow::Result<()> {
    let http = reqwest::Client::builder().no_proxy().build()?;
    let call = async |token: &str, method, path: &str, body: Value| {
        let request = http.request(method, format!("{}/api/v1/{path}", facts.url)).bearer_auth(token);
        let response = request.header("X-Business-Unit", "default").json(&body).send().await?;
        let (status, body) = (response.status(), response.json::<Value>().await.unwrap_or_default());
        ensure!(status.is_success() || status == StatusCode::CONFLICT, "{path}: {}", body["detail"]);
        Ok(body)
    };
    let password = std::fs::read_to_string(&facts.password_file)?;
    let login = json!({ "email": facts.admin_email, "password": password.trim() });
    let session = call("", Method::POST, "auth/token", login).await?;
    let token = session["access_token"].as_str().context("cannot sign in as the admin")?;
    if call(token, Method::GET, "catalog", Value::Null).await?["version"] == 0 {
        let cluster = json!({ "name": "local", "kubeconfig": std::fs::read_to_string(&facts.kubeconfig)? });
        call(token, Method::POST, "clusters", cluster).await?;
        let catalog = std::fs::read_to_string(root.join("services/catalog.yaml"))?;
        call(token, Method::PUT, "catalog", json!({ "catalog": catalog, "based_on": 0 })).await?;
    }
    let entry = json!({ "path": "environments/dev", "name": "example", "environment": "dev", "tool": tool });
    let import = json!({ "repo_url": format!("{url}/example.git"), "ref": "main", "entries": [entry] });
    let accepted = call(token, Method::POST, "workspaces/import", import).await?;
    let path = format!("tasks/{}", accepted["task_id"].as_str().context("the import was not accepted")?);
    loop {
        let task = call(token, Method::GET, &path, Value::Null).await?;
        ensure!(task["status"] != "dead", "the import failed: {}", task["last_error"]);
        if task["status"] == "done" {
            return call(token, Method::POST, "auth/logout", json!({})).await.map(drop);
        }
        tokio::time::sleep(POLL).await;
    }
}
