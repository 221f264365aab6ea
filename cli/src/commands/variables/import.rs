//! `plumb var import`. The server reads the file, so the CLI and the console agree on its values.

use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use plumbline_core::formats::variables::files;
use plumbline_core::formats::variables::imports::{FILE_BYTES_MAX, InvalidFile};
use serde::Deserialize;
use serde_json::json;

use super::{Owner, OwnerArgs, checks, kind};
use crate::api::{ApiError, routes};
use crate::app::App;
use crate::failure::Usage;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, confirm};

#[derive(Args)]
#[command(
    after_help = "Secrets stay secret; credentials and sensitive variables become secret. An error imports nothing.

Examples:
  plumb var import prod.tfvars --workspace web-prod
  plumb var import .env --variable-set cloudflare --secret ZONE_KEY --yes"
)]
pub(crate) struct ImportArgs {
    /// File to import, or - for stdin.
    file: PathBuf,
    #[command(flatten)]
    owner: OwnerArgs,
    /// Format of the file (default: detected from its name, then from its content).
    #[arg(long, value_parser = ["tfvars", "json", "env"])]
    format: Option<String>,
    /// Also store this variable as a secret. Can be repeated.
    #[arg(long, value_name = "KEY")]
    secret: Vec<String>,
    /// Show the changes without making them.
    #[arg(long)]
    dry_run: bool,
    /// Skip the confirmation prompt.
    #[arg(long, short, conflicts_with = "dry_run")]
    yes: bool,
}

#[derive(Deserialize)]
struct Imported {
    items: Vec<Item>,
    revision: String,
}

#[derive(Deserialize)]
struct Item {
    key: String,
    category: String,
    status: String,
    value: Option<String>,
    previous: Option<String>,
    is_secret: bool,
    is_hcl: bool,
    warning: Option<String>,
}

impl Imported {
    fn changes(&self) -> usize {
        self.items.iter().filter(|item| item.status != "unchanged").count()
    }
}

pub(crate) async fn run(app: &App, args: ImportArgs) -> anyhow::Result<Outcome> {
    let ImportArgs { file, owner, format, secret, dry_run, yes } = args;
    let content = files::encode(&read(&file)?);
    let file_name = file.file_name().map(|name| name.to_string_lossy());
    let call = match Owner::find(app, &owner, yes).await? {
        Owner::Unit => app.client.call(routes::IMPORT_VARIABLES, []),
        Owner::Set(id) => app.client.call(routes::IMPORT_SET_VARIABLES, [&id]),
        Owner::Workspace(id) => {
            // Has the server read the code, so that the import knows the sensitive variables and the types.
            checks::check(app, &Owner::Workspace(id.clone()), Vec::new()).await?;
            app.client.call(routes::IMPORT_WORKSPACE_VARIABLES, [&id])
        }
    };
    let send = |dry_run: bool, revision: Option<String>| {
        let fields = json!({
            "content": content, "is_base64": true, "file_name": file_name, "format": format, "secret_keys": secret,
            "dry_run": dry_run, "revision": revision,
        });
        call.clone().fields(fields).send()
    };
    // Each repetition needs the user's confirmation.
    let document = loop {
        let first = send(!yes, None).await.with_context(|| format!("cannot import {}", file.display()))?;
        let imported: Imported = first.read()?;
        let (changes, revision) = (imported.changes(), imported.revision.clone());
        if !app.screen.json {
            print(&app.screen, imported)?;
        }
        if yes || dry_run || changes == 0 {
            break first;
        }
        if !confirm(&format!("Import {changes} variable(s)?"), "--yes").await? {
            app.screen.note("Nothing was imported.");
            return Ok(Outcome::Failed);
        }
        match send(false, Some(revision)).await {
            Err(error) if is_outdated(&error) => app.screen.note(&error.to_string()),
            result => break result?,
        }
    };
    if app.screen.json {
        app.screen.document(&document)?;
    } else if dry_run {
        app.screen.note("This was a dry run. Nothing was imported.");
    } else {
        app.screen.note(&format!("Variables imported: {}", document.read::<Imported>()?.changes()));
    }
    Ok(Outcome::Done)
}

fn is_outdated(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref::<ApiError>(), Some(ApiError::Problem(problem)) if problem.status == 412)
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    let failed = || format!("cannot read {}", path.display());
    let source: Box<dyn io::Read> = if path == Path::new("-") {
        Box::new(io::stdin())
    } else {
        Box::new(std::fs::File::open(path).with_context(failed)?)
    };
    let mut bytes = Vec::new();
    source.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes).with_context(failed)?;
    if bytes.len() > FILE_BYTES_MAX {
        return Err(Usage::error(InvalidFile::TooLarge.to_string()));
    }
    Ok(bytes)
}

fn print(screen: &Screen, imported: Imported) -> anyhow::Result<()> {
    let mut table = Table::new(&["KEY", "STATUS", "KIND", "VALUE"]).shrinking("VALUE");
    for item in imported.items {
        if let Some(warning) = item.warning {
            screen.warn(&format!("{}: {warning}", item.key));
        }
        let value = item.value.unwrap_or_else(|| "(secret)".into());
        let value = item.previous.map(|previous| format!("{previous} -> {value}")).unwrap_or(value);
        table.row([item.key, item.status, kind(Some(&item.category), item.is_secret, item.is_hcl), value]);
    }
    table.print(screen, "No variables.", None)
}
