//! Repositories and their webhook deliveries.

pub(super) mod connect;
mod find;
mod pull_requests;
mod rules;

use anyhow::Context as _;
use chrono::Utc;
use clap::{Args, Subcommand, ValueEnum};
use plumbline_core::formats::forges::ForgeKind;
use serde_json::{Value, json};

use super::workspaces::git::ApplyMode;
use super::{git_credentials, replacement, require_changes, tasks};
use crate::api::views::{Delivery, Repository, SyncResult};
use crate::api::{Document, given, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago, facts};

use find::{find_id, find_optional_id};
pub(super) use find::{find_id_or_only, parse_url};

/// `plumb repo …`
#[derive(Debug, Subcommand)]
pub(crate) enum RepoCommand {
    /// Let a repository's pushes and pull requests start runs, and register its webhook (admin only).
    Connect(connect::ConnectArgs),
    /// List the repositories that workspaces use.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show a repository's settings and its last sync.
    Show {
        /// Repository ID, URL or OWNER/NAME.
        repo: String,
    },
    /// Change a repository's settings (admin only). Omitted options keep their values.
    #[command(name = "update", visible_alias = "edit")]
    Edit(EditArgs),
    /// Check a repository for changes now, and start the runs that they require.
    Sync {
        /// Repository ID, URL or OWNER/NAME (default: the only repository).
        repo: Option<String>,
    },
    /// List webhook deliveries of the last 30 days, and why each did or did not start a run.
    Deliveries {
        /// Repository ID, URL or OWNER/NAME (default: all repositories).
        repo: Option<String>,
        #[command(flatten)]
        page: PageArgs,
    },
    /// List pull requests, newest first.
    Pulls(pull_requests::ListArgs),
    /// Show a pull request with its workspaces and their runs.
    Pull {
        /// Repository ID, URL or OWNER/NAME.
        repo: String,
        /// Pull request number.
        #[arg(value_parser = clap::value_parser!(i64).range(1..))]
        number: i64,
    },
    /// Manage the rules that create workspaces for new directories, or ignore directories.
    Rule {
        /// Repository ID, URL or OWNER/NAME (default: the only repository).
        #[arg(long, global = true)]
        repo: Option<String>,
        #[command(subcommand)]
        command: rules::RuleCommand,
    },
}

/// `plumb repo update`
#[derive(Debug, Args)]
pub(crate) struct EditArgs {
    /// Repository ID, URL or OWNER/NAME.
    repo: String,
    /// Product that hosts the repository.
    #[arg(long = "git-host", value_enum, value_name = "PRODUCT")]
    forge: Option<Forge>,
    /// Git credential for the Git host's API.
    #[arg(long, value_name = "NAME_OR_ID")]
    api_credential: Option<String>,
    /// Use the repository's HTTPS clone credential for the Git host's API.
    #[arg(long, conflicts_with = "api_credential")]
    no_api_credential: bool,
    /// Apply mode of the repository's current and future workspaces. Plan-only workspaces keep their mode.
    #[arg(long, value_enum, value_name = "MODE")]
    apply_mode: Option<ApplyMode>,
    /// Remove the default apply mode. Current workspaces keep their modes.
    #[arg(long, conflicts_with = "apply_mode")]
    no_apply_mode: bool,
    /// Whether operators can start plans for pull requests from forks.
    #[arg(long, value_name = "BOOL")]
    allow_forks: Option<bool>,
    /// Bot whose pull requests are planned automatically; repeat for more. Replaces the existing list.
    #[arg(long = "trusted-bot", value_name = "LOGIN")]
    trusted_bots: Vec<String>,
    /// Clear the list of trusted bots.
    #[arg(long, conflicts_with = "trusted_bots")]
    no_trusted_bots: bool,
    /// Whether comments in a private repository include redacted attribute diffs.
    #[arg(long, value_name = "BOOL")]
    show_diffs: Option<bool>,
    /// Whether a linked user's approving review approves the plans that were posted before it.
    #[arg(long, value_name = "BOOL")]
    count_reviews: Option<bool>,
    /// Whether a pull request is merged once all its changes are applied.
    #[arg(long, value_name = "BOOL")]
    auto_merge: Option<bool>,
    /// Whether comments that start with `atlantis` are commands too. Turn it on only once Atlantis no longer serves the repository.
    #[arg(long, value_name = "BOOL")]
    atlantis_commands: Option<bool>,
    /// Whether only the checks that the branch requires block an apply before merging and an automatic merge.
    #[arg(long, value_name = "BOOL")]
    required_checks_only: Option<bool>,
    /// Bot that no approver controls, so that a `--not-author` rule needs no extra approver for its pull requests; repeat
    /// for more. Replaces the existing list.
    #[arg(long = "non-approving-bot", value_name = "LOGIN")]
    non_approving_bots: Vec<String>,
    /// Clear the list of non-approving bots.
    #[arg(long, conflicts_with = "non_approving_bots")]
    no_non_approving_bots: bool,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(super) enum Forge {
    /// GitHub.com or GitHub Enterprise.
    Github,
    /// Forgejo.
    Forgejo,
    /// Gitea, which is shown as `forgejo`.
    Gitea,
    /// GitLab.com or self-managed GitLab.
    Gitlab,
    /// Plain Git: pushes start runs, and there are no pull requests.
    None,
}

impl Forge {
    fn kind(self) -> ForgeKind {
        match self {
            Self::Github => ForgeKind::Github,
            Self::Forgejo | Self::Gitea => ForgeKind::Forgejo,
            Self::Gitlab => ForgeKind::Gitlab,
            Self::None => ForgeKind::None,
        }
    }
}

/// Runs a `plumb repo` command.
pub(crate) async fn run(app: &App, command: RepoCommand) -> anyhow::Result<Outcome> {
    match command {
        RepoCommand::Connect(args) => connect::run(app, &args).await,
        RepoCommand::List { page } => list(app, &page).await,
        RepoCommand::Show { repo } => show(app, &get(app, &repo).await?).await,
        RepoCommand::Edit(args) => edit(app, &args).await,
        RepoCommand::Sync { repo } => sync(app, repo.as_deref()).await,
        RepoCommand::Deliveries { repo, page } => deliveries(app, repo.as_deref(), &page).await,
        RepoCommand::Pulls(args) => pull_requests::list(app, &args).await,
        RepoCommand::Pull { repo, number } => pull_requests::show(app, &repo, number).await,
        RepoCommand::Rule { repo, command } => rules::run(app, repo.as_deref(), command).await,
    }
}

async fn list(app: &App, page: &PageArgs) -> anyhow::Result<Outcome> {
    let found = app.client.call(routes::LIST_REPOSITORIES, []).page(page).send().await?;
    let table = Table::new(&["ID", "REPOSITORY", "PROVIDER", "SYNCED", "ERROR"]).shrinking("ERROR");
    let now = Utc::now();
    app.table(&found, table, "No repositories.", |repo: Repository| {
        [repo.id, repo.key, repo.forge, ago(repo.synced_at, now), repo.last_error.unwrap_or_default()]
    })
}

async fn get(app: &App, text: &str) -> anyhow::Result<Document> {
    let id = find_id(app, text).await?;
    app.client.call(routes::GET_REPOSITORY, [&id]).send().await
}

async fn show(app: &App, repository: &Document) -> anyhow::Result<Outcome> {
    app.look_up(repository, &["api_credential_id"]).await;
    app.show(repository, describe)
}

fn describe(screen: &Screen, repo: Repository) -> anyhow::Result<()> {
    let flag = |value: Option<bool>| value.map(|is_on| is_on.to_string());
    let logins = |all: &[String]| (!all.is_empty()).then(|| all.join(", "));
    screen.print(&facts(&[
        ("repository", Some(repo.key)),
        ("id", Some(repo.id)),
        ("url", Some(repo.url)),
        ("Git host", Some(repo.forge)),
        ("api credential", repo.api_credential_id.map(|id| screen.named(&id))),
        ("default apply mode", repo.default_apply_mode.map(|mode| mode.replace('_', "-"))),
        ("allow forks", Some(repo.allow_forks.to_string())),
        ("trusted bots", logins(&repo.trusted_bots)),
        ("non-approving bots", logins(&repo.non_approving_bots)),
        ("show diffs", Some(repo.show_diffs.to_string())),
        ("count reviews", flag(repo.count_reviews)),
        ("auto merge", flag(repo.auto_merge)),
        ("atlantis commands", flag(repo.atlantis_commands)),
        ("required checks only", flag(repo.required_checks_only)),
        ("synced", Some(ago(repo.synced_at, Utc::now()))),
        ("last error", repo.last_error),
        ("webhook", repo.webhook_warning),
    ]))
}

async fn edit(app: &App, args: &EditArgs) -> anyhow::Result<Outcome> {
    let credential = credential_id(app, args.api_credential.as_deref()).await?;
    let mut fields = given(json!({
        "forge": args.forge.map(Forge::kind), "api_credential_id": credential,
        "allow_forks": args.allow_forks, "show_diffs": args.show_diffs,
        "count_reviews": args.count_reviews, "auto_merge": args.auto_merge,
        "trusted_bots": replacement(&args.trusted_bots, args.no_trusted_bots),
        "atlantis_commands": args.atlantis_commands, "required_checks_only": args.required_checks_only,
        "non_approving_bots": replacement(&args.non_approving_bots, args.no_non_approving_bots),
        "default_apply_mode": args.apply_mode, "switch_workspaces": args.apply_mode.map(|_| true),
    }));
    if args.no_api_credential {
        fields.insert("api_credential_id".into(), Value::Null);
    }
    if args.no_apply_mode {
        fields.insert("default_apply_mode".into(), Value::Null);
    }
    let body = require_changes(fields)?;
    let seen = get(app, &args.repo).await?;
    let current: Repository = seen.read()?;
    let call = app.client.call(routes::UPDATE_REPOSITORY, [&current.id]).if_match(&seen).body(body);
    let updated = call.send().await?;
    show(app, &updated).await
}

async fn credential_id(app: &App, text: Option<&str>) -> anyhow::Result<Option<String>> {
    let Some(text) = text else { return Ok(None) };
    git_credentials::find_id(app, text).await.map(Some)
}

async fn sync(app: &App, repo: Option<&str>) -> anyhow::Result<Outcome> {
    let id = find_id_or_only(app, repo, "the argument REPO").await?;
    let started = app.client.call(routes::SYNC_REPOSITORY, [&id]).creates(None).send().await?;
    let (task, result) = wait_for_sync(app, &started).await?;
    // One unreadable branch does not stop the runs of the others.
    app.report(&task, &format!("Started {}.", counted(result.runs_started, "run")))?;
    match result.error {
        Some(error) => anyhow::bail!("syncing the repository failed: {error}"),
        None => Ok(Outcome::Done),
    }
}

async fn wait_for_sync(app: &App, started: &Document) -> anyhow::Result<(Document, SyncResult)> {
    let (document, task) = tasks::wait(app, started, "syncing the repository").await?;
    let result = serde_json::from_value(task.result.unwrap_or_default())
        .with_context(|| format!("cannot parse the result of task {}", task.id))?;
    Ok((document, result))
}

async fn deliveries(app: &App, repo: Option<&str>, page: &PageArgs) -> anyhow::Result<Outcome> {
    let id = find_optional_id(app, repo).await?;
    let call = app.client.call(routes::LIST_DELIVERIES, []).query("repository_id", id);
    let found = call.page(page).send().await?;
    let table = Table::new(&["RECEIVED", "EVENT", "BRANCH OR PR", "RESULT", "REASON"]).shrinking("REASON");
    let now = Utc::now();
    app.table(&found, table, "No webhook deliveries in the last 30 days.", |delivery: Delivery| {
        let subject = delivery.pull_request_number.map(|number| format!("#{number}")).or(delivery.branch);
        [
            ago(delivery.created_at, now),
            delivery.event,
            subject.unwrap_or_else(|| "-".into()),
            app.screen.status(&delivery.verdict),
            delivery.reason,
        ]
    })
}

fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
