//! Prints the results of discovery and import.

use std::collections::BTreeMap;

use serde_json::Value;

use super::import::{rows, text};
use super::needs;
use crate::output::{Screen, Table};

/// A header and the cell of a row.
type Column = (&'static str, fn(&Value) -> String);

const OTHER_STATES_MAX: usize = 20;
const PATH: Column = ("PATH", |row| text(row, "path"));
const NAME: Column = ("NAME", |row| text(row, "name"));
const ENVIRONMENT: Column = ("ENVIRONMENT", |row| {
    let flag = if is_guess(row) { " (guess)" } else { "" };
    format!("{}{flag}", text(row, "environment"))
});
const VAR_FILES: Column = ("VAR FILES", |row| texts(row, "var_files").collect::<Vec<_>>().join(","));
const BACKEND: Column = ("BACKEND", |row| {
    row["state_check"]["location"].as_str().map_or_else(|| text(&row["backend"], "location"), str::to_owned)
});
const STATE: Column = ("STATE", |row| text(&row["state_check"], "status"));
const WORKSPACE: Column = ("TF WORKSPACE", |row| text(row, "terraform_workspace"));
const VARIANT: Column = ("SELECTED BY", |row| variant(&row["variant"]));
const NEEDS: Column = ("NEEDS", needs::cell);
const VERSION: Column = ("VERSION", |row| text(row, "tool_version"));

pub(super) fn print_discovered(screen: &Screen, result: &Value) -> anyhow::Result<()> {
    let candidates = rows(result, &["entries", "items", "workspaces", "candidates"]);
    let columns: &[Column] = &[
        PATH,
        NAME,
        ENVIRONMENT,
        ("REGION", |row| needs::with_proposal(row, "region")),
        ("ACCOUNT", |row| needs::with_proposal(row, "aws_account_id")),
        ("GCP PROJECT", |row| needs::with_proposal(row, "gcp_project_id")),
        ("SUBSCRIPTION", |row| needs::with_proposal(row, "azure_subscription_id")),
        ("KIND", |row| text(row, "kind")),
        ("IMPORTED", |row| if row["already_imported"] == true { "yes".into() } else { String::new() }),
        WORKSPACE,
        VERSION,
        VAR_FILES,
        VARIANT,
        STATE,
        BACKEND,
        NEEDS,
    ];
    table(candidates, columns).print(
        screen,
        "No Terraform modules or Helm charts were found in this repository.",
        None,
    )?;
    note_skipped(screen, rows(result, &["errors"]).iter().chain(rows(result, &["skipped"])));
    note_settings(screen, result, candidates);
    note_warnings(screen, candidates);
    needs::note(screen, candidates);
    let others = Vec::from_iter(texts(result, "other_states"));
    if !others.is_empty() {
        let listed = others[..others.len().min(OTHER_STATES_MAX)].join("\n  ");
        screen
            .note(&format!("States that no candidate has ({}; --json lists all):\n  {listed}", others.len()));
    }
    if result["can_check_states"] == true && candidates.iter().all(|row| row["state_check"].is_null()) {
        screen.note("To ask the backends which of these are deployed, add --check.");
    }
    if candidates.iter().any(|row| row["proposed"].is_object() && row["already_imported"] != true) {
        screen.note("The import uses a proposed account or region only with --accept-proposed.");
    }
    for (row, moved) in candidates.iter().filter_map(|row| Some((row, row.get("moved_from")?))) {
        screen.warn(&format!(
            "workspace {} may have moved from {} to {}, which the import therefore skips. To keep its state:\n  {}\n\
             If the directory is unrelated, import it with an entry that sets \"ignore_move\": true.",
            text(moved, "name"),
            text(moved, "path"),
            text(row, "path"),
            text(moved, "command")
        ));
    }
    if candidates.iter().any(is_guess) {
        screen.note(
            "Check each environment marked (guess): approval rules depend on it. To set it by path, pass \
             --assign 'PATTERN:environment=NAME' here and to the import.",
        );
    }
    Ok(())
}

pub(super) fn print_imported(screen: &Screen, result: &Value) -> anyhow::Result<()> {
    let created = rows(result, &["created"]);
    let columns: &[Column] = &[
        ("ID", |row| text(row, "id")),
        NAME,
        ENVIRONMENT,
        PATH,
        WORKSPACE,
        VERSION,
        VAR_FILES,
        VARIANT,
        STATE,
        BACKEND,
        NEEDS,
    ];
    table(created, columns).print(screen, "Nothing was imported.", None)?;
    note_imported(screen, result);
    // One paragraph below explains adoption for all of these.
    needs::note_only(screen, created, |row, need| need["kind"] != "state" || !must_adopt(row));
    let (foreign, ready): (Vec<&Value>, Vec<&Value>) = created.iter().partition(|row| must_adopt(row));
    if !foreign.is_empty() {
        let lines = foreign.iter().map(|row| format!("  {}: {}\n", NAME.1(row), BACKEND.1(row)));
        screen.tell(&format!(
            "These workspaces declare another backend. Their runs cannot be approved until the state is adopted:\n{}\
             To copy the existing state: plumb workspace adopt --all (or plumb workspace adopt NAME...)\n\
             To leave it in its backend: plumb workspace update NAME --keep-backend\n\
             If nothing is deployed yet: plumb workspace adopt --start-empty NAME",
            lines.collect::<String>()
        ));
    }
    if result["atlantis"].is_object() && !created.is_empty() {
        screen.note(
            "Once Atlantis no longer serves the repository, Plumbline can accept comments that start with `atlantis`:\n  \
             plumb repo update REPO --atlantis-commands true",
        );
    }
    if let Some(first) = ready.first() {
        screen.note(&format!("Next: plumb run plan {}", text(first, "name")));
    }
    Ok(())
}

/// What an import skipped, assumed and changed.
pub(crate) fn note_imported(screen: &Screen, result: &Value) {
    let created = rows(result, &["created"]);
    note_skipped(screen, rows(result, &["skipped"]).iter());
    note_settings(screen, result, created);
    note_warnings(screen, created);
    for gain in rows(result, &["gained"]) {
        let names = Vec::from_iter(texts(gain, "examples"));
        let more = gain["workspace_count"].as_u64().unwrap_or(0).saturating_sub(names.len() as u64);
        let more = if more == 0 { String::new() } else { format!(" and {more} more") };
        screen.note(&format!("The {} covers {}{more}", text(gain, "summary"), names.join(", ")));
    }
    let updated = rows(result, &["updated"]);
    for row in updated {
        let upstream = Vec::from_iter(texts(row, "depends_on")).join(", ");
        let upstream = if upstream.is_empty() { "no workspace" } else { &upstream };
        screen.note(&format!("{} now depends on {upstream}", text(row, "name")));
    }
    note_warnings(screen, updated);
    let guessed: Vec<String> =
        created.iter().filter(|row| is_guess(row)).map(|row| text(row, "name")).collect();
    if !guessed.is_empty() {
        screen.tell(&format!(
            "The environment is a guess for: {}. Approval rules depend on it, so approvers see a warning until you \
             confirm or correct it:\n  plumb workspace assign 'PATTERN:environment=NAME'",
            guessed.join(", ")
        ));
    }
}

/// The backend file and the environment variables that select a workspace's state.
pub(super) fn variant(variant: &Value) -> String {
    let settings = assignments(&variant["backend_config"]).chain(assignments(&variant["variables"]));
    Vec::from_iter(variant["backend_file"].as_str().map(str::to_owned).into_iter().chain(settings)).join(",")
}

/// Each member of an object as `NAME=VALUE`.
pub(super) fn assignments(object: &Value) -> impl Iterator<Item = String> {
    object
        .as_object()
        .into_iter()
        .flatten()
        .map(|(name, value)| format!("{name}={}", value.as_str().unwrap_or_default()))
}

/// Leaves out the columns that are empty in every row.
fn table(items: &[Value], columns: &[Column]) -> Table {
    let columns: Vec<&Column> =
        columns.iter().filter(|(_, cell)| items.iter().any(|row| !cell(row).is_empty())).collect();
    let headers: Vec<&'static str> = columns.iter().map(|(header, _)| *header).collect();
    let widest = if headers.contains(&BACKEND.0) { BACKEND.0 } else { PATH.0 };
    let mut table = Table::new(&headers).shrinking(widest);
    for row in items {
        table.row(
            columns
                .iter()
                .map(|(_, cell)| cell(row))
                .map(|cell| if cell.is_empty() { "-".into() } else { cell }),
        );
    }
    table
}

pub(crate) fn note_skipped<'v>(screen: &Screen, skipped: impl Iterator<Item = &'v Value>) {
    let mut skipped = skipped.peekable();
    if skipped.peek().is_none() {
        return;
    }
    for entry in skipped {
        screen.tell(&format!("skipped {}: {}", text(entry, "path"), text(entry, "reason")));
    }
    screen.note(
        "To import a skipped directory anyway, list it in a file for plumb workspace import --entries.",
    );
}

/// Prints the Atlantis file with its warnings, and the settings that are too long for a column.
fn note_settings(screen: &Screen, result: &Value, items: &[Value]) {
    if let Some(file) = result.get("atlantis") {
        let path = text(file, "path");
        screen
            .note(&format!("Project settings are from {path}. To ignore the file, pass --ignore-atlantis."));
        for warning in texts(file, "warnings") {
            screen.warn(&format!("{path}: {warning}"));
        }
    }
    for row in items {
        for (field, label) in [("trigger_paths", "also runs on changes to"), ("depends_on", "depends on")] {
            let list = Vec::from_iter(texts(row, field));
            if !list.is_empty() {
                screen.note(&format!("{} {label} {}", text(row, "name"), list.join(", ")));
            }
        }
    }
}

/// Prints each warning once, with the workspaces that it applies to.
fn note_warnings(screen: &Screen, items: &[Value]) {
    let mut names: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for row in items {
        let has_backend = !row["backend"].is_null() || !row["wrapper"].is_null();
        for warning in
            texts(row, "warnings").chain(row["state_check"]["reason"].as_str().filter(|_| has_backend))
        {
            names.entry(warning).or_default().push(text(row, "name"));
        }
    }
    for (warning, names) in names {
        screen.warn(&format!("{}: {warning}", names.join(", ")));
    }
}

fn must_adopt(row: &Value) -> bool {
    row["backend"]["is_foreign"] == true && row["state_mode"] != "external"
}

fn is_guess(row: &Value) -> bool {
    row["environment_guessed"] == true
}

fn texts<'v>(row: &'v Value, name: &str) -> impl Iterator<Item = &'v str> + use<'v> {
    rows(row, &[name]).iter().filter_map(Value::as_str)
}
