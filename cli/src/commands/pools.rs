//! Agent pools, their tokens and their agents.

use anyhow::{Context as _, ensure};
use chrono::{DateTime, Utc};
use clap::{Args, Parser};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::lookups::POOLS;
use super::require_changes;
use crate::api::{Document, given, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago, confirm, facts, one_line};

/// Manage agent pools, which run plans and applies in your own network.
#[derive(Debug, Parser)]
#[command(name = "pool")]
pub(crate) enum PoolCommand {
    /// List agent pools with their online agents, free slots and queues.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show a pool's queue, agents and tokens.
    Show {
        /// Pool name or ID.
        pool: String,
    },
    /// Create a pool, and print its token once (admin only).
    #[command(after_help = "Example:\n  (umask 077; plumb pool create datacenter > pool-token)")]
    Create {
        /// Pool name: lowercase letters, digits and hyphens.
        name: String,
        #[command(flatten)]
        settings: Settings,
    },
    /// Update a pool (admin only). Omitted options keep their values.
    Update {
        /// Pool name or ID.
        pool: String,
        /// New name, which new runs also have in the `agent_pool` claim of their identity tokens.
        #[arg(long)]
        name: Option<String>,
        #[command(flatten)]
        settings: Settings,
    },
    /// Delete a pool that no workspace or run uses, with its tokens (admin only).
    Delete {
        /// Pool name or ID.
        pool: String,
        /// Do not ask for confirmation.
        #[arg(long, short)]
        yes: bool,
    },
    /// Create another token, and print it once (admin only). Existing tokens stay valid until you revoke them.
    CreateToken {
        /// Pool name or ID.
        pool: String,
    },
    /// Revoke a token, so that its agents get no more runs (admin only).
    RevokeToken {
        /// Pool name or ID.
        pool: String,
        /// Token ID, from `plumb pool show`.
        token_id: Uuid,
        /// Do not ask for confirmation.
        #[arg(long, short)]
        yes: bool,
    },
    /// Confirm that an offline agent's executors have stopped, which fails its unfinished applies (admin only).
    ConfirmStopped {
        /// Pool name or ID.
        pool: String,
        /// Agent name or ID.
        agent: String,
        /// Do not ask for confirmation.
        #[arg(long, short)]
        yes: bool,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Settings {
    /// Let pull requests from forks run code in the pool's network (default for a new pool: false).
    #[arg(long, value_name = "BOOL")]
    allow_forks: Option<bool>,
    /// Let uncommitted code run in the pool's network (default for a new pool: false).
    #[arg(long, value_name = "BOOL")]
    allow_uploads: Option<bool>,
    /// Git credentials for modules, submodules and charts, beside each repository's own. Replaces the list; '' clears it.
    #[arg(long, value_name = "NAME,...")]
    git_credentials: Option<String>,
}

impl Settings {
    fn named(&self, name: Option<&str>) -> Map<String, Value> {
        let names = self
            .git_credentials
            .as_ref()
            .map(|names| Vec::from_iter(names.split_terminator(',').map(str::trim)));
        given(json!({ "name": name, "allow_forks": self.allow_forks, "allow_uploads": self.allow_uploads,
                      "git_credentials": names }))
    }
}

#[derive(Deserialize)]
struct Pool {
    id: String,
    name: String,
    allow_forks: bool,
    allow_uploads: bool,
    git_credentials: Vec<String>,
    workspace_count: i64,
    agents_online: i64,
    free_slots: i64,
    queue_length: i64,
    oldest_waiting: Option<WaitingRun>,
    agents: Vec<Agent>,
    tokens: Vec<Token>,
}

#[derive(Deserialize)]
struct WaitingRun {
    run_id: String,
    workspace_name: String,
    queued_at: Option<DateTime<Utc>>,
}

#[derive(Deserialize)]
struct Agent {
    id: String,
    token_id: String,
    name: String,
    version: String,
    profiles: Vec<String>,
    slots: i64,
    executors: i64,
    status: String,
    last_seen_at: Option<DateTime<Utc>>,
}

#[derive(Deserialize)]
struct Token {
    id: String,
    created_at: Option<DateTime<Utc>>,
}

#[derive(Deserialize)]
struct Created {
    token: IssuedToken,
}

#[derive(Deserialize)]
struct IssuedToken {
    secret: String,
    warning: String,
}

pub(crate) async fn run(app: &App, command: PoolCommand) -> anyhow::Result<Outcome> {
    match command {
        PoolCommand::List { page } => list(app, &page).await,
        PoolCommand::Show { pool } => app.show(&get(app, &pool).await?, print),
        PoolCommand::Create { name, settings } => {
            let call = app.client.call(routes::CREATE_POOL, []).body(settings.named(Some(&name)).into());
            app.show(&call.send().await?, |screen, created: Created| {
                print_token(app, &created.token)?;
                screen.note(&format!("Assign a workspace: plumb workspace update WORKSPACE --pool {name}"));
                Ok(())
            })
        }
        PoolCommand::Update { pool, name, settings } => {
            let change = require_changes(settings.named(name.as_deref()))?;
            let id = POOLS.id(app, &pool).await?;
            app.show(&app.client.call(routes::UPDATE_POOL, [&id]).body(change).send().await?, print)
        }
        PoolCommand::Delete { pool, yes } => {
            let pool = POOLS.get(app, &pool).await?;
            if app.declines_deletion(yes, &format!("Delete pool {} and its tokens?", pool.name)).await? {
                return Ok(Outcome::Failed);
            }
            app.client.call(routes::DELETE_POOL, [&pool.id]).send().await?;
            app.say(&format!("Deleted pool {}.", pool.name))
        }
        PoolCommand::CreateToken { pool } => {
            let id = POOLS.id(app, &pool).await?;
            let issued = app.client.call(routes::CREATE_POOL_TOKEN, [&id]).send().await?;
            app.show(&issued, |_, token: IssuedToken| print_token(app, &token))
        }
        PoolCommand::RevokeToken { pool, token_id, yes } => {
            revoke_token(app, &pool, &token_id.to_string(), yes).await
        }
        PoolCommand::ConfirmStopped { pool, agent, yes } => confirm_stopped(app, &pool, &agent, yes).await,
    }
}

async fn get(app: &App, pool: &str) -> anyhow::Result<Document> {
    let id = POOLS.id(app, pool).await?;
    app.client.call(routes::GET_POOL, [&id]).send().await
}

async fn list(app: &App, page: &PageArgs) -> anyhow::Result<Outcome> {
    let pools = app.client.call(routes::LIST_POOLS, []).page(page).send().await?;
    let table =
        Table::new(&["NAME", "WORKSPACES", "AGENTS ONLINE", "FREE SLOTS", "QUEUED", "OLDEST WAITING"]);
    app.table(&pools, table, "No agent pools.", |pool: Pool| {
        [
            pool.name,
            pool.workspace_count.to_string(),
            pool.agents_online.to_string(),
            pool.free_slots.to_string(),
            pool.queue_length.to_string(),
            pool.oldest_waiting.as_ref().map_or_else(|| "-".to_owned(), waiting),
        ]
    })
}

async fn revoke_token(app: &App, pool: &str, token_id: &str, yes: bool) -> anyhow::Result<Outcome> {
    let pool: Pool = get(app, pool).await?.read()?;
    let question = format!("Revoke the token? Online agents that use it: {}.", online_with(&pool, token_id));
    if !yes && !confirm(&question, "--yes").await? {
        return Ok(Outcome::Failed);
    }
    app.client.call(routes::REVOKE_POOL_TOKEN, [pool.id.as_str(), token_id]).send().await?;
    let outcome = app.say(&format!("Revoked token {token_id} of pool {}.", pool.name))?;
    app.screen.note(
        "If the token has leaked, also rotate the secrets and Git credentials of the pool's workspaces.",
    );
    Ok(outcome)
}

async fn confirm_stopped(app: &App, pool: &str, text: &str, yes: bool) -> anyhow::Result<Outcome> {
    let Pool { id, name, agents, .. } = get(app, pool).await?.read()?;
    let found =
        Vec::from_iter(agents.iter().filter(|one| one.name == text || one.id.eq_ignore_ascii_case(text)));
    ensure!(
        found.len() < 2,
        "several agents are named `{text}`; specify an ID from `plumb pool show {name}`"
    );
    let agent =
        found.first().with_context(|| format!("unknown agent `{text}`; see `plumb pool show {name}`"))?;
    let question = format!(
        "An apply on a host that is only disconnected keeps changing resources. Have all executors of {} stopped?",
        one_line(&agent.name)
    );
    if !yes && !confirm(&question, "--yes").await? {
        return Ok(Outcome::Failed);
    }
    app.client.call(routes::CONFIRM_AGENT_STOPPED, [&id, &agent.id]).send().await?;
    app.say(&format!("Marked agent {} and its executors as stopped.", agent.name))
}

/// Only the token goes to stdout, so that it can be redirected to the agent's token file.
fn print_token(app: &App, token: &IssuedToken) -> anyhow::Result<()> {
    app.screen.note("Save the token in a file now; it is shown only once.");
    app.screen.print(&token.secret)?;
    // Printed even with --quiet: it is about who can use the workspaces' credentials.
    app.screen.warn(&token.warning);
    let command = format!("plumbline-server agent --server {} --token-file FILE", app.server());
    app.screen.note(&format!("Start an agent: {command}"));
    Ok(())
}

fn print(screen: &Screen, pool: Pool) -> anyhow::Result<()> {
    let now = Utc::now();
    let allowed = |is_allowed: bool| Some(if is_allowed { "allowed" } else { "refused" }.to_owned());
    let oldest = pool.oldest_waiting.as_ref().map(|run| format!("run {} of {}", run.run_id, waiting(run)));
    screen.print(&facts(&[
        ("pool", Some(pool.name.clone())),
        ("id", Some(pool.id.clone())),
        ("workspaces", Some(pool.workspace_count.to_string())),
        ("fork plans", allowed(pool.allow_forks)),
        ("uploads", allowed(pool.allow_uploads)),
        ("git credentials", (!pool.git_credentials.is_empty()).then(|| pool.git_credentials.join(","))),
        ("free slots", Some(pool.free_slots.to_string())),
        ("queued", Some(pool.queue_length.to_string())),
        ("oldest waiting", oldest),
    ]))?;
    let mut tokens = Table::new(&["TOKEN ID", "CREATED", "AGENTS ONLINE"]);
    for token in &pool.tokens {
        tokens.row([token.id.clone(), ago(token.created_at, now), online_with(&pool, &token.id).to_string()]);
    }
    let mut agents =
        Table::new(&["AGENT ID", "NAME", "STATUS", "BUSY", "LAST CONTACT", "VERSION", "PROFILES"]);
    for agent in pool.agents {
        let (busy, contact) = (format!("{}/{}", agent.executors, agent.slots), ago(agent.last_seen_at, now));
        agents.row([
            agent.id,
            agent.name,
            agent.status,
            busy,
            contact,
            agent.version,
            agent.profiles.join(", "),
        ]);
    }
    screen.print("")?;
    agents.print(screen, "No agents.", None)?;
    screen.print("")?;
    tokens.print(screen, &format!("No tokens. Create one: plumb pool create-token {}", pool.name), None)
}

fn waiting(run: &WaitingRun) -> String {
    format!("{}, queued {}", run.workspace_name, ago(run.queued_at, Utc::now()))
}

fn online_with(pool: &Pool, token_id: &str) -> usize {
    pool.agents.iter().filter(|agent| agent.token_id == token_id && agent.status == "online").count()
}
