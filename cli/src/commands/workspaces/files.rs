//! `plumb workspace file`: the files that a workspace's runs get although they are not in Git.

use std::io::Read as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use chrono::{DateTime, Utc};
use clap::Subcommand;
use plumbline_core::formats::variables::files::encode;
use plumbline_core::formats::variables::ignored_files::{FILE_BYTES_MAX, locate, relative};
use serde::Deserialize;
use serde_json::{Value, json};

use super::import::text;
use crate::api::{Document, routes};
use crate::app::App;
use crate::checkout::git;
use crate::failure::Usage;
use crate::outcome::Outcome;
use crate::output::{Table, ago, bytes};

/// List, store or delete files that runs need and Git ignores, such as terraform.tfvars.
#[derive(Debug, Subcommand)]
pub(crate) enum FileCommand {
    /// List a workspace's ignored files. Their content cannot be read back.
    List {
        /// Workspace name or ID.
        workspace: String,
    },
    /// Store or replace an ignored file. Only an admin can store a file other than a var file.
    #[command(after_help = "Runs get the file at its path, and redact its values.

Examples:
  plumb workspace file set web-prod terraform.tfvars --public region
  plumb workspace file set web-prod ~/Downloads/new.yaml --as ../secrets.yaml")]
    Set {
        /// Workspace name or ID.
        workspace: String,
        /// The file, at most 45 KiB.
        file: PathBuf,
        /// Its path in runs, from the working directory (default: its place in this checkout).
        #[arg(long = "as", value_name = "PATH")]
        path: Option<String>,
        /// Show this key's value in logs and plans; repeat for more (default: the keys that are public now).
        #[arg(long, value_name = "KEY", value_delimiter = ',')]
        public: Vec<String>,
        /// Redact every value again.
        #[arg(long, conflicts_with = "public")]
        no_public: bool,
    },
    /// Delete an ignored file. Later runs do not get it.
    Delete {
        /// Workspace name or ID.
        workspace: String,
        /// The path that `list` shows.
        path: String,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
}

#[derive(Deserialize)]
pub(crate) struct StoredFile {
    id: String,
    pub(crate) path: String,
    size_bytes: Option<i64>,
    pub(crate) sha256: Option<String>,
    keys: Vec<String>,
    public_keys: Vec<String>,
    pub(crate) updated_at: DateTime<Utc>,
}

#[derive(Deserialize)]
struct StoredFiles {
    items: Vec<StoredFile>,
}

pub(crate) async fn run(app: &App, command: FileCommand) -> anyhow::Result<Outcome> {
    match command {
        FileCommand::List { workspace } => {
            let id = super::find_id(app, &workspace).await?;
            let document = app.client.call(routes::LIST_WORKSPACE_FILES, [&id]).send().await?;
            app.show(&document, |screen, files: StoredFiles| {
                let mut table = Table::new(&["PATH", "SIZE", "CHANGED", "PUBLIC KEYS"]);
                for file in files.items {
                    let size = file.size_bytes.map_or_else(|| "unreadable".to_owned(), bytes);
                    table.row([
                        file.path,
                        size,
                        ago(Some(file.updated_at), Utc::now()),
                        file.public_keys.join(", "),
                    ]);
                }
                table.print(screen, "No ignored files.", None)
            })
        }
        FileCommand::Set { workspace, file, path, public, no_public } => {
            let (id, content) = (super::find_id(app, &workspace).await?, read(&file)?);
            let path = match path {
                Some(path) => path,
                None => path_in_runs(&super::get(app, &id).await?.read()?, &file).await?,
            };
            let document =
                store(app, &id, &path, &content, Some(public).filter(|keys| no_public || !keys.is_empty()))
                    .await?;
            let StoredFile { path, keys, public_keys, .. } = document.read()?;
            let shown = match public_keys.len() {
                0 => "Its values are redacted.".to_owned(),
                count if count == keys.len() => "Its values are public.".to_owned(),
                _ => format!("Its values are redacted, except {}.", public_keys.join(", ")),
            };
            app.report(&document, &format!("Stored {path} for the next runs of {workspace}. {shown}"))
        }
        FileCommand::Delete { workspace, path, yes } => {
            let id = super::find_id(app, &workspace).await?;
            let file =
                list(app, &id).await?.into_iter().find(|file| file.path == path.trim_start_matches("./"));
            let file = file.with_context(|| {
                format!("{workspace} has no file {path}; see `plumb workspace file list {workspace}`")
            })?;
            if app
                .declines_at_terminal(yes, &format!("Delete {path}? Its content cannot be read back."))
                .await?
            {
                return Ok(Outcome::Failed);
            }
            app.client.call(routes::DELETE_WORKSPACE_FILE, [&id, &file.id]).send().await?;
            app.say(&format!("Deleted {path}. Later runs of {workspace} do not get it."))
        }
    }
}

pub(crate) async fn list(app: &App, id: &str) -> anyhow::Result<Vec<StoredFile>> {
    Ok(app.client.call(routes::LIST_WORKSPACE_FILES, [id]).send().await?.read::<StoredFiles>()?.items)
}

/// `None` keeps the public keys.
pub(crate) async fn store(
    app: &App,
    id: &str,
    path: &str,
    content: &[u8],
    public_keys: Option<Vec<String>>,
) -> anyhow::Result<Document> {
    let body = json!({ "path": path, "content": encode(content), "public_keys": public_keys });
    app.client.call(routes::PUT_WORKSPACE_FILE, [id]).fields(body).send().await
}

pub(crate) fn read(file: &Path) -> anyhow::Result<Vec<u8>> {
    let mut content = Vec::new();
    let opened = std::fs::File::open(file);
    opened
        .and_then(|opened| opened.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut content))
        .with_context(|| format!("cannot read {}", file.display()))?;
    anyhow::ensure!(
        content.len() <= FILE_BYTES_MAX,
        "{} exceeds {} KiB",
        file.display(),
        FILE_BYTES_MAX >> 10
    );
    Ok(content)
}

/// Where the file is in its checkout, which must be one of the workspace's code.
async fn path_in_runs(workspace: &Value, file: &Path) -> anyhow::Result<String> {
    let directory = file.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let (working_dir, name) =
        (text(workspace, "tf_working_dir"), file.file_name().unwrap_or_default().to_string_lossy());
    let root = git(directory, &["rev-parse", "--show-toplevel"]).await.ok();
    let prefix = git(directory, &["rev-parse", "--show-prefix"]).await.ok();
    let path = prefix.filter(|_| root.is_some_and(|root| Path::new(&root).join(&working_dir).is_dir()));
    let path = path.and_then(|prefix| locate(&prefix, &name)).ok_or_else(|| {
        Usage::error(format!(
            "{} is not in a checkout that has {working_dir}; give its path with --as",
            file.display()
        ))
    })?;
    if git(directory, &["--literal-pathspecs", "ls-files", "--error-unmatch", "--", &name]).await.is_ok() {
        return Err(Usage::error(format!("{path} is in Git, so runs already get it")));
    }
    Ok(relative(&working_dir, &path))
}
