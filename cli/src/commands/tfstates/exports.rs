//! `plumb state export`: every state of a business unit, in a directory from which Terraform can continue.

mod files;
mod steps;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use plumbline_core::state_backend::tfstates::exports::{CurrentState, CurrentVersion};
use serde::Serialize;

use self::files::Place;
use crate::api::{Document, routes, save};
use crate::app::App;
use crate::failure::sentence;
use crate::outcome::Outcome;
use crate::output::clean;

pub(crate) const HELP: &str = "Each state goes to DIRECTORY/ENVIRONMENT/WORKSPACE, with a backend file and a README. States contain \
secrets, so only you can read the files, and each download is recorded in the audit log.
Repeat the command to resume it, or to get the states that have changed. It exits with 1 unless every state is exported and final.

Example:
  plumb state export leaving";

/// States that keep changing are reported after this many passes.
const PASSES_MAX: usize = 3;
const PAGE_ROWS: usize = 200;

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// Directory to create, or that of an earlier export.
    directory: PathBuf,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Status {
    Exported,
    /// Exported, but it may lack resources.
    Doubtful,
    KeptBackend,
    NoState,
    Failed,
}

#[derive(Serialize)]
struct Item {
    #[serde(flatten)]
    state: CurrentState,
    status: Status,
    file: Option<PathBuf>,
    error: Option<String>,
}

pub(crate) async fn run(app: &App, args: ExportArgs) -> anyhow::Result<Outcome> {
    let mut states = list(app).await?;
    let root = files::create_root(&args.directory)?;
    let mut errors = BTreeMap::new();
    for _ in 0..PASSES_MAX {
        errors = download_all(app, &root, &states).await;
        let before = std::mem::replace(&mut states, list(app).await?);
        if before.iter().map(identity).eq(states.iter().map(identity)) {
            break;
        }
    }
    let places = Place::of_all(&root, &states);
    let current = states.iter().zip(&places).filter(|(state, _)| state.version.is_some());
    let outdated =
        files::list_others(&root, &Vec::from_iter(current.map(|(_, place)| place.directory.clone())))?;
    let mut items = Vec::from_iter(states.into_iter().zip(places).map(|(state, place)| {
        let error = errors.remove(&state.workspace_id.0);
        conclude(state, &place, error)
    }));
    items.sort_by_cached_key(|item| (item.state.environment.clone(), item.state.name.clone()));
    let mut summary = summarize(&items);
    summary.extend(
        (!outdated.is_empty()).then(|| "\nThese directories of an earlier export are outdated:".into()),
    );
    for directory in &outdated {
        files::write_private(&directory.join("README.md"), steps::OUTDATED)?;
        summary.push(format!("- {}", directory.display()));
    }
    files::write_private(&root.join("README.md"), &steps::overview(&summary))?;
    if app.screen.json {
        app.screen.document(&Document::of(
            &serde_json::json!({ "directory": root, "items": items, "outdated": outdated }),
        ))?;
    } else {
        summary.iter().try_for_each(|line| app.screen.print(&clean(line)))?;
        app.screen.note(&format!("The next steps are in {}.", root.join("README.md").display()));
    }
    Ok(Outcome::of(items.iter().all(|item| !matches!(item.status, Status::Doubtful | Status::Failed))))
}

async fn list(app: &App) -> anyhow::Result<Vec<CurrentState>> {
    app.client.call(routes::LIST_CURRENT_STATES, []).query("limit", Some(PAGE_ROWS)).all().await
}

fn identity(state: &CurrentState) -> impl PartialEq {
    (state.workspace_id, &state.name, &state.environment, &state.terraform_workspace, &state.version)
}

/// Returns the errors by workspace.
async fn download_all(app: &App, root: &Path, states: &[CurrentState]) -> BTreeMap<uuid::Uuid, String> {
    let (progress, mut errors) = (app.screen.progress(), BTreeMap::new());
    for (at, (state, place)) in states.iter().zip(Place::of_all(root, states)).enumerate() {
        let Some(version) = &state.version else { continue };
        progress.now(&format!("Exporting {} of {}: {}", at + 1, states.len(), clean(&state.name)));
        if let Err(error) = download(app, state, version, &place).await {
            errors.insert(state.workspace_id.0, sentence(&error));
        }
    }
    errors
}

async fn download(
    app: &App,
    state: &CurrentState,
    version: &CurrentVersion,
    place: &Place,
) -> anyhow::Result<()> {
    if place.prepare(state, version)? {
        let response =
            app.client.call(routes::DOWNLOAD_STATE_VERSION, [&version.id.to_string()]).download().await?;
        save(response, &place.download()).await?;
        place.accept(version)?;
    }
    files::write_private(&place.directory.join(steps::BACKEND_FILE), &steps::backend(place)?)?;
    files::write_private(&place.directory.join("README.md"), &steps::of_workspace(state, place))
}

/// Compares the file with the version that the server has now.
fn conclude(state: CurrentState, place: &Place, error: Option<String>) -> Item {
    let Some(version) = &state.version else {
        let status = match &state.kept_backend {
            Some(_) => Status::KeptBackend,
            None if state.doubts.is_empty() => Status::NoState,
            None => Status::Doubtful,
        };
        return Item { state, status, file: None, error };
    };
    let verified = files::verify(&place.file, version).context("the state changed during the export");
    let error = error.or_else(|| verified.err().as_ref().map(sentence));
    let status = match &error {
        Some(_) => Status::Failed,
        None if state.doubts.is_empty() => Status::Exported,
        None => Status::Doubtful,
    };
    Item { status, file: error.is_none().then(|| place.file.clone()), state, error }
}

fn summarize(items: &[Item]) -> Vec<String> {
    let count = items.iter().filter(|item| item.file.is_some()).count();
    let mut lines = vec![format!("Exported states, with verified serials and checksums: {count}")];
    for (status, heading) in [
        (Status::KeptBackend, "These states are already in their own backends:"),
        (Status::NoState, "These workspaces have no state:"),
        (Status::Doubtful, "These states may lack resources. Resolve the cause, and export again:"),
        (Status::Failed, "These states were not exported:"),
    ] {
        let listed = Vec::from_iter(items.iter().filter(|item| item.status == status));
        lines.extend((!listed.is_empty()).then(|| format!("\n{heading}")));
        lines.extend(listed.into_iter().map(|Item { state, error, .. }| {
            let details =
                error.iter().chain(&state.kept_backend).chain(&state.doubts).filter(|text| !text.is_empty());
            let details = String::from_iter(
                details.enumerate().map(|(at, text)| [[": ", "; "][at.min(1)], text].concat()),
            );
            format!("- {} ({}){details}", state.name, state.environment)
        }));
    }
    lines
}
