//! Git credentials: what lets Git into a unit's repositories.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use chrono::Utc;
use clap::{Args, Subcommand, ValueEnum};
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::{read_text, require_changes, tasks};
use crate::api::views::{GitCredential, GitCredentialTest, GitCredentialUsage};
use crate::api::{Document, given, routes};
use crate::app::App;
use crate::failure::Usage;
use crate::flags::PageArgs;
use crate::input::read_secret_file;
use crate::outcome::Outcome;
use crate::output::{Table, ago, facts};

/// Longest secret that is sent.
const SECRET_BYTES_MAX: usize = 64 << 10;

/// `plumb git-credential …`
#[derive(Debug, Subcommand)]
pub(crate) enum GitCredentialCommand {
    /// List the business unit's Git credentials, without their secrets.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show a Git credential.
    Show {
        /// Git credential name or ID.
        credential: String,
    },
    /// Create a Git credential (admin only). The secret is read from a file or stdin.
    #[command(after_help = "Examples:
  plumb git-credential create forge --kind token --host git.example.com < token.txt
  plumb git-credential create deploy --kind ssh-key --host git.example.com --secret-file id_ed25519 \\
    --known-hosts git.example.com.keys # verified output of `ssh-keyscan git.example.com`
  plumb git-credential create app --kind github-app --host github.com --path-prefix my-org \\
    --app-id 123 --installation-id 456 --secret-file app.private-key.pem")]
    Create {
        /// Name of the Git credential.
        name: String,
        /// Authentication method.
        #[arg(long)]
        kind: Kind,
        /// Git host name, with `:port` for a non-default port.
        #[arg(long)]
        host: String,
        #[command(flatten)]
        fields: Box<Fields>,
        /// File that contains the token or private key (default: stdin).
        #[arg(long, value_name = "FILE")]
        secret_file: Option<PathBuf>,
    },
    /// Update a Git credential (admin only). Omitted options keep their values.
    Update {
        /// Git credential name or ID.
        credential: String,
        /// New name of the Git credential.
        #[arg(long)]
        name: Option<String>,
        #[command(flatten)]
        fields: Box<Fields>,
        /// File that contains the new token or private key, or `-` for stdin.
        #[arg(long, value_name = "FILE")]
        secret_file: Option<PathBuf>,
    },
    /// Delete a Git credential and its secret (admin only).
    Delete {
        /// Git credential name or ID.
        credential: String,
        /// Delete the credential even if workspaces use it.
        #[arg(long)]
        force: bool,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// List the workspaces that use a Git credential.
    Usage {
        /// Git credential name or ID.
        credential: String,
    },
    /// Test that a Git credential can read a repository. Exits with 1 if it cannot.
    Test {
        /// Git credential name or ID.
        credential: String,
        /// Repository URL (default: the URL of the previous test).
        #[arg(value_name = "URL")]
        repo_url: Option<String>,
        /// Print the task ID and exit without waiting for the result.
        #[arg(long)]
        no_wait: bool,
    },
}

/// How a credential lets Git in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Kind {
    /// Personal access token or password, over HTTPS.
    Token,
    /// Private key, over SSH.
    SshKey,
    /// GitHub App installation, over HTTPS.
    GithubApp,
}

/// What can be said beside the secret.
#[derive(Debug, Args)]
pub(crate) struct Fields {
    /// Use the credential only for repositories under this path, such as `org` or `group/team`.
    #[arg(long, value_name = "PATH")]
    path_prefix: Option<String>,
    /// Username to send with the token (default: the Git host's standard token username).
    #[arg(long)]
    username: Option<String>,
    /// Trusted SSH host key, as a `known_hosts` line or a SHA256:… fingerprint; repeat for more.
    #[arg(long = "host-key", value_name = "LINE")]
    host_keys: Vec<String>,
    /// File of trusted SSH host keys in `known_hosts` format.
    #[arg(long, value_name = "FILE")]
    known_hosts: Option<PathBuf>,
    /// GitHub App ID.
    #[arg(long)]
    app_id: Option<String>,
    /// GitHub App installation ID.
    #[arg(long)]
    installation_id: Option<i64>,
    /// GitHub API URL (default: derived from the host).
    #[arg(long, value_name = "URL")]
    api_url: Option<String>,
}

impl Fields {
    /// The fields that were named, under the API's names.
    fn named(&self) -> anyhow::Result<Map<String, Value>> {
        let mut keys = self.host_keys.clone();
        if let Some(path) = &self.known_hosts {
            let text = read_text(path)?;
            let lines = text.lines().map(str::trim);
            keys.extend(lines.filter(|line| !line.is_empty() && !line.starts_with('#')).map(str::to_owned));
        }
        Ok(given(json!({
            "path_prefix": self.path_prefix, "username": self.username, "app_id": self.app_id,
            "host_keys": (!keys.is_empty()).then_some(keys), "installation_id": self.installation_id,
            "api_url": self.api_url,
        })))
    }
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: GitCredentialCommand) -> anyhow::Result<Outcome> {
    use GitCredentialCommand as Do;
    match command {
        Do::List { page } => {
            let page = app.client.call(routes::LIST_GIT_CREDENTIALS, []).page(&page).send().await?;
            list(app, &page)
        }
        Do::Show { credential } => show(app, &get(app, &credential).await?),
        Do::Create { name, kind, host, fields, secret_file } => {
            let mut body = fields.named()?;
            body.extend(given(json!({ "name": name, "kind": kind, "host": host })));
            body.insert(secret_field(kind == Kind::Token), read_secret(secret_file.as_deref())?.into());
            let call = app.client.call(routes::CREATE_GIT_CREDENTIAL, []).body(body.into()).creates(None);
            let made = call.send().await?;
            app.show(&made, |screen, made: GitCredential| {
                screen.print(&format!("Stored Git credential {}, id {}.", made.name, made.id))?;
                if let Some(key) = &made.public_key {
                    screen.note(&format!("Add this public key to your Git host: {key}"));
                }
                screen.note(&format!("Next: plumb git-credential test {} URL", made.name));
                Ok(())
            })
        }
        Do::Update { credential, name, fields, secret_file } => {
            update(app, &credential, name, &fields, secret_file.as_deref()).await
        }
        Do::Delete { credential, force, yes } => delete(app, &credential, force, yes).await,
        Do::Usage { credential } => {
            let found: GitCredential = get(app, &credential).await?.read()?;
            let usage = app.client.call(routes::GET_GIT_CREDENTIAL_USAGE, [&found.id]).send().await?;
            print_usage(app, &usage)
        }
        Do::Test { credential, repo_url, no_wait } => test(app, &credential, repo_url, no_wait).await,
    }
}

async fn update(
    app: &App,
    text: &str,
    name: Option<String>,
    fields: &Fields,
    secret_file: Option<&Path>,
) -> anyhow::Result<Outcome> {
    let mut body = fields.named()?;
    body.extend(name.map(|name| ("name".to_owned(), name.into())));
    if secret_file.is_none() {
        require_changes(body.clone())?;
    }
    let document = get(app, text).await?;
    let now: GitCredential = document.read()?;
    if secret_file.is_some() {
        body.insert(secret_field(now.kind == "token"), read_secret(secret_file)?.into());
    }
    let call = app.client.call(routes::UPDATE_GIT_CREDENTIAL, [&now.id]).if_match(&document);
    let updated = call.body(body.into()).send().await?;
    show(app, &updated)
}

async fn delete(app: &App, text: &str, force: bool, yes: bool) -> anyhow::Result<Outcome> {
    let credential: GitCredential = get(app, text).await?.read()?;
    let question = format!("Delete Git credential {} for {}?", credential.name, credential.host);
    if app.declines_deletion(yes, &question).await? {
        return Ok(Outcome::Failed);
    }
    let call = app.client.call(routes::DELETE_GIT_CREDENTIAL, [&credential.id]);
    let answer = call.query("force", force.then_some(true)).send().await?;
    app.report(&answer, &format!("Deleted Git credential {}.", credential.name))
}

async fn test(app: &App, text: &str, repo_url: Option<String>, no_wait: bool) -> anyhow::Result<Outcome> {
    let credential: GitCredential = get(app, text).await?.read()?;
    let call = app.client.call(routes::TEST_GIT_CREDENTIAL, [&credential.id]);
    let started = call.fields(json!({ "repo_url": repo_url })).creates(None).send().await?;
    if no_wait {
        return tasks::show_started(app, &started);
    }
    let (document, task) = tasks::wait(app, &started, "testing access to the repository").await?;
    let result: GitCredentialTest = serde_json::from_value(task.result.unwrap_or_default())?;
    app.report(&document, &format!("{}: {}: {}", result.repo_url, result.outcome, result.detail))?;
    Ok(Outcome::of(result.outcome == "ok"))
}

fn list(app: &App, page: &Document) -> anyhow::Result<Outcome> {
    let now = Utc::now();
    let table = Table::new(&["ID", "NAME", "KIND", "HOST", "PATH", "LAST USED"]).shrinking("PATH");
    app.table(page, table, "No Git credentials.", |one: GitCredential| {
        let used = one.last_used_at.map_or_else(|| "never".into(), |at| ago(Some(at), now));
        [one.id, one.name, one.kind, one.host, one.path_prefix, used]
    })
}

fn show(app: &App, document: &Document) -> anyhow::Result<Outcome> {
    app.show(document, |screen, one: GitCredential| {
        let now = Utc::now();
        let secret = one.secret.masked_tail.map_or_else(|| "stored".into(), |tail| format!("…{tail}"));
        let keys = (!one.host_keys.is_empty()).then(|| one.host_keys.join(", "));
        screen.print(&facts(&[
            ("credential", Some(format!("{} ({})", one.name, one.id))),
            ("kind", Some(one.kind)),
            ("host", Some(one.host)),
            ("path", (!one.path_prefix.is_empty()).then_some(one.path_prefix)),
            ("username", one.username),
            ("secret", Some(secret)),
            ("public key", one.public_key),
            ("host keys", keys),
            ("app", one.app_id),
            ("installation", one.installation_id.map(|id| id.to_string())),
            ("api", one.api_url),
            ("tested with", one.test_repo_url),
            ("last used", one.last_used_at.map(|at| ago(Some(at), now))),
        ]))
    })
}

fn print_usage(app: &App, usage: &Document) -> anyhow::Result<Outcome> {
    app.show(usage, |screen, usage: GitCredentialUsage| {
        let shown = usage.workspaces.len();
        let mut table = Table::new(&["ID", "NAME", "REPOSITORY"]).shrinking("REPOSITORY");
        for workspace in usage.workspaces {
            table.row([workspace.id, workspace.name, workspace.repo_url]);
        }
        table.print(screen, "No workspaces use this credential.", None)?;
        if usage.workspaces_total > shown {
            screen.note(&format!("and {} more", usage.workspaces_total - shown));
        }
        Ok(())
    })
}

async fn get(app: &App, text: &str) -> anyhow::Result<Document> {
    let id = find_id(app, text).await?;
    app.client.call(routes::GET_GIT_CREDENTIAL, [&id]).send().await
}

/// The ID of a credential given by name or ID.
pub(super) async fn find_id(app: &App, name: &str) -> anyhow::Result<String> {
    if let Ok(id) = name.parse::<uuid::Uuid>() {
        return Ok(id.to_string());
    }
    let call = app.client.call(routes::LIST_GIT_CREDENTIALS, []);
    let found = call.find(|credential: &GitCredential| credential.name == name).await?;
    Ok(found.with_context(|| format!("Git credential `{name}` not found; see plumb git-credential list"))?.id)
}

/// Under which name the API takes the secret of a kind.
fn secret_field(is_token: bool) -> String {
    if is_token { "token" } else { "private_key" }.into()
}

/// The token or key, without surrounding whitespace.
fn read_secret(file: Option<&Path>) -> anyhow::Result<String> {
    let text = read_secret_file(file.unwrap_or(Path::new("-")))?;
    let secret = text.trim();
    if secret.is_empty() || secret.len() > SECRET_BYTES_MAX {
        return Err(Usage::error("the secret is empty or larger than 64 KiB; check --secret-file or stdin"));
    }
    Ok(secret.to_owned())
}
