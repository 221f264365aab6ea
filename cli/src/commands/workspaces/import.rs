//! Looking into repositories: short tasks that the command waits for.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use serde_json::{Map, Value, json};

use super::candidates::{print_discovered, print_imported};
use super::find::find_id;
use super::opt_in;
use crate::api::{Document, given, routes};
use crate::app::App;
use crate::commands::cloud_accounts::find_cluster_id;
use crate::commands::{read_text, tasks};
use crate::input::token_from_environment;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, read_token_line};

/// A repository and how to get in.
#[derive(Debug, Args)]
pub(super) struct Repository {
    /// Git repository URL.
    #[arg(value_name = "URL")]
    repo_url: String,
    /// Branch or tag to scan (default: the repository's default branch).
    #[arg(long = "ref", value_name = "REF")]
    reference: Option<String>,
    /// Username for a private repository.
    #[arg(long)]
    username: Option<String>,
    /// Read the token for a private repository from the first line of stdin (or set PLUMB_GIT_TOKEN).
    #[arg(long)]
    token_stdin: bool,
    /// Do not read atlantis.yaml; derive all settings from the directories.
    #[arg(long)]
    ignore_atlantis: bool,
    /// Set environment, account, region, gcp-project or azure-subscription by path, as `plumb workspace assign` does;
    /// repeat for more. `discover` previews the result.
    #[arg(long, value_name = "PATTERN:SETTING=VALUE,...", value_parser = super::assign::parse)]
    assign: Vec<Value>,
    /// Use the accounts and regions that discovery proposes from the provider configuration.
    #[arg(long)]
    accept_proposed: bool,
    /// Environment variable that selects the state, with the values that each get a workspace (default: those in the code and
    /// CI files). TF_WORKSPACE lists Terraform workspaces.
    #[arg(long, value_name = "NAME=VALUE,...", value_parser = parse_each)]
    each: Vec<(String, String)>,
    /// Ask the backends which states exist. An executor lists them with plan credentials, and runs Terragrunt code.
    #[arg(long, conflicts_with = "no_wait")]
    check: bool,
    /// Setting for the backend blocks that lack it, such as bucket=states; repeat for more.
    #[arg(long, value_name = "NAME=VALUE", value_parser = super::pair, requires = "check")]
    backend_config: Vec<(String, String)>,
    /// Agent pool of the check and of the new workspaces.
    #[arg(long, value_name = "NAME", requires = "check")]
    pool: Option<String>,
    /// Print the task ID and exit without waiting for the result.
    #[arg(long)]
    no_wait: bool,
}

/// `plumb workspace discover`
#[derive(Debug, Args)]
pub(crate) struct DiscoverArgs {
    #[command(flatten)]
    repository: Repository,
}

/// `plumb workspace import`
#[derive(Debug, Args)]
#[command(after_help = "Without --entries, every candidate is imported. To select or correct candidates:
  plumb workspace discover URL --json > found.json
  (edit result.candidates in found.json)
  plumb workspace import URL --entries found.json

An entry needs a path. It can set name, environment, aws_account_id, region, gcp_project_id,
azure_subscription_id, kind, tool, tool_version, cluster_id, var_files, terraform_workspace, variant, trigger_paths, depends_on, atlantis_project and ignore_move.")]
pub(crate) struct ImportArgs {
    #[command(flatten)]
    repository: Repository,
    /// JSON file with a list of entries, or with the output of `discover --json`.
    #[arg(long, value_name = "FILE")]
    entries: Option<PathBuf>,
    /// Name or ID of the Kubernetes cluster for the Helm workspaces whose entries specify none.
    #[arg(long)]
    cluster: Option<String>,
    /// Leave each state in its own backend, so that nothing must be adopted. Terragrunt units do so by default.
    #[arg(long)]
    keep_backend: bool,
    /// Also import the stacks whose state is absent.
    #[arg(long, requires = "check")]
    include_new: bool,
    /// Let pushes and pull requests start runs in the new workspaces.
    #[arg(long = "runs-from-git", conflicts_with = "no_wait")]
    opt_in: bool,
}

/// Lists what could be imported.
pub(super) async fn discover(app: &App, args: &DiscoverArgs) -> anyhow::Result<Outcome> {
    let body = with_check(app, &args.repository, body(&args.repository)?).await?;
    let call = app.client.call(routes::DISCOVER_WORKSPACES, []).body(body.into());
    let started = call.creates(None).send().await?;
    finish(app, started, args.repository.no_wait, "scanning the repository", print_discovered).await
}

/// Imports it.
pub(super) async fn import(app: &App, args: &ImportArgs) -> anyhow::Result<Outcome> {
    let mut body = body(&args.repository)?;
    if let Some(path) = &args.entries {
        let (entries, reference) = read_entries(path)?;
        body.insert("entries".into(), entries);
        if let Some(reference) = reference {
            body.entry("ref").or_insert(reference);
        }
    }
    let mut body = with_check(app, &args.repository, body).await?;
    body.extend(args.include_new.then(|| ("include_new".into(), true.into())));
    if args.keep_backend {
        body.insert("keep_backend".into(), true.into());
    }
    if let Some(cluster) = &args.cluster {
        body.insert("cluster_id".into(), find_cluster_id(app, cluster).await?.into());
    }
    let call = app.client.call(routes::IMPORT_WORKSPACES, []).body(body.into()).creates(None);
    let started = call.send().await?;
    if args.repository.no_wait {
        return tasks::show_started(app, &started);
    }
    let result = wait(app, &started, "importing workspaces", print_imported).await?;
    if let Some(pool) = &args.repository.pool {
        for id in rows(&result, &["created"]).iter().map(|row| text(row, "id")) {
            let call =
                app.client.call(routes::UPDATE_WORKSPACE, [&id]).if_match(&super::get(app, &id).await?);
            super::writes::report(app, call.body(json!({ "pool": pool })).send().await?)?;
        }
    }
    if args.opt_in {
        opt_in::run(app, rows(&result, &["created"])).await?;
    } else if !app.screen.json {
        opt_in::offer(&app.screen, &result);
    }
    Ok(Outcome::of(result["failed"].as_u64().unwrap_or(0) == 0))
}

/// Lists branches.
pub(super) async fn branches(app: &App, workspace: &str, no_wait: bool) -> anyhow::Result<Outcome> {
    let id = find_id(app, workspace).await?;
    let started = app.client.call(routes::LIST_BRANCHES, [&id]).creates(None).send().await?;
    finish(app, started, no_wait, "listing branches", print_branches).await
}

/// For `--check`: discovers the stacks, checks their states, and adds that check to the request.
async fn with_check(
    app: &App,
    args: &Repository,
    mut body: Map<String, Value>,
) -> anyhow::Result<Map<String, Value>> {
    if !args.check {
        return Ok(body);
    }
    let started = app
        .client
        .call(routes::DISCOVER_WORKSPACES, [])
        .body(body.clone().into())
        .creates(None)
        .send()
        .await?;
    let (_, task) = tasks::wait(app, &started, "scanning the repository").await?;
    if task.result.unwrap_or_default()["state_probes"].is_array() {
        app.screen.tell(
            "The check runs this repository's code with plan credentials and the business unit's variables.",
        );
        let more =
            json!({ "pool": args.pool, "backend_config": BTreeMap::from_iter(args.backend_config.clone()) });
        body.insert("state_check_id".into(), super::state_checks::run(app, &task.id, more).await?.into());
    } else {
        app.screen.tell("No state was checked: the server found no backend that it can list.");
    }
    Ok(body)
}

/// The entries in a file, and the ref that they were discovered at if the file has it.
fn read_entries(path: &Path) -> anyhow::Result<(Value, Option<Value>)> {
    let text = read_text(path)?;
    let file: Value =
        serde_json::from_str(&text).with_context(|| format!("{} is not valid JSON", path.display()))?;
    let result = file.get("result").unwrap_or(&file);
    let entries = result.get("candidates").unwrap_or(result);
    anyhow::ensure!(
        entries.is_array(),
        "{} is neither a JSON list of entries nor the output of `plumb workspace discover --json`",
        path.display()
    );
    Ok((entries.clone(), result.get("ref").cloned()))
}

fn parse_each(text: &str) -> Result<(String, String), &'static str> {
    let (name, values) = text.split_once('=').ok_or("expected NAME=VALUE,..., such as STAGE=dev,prod")?;
    Ok((name.to_owned(), values.to_owned()))
}

fn body(repository: &Repository) -> anyhow::Result<Map<String, Value>> {
    let token = if repository.token_stdin {
        Some(read_token_line("token")?)
    } else {
        token_from_environment("PLUMB_GIT_TOKEN")
    };
    let mut each = BTreeMap::<&str, Vec<&str>>::new();
    for (name, values) in &repository.each {
        each.entry(name).or_default().extend(values.split(','));
    }
    let Repository { repo_url, reference, username, .. } = repository;
    Ok(given(json!({
        "repo_url": repo_url, "ref": reference, "username": username, "token": token,
        "assignments": Some(&repository.assign).filter(|all| !all.is_empty()),
        "each": Some(each).filter(|all| !all.is_empty()),
        "accept_proposed": repository.accept_proposed.then_some(true),
        "ignore_atlantis": repository.ignore_atlantis.then_some(true),
    })))
}

async fn finish(
    app: &App,
    started: Document,
    no_wait: bool,
    doing: &str,
    print: fn(&Screen, &Value) -> anyhow::Result<()>,
) -> anyhow::Result<Outcome> {
    if no_wait {
        return tasks::show_started(app, &started);
    }
    wait(app, &started, doing, print).await?;
    Ok(Outcome::Done)
}

/// Prints and returns the task's result.
async fn wait(
    app: &App,
    started: &Document,
    doing: &str,
    print: fn(&Screen, &Value) -> anyhow::Result<()>,
) -> anyhow::Result<Value> {
    let (document, task) = tasks::wait(app, started, doing).await?;
    let result = task.result.unwrap_or_default();
    if app.screen.json {
        app.screen.document(&document)?;
    } else {
        print(&app.screen, &result)?;
    }
    Ok(result)
}

fn print_branches(screen: &Screen, result: &Value) -> anyhow::Result<()> {
    let default = text(result, "default_branch");
    let mut table = Table::new(&["BRANCH", ""]);
    for branch in rows(result, &["branches"]) {
        let name = branch.as_str().map_or_else(|| text(branch, "name"), str::to_owned);
        let mark = if name == default { "default".to_owned() } else { String::new() };
        table.row([name, mark]);
    }
    table.print(screen, "The repository has no branches.", None)
}

pub(crate) fn rows<'v>(result: &'v Value, names: &[&str]) -> &'v [Value] {
    let list = names.iter().find_map(|name| result.get(name)?.as_array()).or_else(|| result.as_array());
    list.map(Vec::as_slice).unwrap_or_default()
}

pub(crate) fn text(value: &Value, name: &str) -> String {
    value.get(name).and_then(Value::as_str).unwrap_or_default().to_owned()
}
