//! Connecting a repository: the webhook secret, the opt-in and the first sync.

use anyhow::Context as _;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use clap::Args;
use plumbline_core::formats::forges::{ForgeKind, host_of_key, repository_key};
use plumbline_core::formats::repositories::{RepoUrl, Transport};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Forge, counted, credential_id, find, wait_for_sync};
use crate::api::views::{ConnectedRepository, SyncResult};
use crate::api::{Document, Server, routes};
use crate::app::App;
use crate::commands::workspaces;
use crate::outcome::Outcome;
use crate::output::facts;

const STILL_CONNECTED: &str = "the repository is connected and polling continues";

/// `plumb repo connect`
#[derive(Debug, Args)]
#[command(
    after_help = "Generates the business unit's webhook secret if it has none. The command is safe to repeat.

Examples:
  plumb repo connect https://github.com/acme/infra
  plumb repo connect git@git.example.com:acme/infra.git --git-host gitea --api-credential bot
  plumb repo connect https://github.com/acme/infra --poll-only --workspace web-prod"
)]
pub(crate) struct ConnectArgs {
    /// Git repository URL.
    url: String,
    /// Product that hosts the repository. Required for a self-hosted Git host.
    #[arg(long = "git-host", value_enum, value_name = "PRODUCT")]
    forge: Option<Forge>,
    /// Git credential for the Git host's API (default: the repository's HTTPS clone credential).
    #[arg(long, value_name = "NAME_OR_ID")]
    api_credential: Option<String>,
    /// Poll for changes every minute instead of registering a webhook.
    #[arg(long)]
    poll_only: bool,
    /// Workspace (name or ID) that gets runs from Git; repeat for more (default: all workspaces of the repository).
    #[arg(long = "workspace", short, value_name = "WORKSPACE")]
    workspaces: Vec<String>,
}

/// What the first sync found out about diffs in comments.
#[derive(Debug, Default, Deserialize)]
struct Diffs {
    show_diffs: Option<bool>,
    is_private: Option<bool>,
}

pub(super) async fn run(app: &App, args: &ConnectArgs) -> anyhow::Result<Outcome> {
    let url = find::parse_url(&args.url)?;
    let workspace_ids = workspaces::find_ids(app, &args.workspaces).await?;
    let (connected, task, result) = send(app, args, &url, workspace_ids).await?;
    app.report(&task, &summary(&connected, &result))?;
    require_success(result)?;
    if connected.repository.forge != "none" {
        let diffs = serde_json::from_value(task.read::<Value>()?["result"].take()).unwrap_or_default();
        app.screen.note(&diffs_note(&connected, &diffs, url.as_str()));
    }
    app.screen.note(&next_step(&connected, &args.url));
    Ok(Outcome::Done)
}

/// Connects the repository, and changes no workspace. Prints nothing to stdout.
pub(in crate::commands) async fn without_opt_in(
    app: &App,
    url: &RepoUrl,
    forge: Option<Forge>,
    poll_only: bool,
) -> anyhow::Result<()> {
    let args = ConnectArgs {
        url: url.as_str().to_owned(),
        forge,
        api_credential: None,
        poll_only,
        workspaces: Vec::new(),
    };
    require_success(send(app, &args, url, Some(Vec::new())).await?.2)
}

/// Also returns the task and the result of the first sync.
async fn send(
    app: &App,
    args: &ConnectArgs,
    url: &RepoUrl,
    workspace_ids: Option<Vec<String>>,
) -> anyhow::Result<(ConnectedRepository, Document, SyncResult)> {
    let credential = credential_id(app, args.api_credential.as_deref()).await?;
    if registers_webhook(app, args, url).await? {
        ensure_secret(app).await?;
    }
    let body = json!({
        "url": url.as_str(), "forge": args.forge.map(Forge::kind), "api_credential_id": credential,
        "poll_only": args.poll_only, "workspace_ids": workspace_ids,
    });
    let started = app.client.call(routes::CONNECT_REPOSITORY, []).fields(body).creates(None).send().await?;
    let connected: ConnectedRepository = started.read()?;
    app.screen.warn_all(connected.warnings.iter().cloned().chain(loopback_warning(&connected)));

    let (task, result) = wait_for_sync(app, &started).await.context(STILL_CONNECTED)?;
    Ok((connected, task, result))
}

fn require_success(result: SyncResult) -> anyhow::Result<()> {
    let failures = Vec::from_iter(
        [
            ("The webhook could not be registered", result.webhook_error),
            ("The first sync failed", result.error),
        ]
        .into_iter()
        .filter_map(|(failure, why)| why.map(|why| format!("  {failure}: {why}"))),
    );
    anyhow::ensure!(
        failures.is_empty(),
        "{STILL_CONNECTED}, but:\n{}\nFix the cause, then run this command again.",
        failures.join("\n")
    );
    Ok(())
}

/// Predicts the server's choice of forge. An unknown forge needs no secret, because the server rejects the request.
async fn registers_webhook(app: &App, args: &ConnectArgs, url: &RepoUrl) -> anyhow::Result<bool> {
    if args.poll_only || url.transport() == Transport::Local {
        return Ok(false);
    }
    if let Some(forge) = args.forge {
        return Ok(forge.kind() != ForgeKind::None);
    }
    let key = repository_key(url);
    // At version 1, the repository was recorded for a workspace and no user has chosen its forge.
    let known = find::all(app).await?.into_iter().find(|repo| repo.key == key && repo.version > 1);
    Ok(known.map_or_else(|| ForgeKind::of_host(host_of_key(&key)).is_some(), |repo| repo.forge != "none"))
}

/// Never replaces a secret: the webhooks of the business unit's other repositories are signed with it.
async fn ensure_secret(app: &App) -> anyhow::Result<()> {
    let seen = app.client.call(routes::GET_WEBHOOK, []).send().await?;
    if seen.read::<Value>()?["secret"]["configured"] != false {
        return Ok(());
    }
    let body = json!({ "secret": URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>()) });
    let call = app.client.call(routes::UPDATE_WEBHOOK, []).if_match(&seen).body(body);
    call.send().await.context("cannot set the webhook secret")?;
    app.screen.note("Generated the business unit's webhook secret.");
    Ok(())
}

fn loopback_warning(connected: &ConnectedRepository) -> Option<String> {
    let url: Server = connected.webhook_url.as_ref()?.parse().ok()?;
    let warning = "the webhook URL is a loopback address, which a Git host on another machine cannot reach; \
                   use --poll-only to connect without a webhook";
    url.is_loopback().then(|| warning.into())
}

fn summary(connected: &ConnectedRepository, result: &SyncResult) -> String {
    let webhook = match (&connected.webhook_url, &result.webhook_error) {
        (Some(url), None) => url.clone(),
        (Some(url), Some(_)) => format!("{url} (not registered)"),
        (None, _) => "none; changes are found by polling".into(),
    };
    facts(&[
        ("repository", Some(connected.repository.key.clone())),
        ("Git host", Some(connected.repository.forge.clone())),
        ("webhook", Some(webhook)),
        ("runs from Git", Some(counted(connected.workspace_ids.len(), "workspace"))),
        ("started", (result.runs_started > 0).then(|| counted(result.runs_started, "run"))),
    ])
}

fn next_step(connected: &ConnectedRepository, url: &str) -> String {
    let repository = &connected.repository;
    if connected.workspace_ids.is_empty() {
        format!("Next: plumb workspace import {url}")
    } else if repository.forge == "none" {
        "Next: push a change, then see plumb run list".into()
    } else {
        let host = host_of_key(&repository.key);
        format!("Next: open a pull request. To use comment commands: plumb git-host link {host} LOGIN")
    }
}

fn diffs_note(connected: &ConnectedRepository, diffs: &Diffs, url: &str) -> String {
    let edit = format!("plumb repo update {url} --show-diffs");
    match (diffs.is_private, diffs.show_diffs.unwrap_or(connected.repository.show_diffs)) {
        (Some(false), _) => "The repository is public, so comments show counts only.".into(),
        (_, true) => {
            format!(
                "Comments show redacted attribute diffs and error details to everyone who can read the pull request. \
                 To hide them: {edit} false"
            )
        }
        (_, false) => format!(
            "Comments omit attribute values and error details. To show them in a private repository: {edit} true"
        ),
    }
}
