//! The business unit's setup as one file. The server validates, compares and applies it.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context as _;
use chrono::Utc;
use clap::{Args, Subcommand};
use plumbline_core::formats::yaml::{self, Dialect, Node};
use serde_json::{Value, json};

use crate::api::{Document, given, routes};
use crate::app::App;
use crate::commands::{watch, workspaces};
use crate::failure::Usage;
use crate::flags::PageArgs;
use crate::input::read_text;
use crate::outcome::Outcome;
use crate::output::{Table, ago, confirm, plain};

const VALIDATION_TIME_MAX: Duration = Duration::from_secs(120);
/// The value of a plain `--overwrite`. It is not empty, so that an unset shell variable overwrites nothing.
const ALL_OBJECTS: &str = "*";

#[derive(Debug, Subcommand)]
pub(crate) enum SetupCommand {
    /// Print the business unit's setup as YAML, with references in place of secrets.
    #[command(after_help = "Example:\n  plumb setup export > setup.yaml")]
    Export,
    /// Show what applying a setup file would change, and who would gain access. Fails if a conflict stops any change.
    #[command(after_help = "Example:\n  plumb setup diff setup.yaml --exit-code")]
    Diff {
        #[command(flatten)]
        source: Source,
        /// Exit with code 4 if the business unit differs from the file.
        #[arg(long)]
        exit_code: bool,
    },
    /// Apply a setup file. Repeat the command to complete an interrupted apply.
    #[command(
        after_help = "A change that was made only outside the file is kept. The rest is applied, except what may widen access or
automation, and the exit code is 1.

Examples:
  plumb setup apply setup.yaml
  plumb setup apply setup.yaml --overwrite='schedule nightly of app@prod'"
    )]
    Apply {
        #[command(flatten)]
        source: Source,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// List the objects that setup files manage.
    List {
        /// List only this workspace (name or ID), with its variables and schedules.
        #[arg(long, short)]
        workspace: Option<String>,
        #[command(flatten)]
        page: PageArgs,
    },
    /// Print the JSON schema of setup files.
    Schema,
}

#[derive(Debug, Args)]
pub(crate) struct Source {
    /// Setup file. Its secrets are read from the environment variables that it names.
    file: PathBuf,
    /// For a version 1 file: delete objects that are missing from its sections, except instances and workspaces with state.
    #[arg(long)]
    prune: bool,
    /// Overwrite or delete objects that were changed outside the file, and take over those of another setup file. With
    /// =OBJECT, as the diff names it, only that object; repeat it for more.
    #[arg(long, value_name = "OBJECT", num_args = 0..=1, require_equals = true, default_missing_value = ALL_OBJECTS)]
    overwrite: Vec<String>,
    /// Accept a file that names another business unit than the selected one.
    #[arg(long)]
    allow_other_unit: bool,
}

pub(crate) async fn run(app: &App, command: SetupCommand) -> anyhow::Result<Outcome> {
    match command {
        SetupCommand::Export => {
            let document = app.client.call(routes::EXPORT_SETUP, []).send().await?;
            app.show(&document, |screen, export: Value| {
                warn(&export["warnings"]);
                screen.print_file(export["file"].as_str().context("the response has no file")?)
            })
        }
        SetupCommand::List { workspace, page } => {
            let within = workspaces::find_optional_id(app, workspace.as_deref()).await?;
            let call = app.client.call(routes::LIST_SETUP_OBJECTS, []).query("within", within);
            let (objects, table) =
                (call.page(&page).send().await?, Table::new(&["OBJECT", "FILE", "APPLIED"]));
            app.table(&objects, table, "No managed objects.", |one: Value| {
                let applied = ago(text(&one["applied_at"]).parse().ok(), Utc::now());
                [text(&one["object"]).to_owned(), text(&one["file"]).to_owned(), applied]
            })
        }
        SetupCommand::Schema => {
            let schema: Value = app.client.call(routes::GET_SETUP_SCHEMA, []).send().await?.read()?;
            app.screen.print_file(&format!("{schema:#}\n"))?;
            Ok(Outcome::Done)
        }
        SetupCommand::Diff { source, exit_code } => {
            let diff = compare_validated(app, &source.request()?).await?;
            show(app, &diff)?;
            // Other obstacles concern only this caller, such as a pull request's job that has no secrets.
            let can_be_applied =
                stopping(&diff, "conflicts").is_empty() && items(&diff["withheld"]).is_empty();
            Ok(if exit_code && differs(&diff) { Outcome::HasChanges } else { Outcome::of(can_be_applied) })
        }
        SetupCommand::Apply { source, yes } => Box::pin(apply(app, &source, yes)).await,
    }
}

impl Source {
    fn diff_command(&self) -> String {
        let prune = if self.prune { " --prune" } else { "" };
        let other_unit = if self.allow_other_unit { " --allow-other-unit" } else { "" };
        format!("plumb setup diff {}{prune}{other_unit}", self.file.display())
    }

    fn request(&self) -> anyhow::Result<Value> {
        let file = read_text(&self.file)?;
        let root = yaml::parse(file.as_bytes(), Dialect::Strict)
            .with_context(|| format!("cannot read {}", self.file.display()))?;
        let (mut secrets, mut names) = (json!({}), BTreeSet::new());
        read_secrets(&root, &mut secrets, &mut names)?;
        // Printed even with --quiet: a file can name any variable, and a reviewer must see which.
        if !names.is_empty() {
            eprintln!(
                "The file reads these environment variables: {}",
                plain(&Vec::from_iter(names).join(", "))
            );
        }
        let overwrites_all = self.overwrite.iter().any(|object| object == ALL_OBJECTS);
        Ok(Value::Object(given(json!({
            "file": file, "secrets": secrets, "prune": self.prune, "allow_other_unit": self.allow_other_unit,
            "overwrite": overwrites_all.then_some(true),
            "overwrite_objects": (!overwrites_all && !self.overwrite.is_empty()).then_some(&self.overwrite),
        }))))
    }
}

/// The server decides what an unset or empty variable means.
fn read_secrets<'a>(
    node: &'a Node,
    secrets: &mut Value,
    names: &mut BTreeSet<&'a str>,
) -> anyhow::Result<()> {
    if let Some(name) = node.get("from_env").and_then(Node::text) {
        if name == "PLUMB_API_KEY" {
            return Err(Usage::error(format!("line {}: a setup file cannot refer to {name}", node.line())));
        }
        names.insert(name);
        if let Some(value) = std::env::var_os(name) {
            secrets[name] = value
                .to_str()
                .with_context(|| format!("the environment variable {name} is not UTF-8"))?
                .into();
        }
    }
    for child in node.pairs().map(|(_, value)| value).chain(node.items()) {
        read_secrets(child, secrets, names)?;
    }
    Ok(())
}

async fn compare(app: &App, request: &Value) -> anyhow::Result<Value> {
    let diff: Value = app.client.call(routes::DIFF_SETUP, []).body(request.clone()).send().await?.read()?;
    anyhow::ensure!(diff["changes"].is_array(), "the response has no list of changes");
    Ok(diff)
}

/// Waits until the file's saved policies are validated. The server refuses the file if one is invalid.
async fn compare_validated(app: &App, request: &Value) -> anyhow::Result<Value> {
    let validated = watch::poll(async || {
        Ok(Some(compare(app, request).await?).filter(|diff| diff["is_validating"] != true))
    });
    let diff = tokio::time::timeout(VALIDATION_TIME_MAX, validated).await.ok();
    diff.context("a policy is saved, but not validated yet; see `plumb policy list`")?
}

async fn apply(app: &App, source: &Source, yes: bool) -> anyhow::Result<Outcome> {
    let (mut request, diff_command) = (source.request()?, source.diff_command());
    let mut diff = compare(app, &request).await?;
    // A broken pipe would otherwise end the command with exit code 0.
    show(app, &diff)
        .map_err(|error| anyhow::anyhow!("cannot print the diff, so nothing was changed: {error}"))?;
    let mut pending = Vec::from_iter(items(&diff["changes"]).iter().map(|change| change["id"].clone()));
    let total = pending.len();
    if !stopping(&diff, "obstacles").is_empty()
        || (total > 0 && !yes && !confirm("Apply these changes?", "--yes").await?)
    {
        app.screen.note("Nothing was changed.");
        return Ok(Outcome::Failed);
    }
    let mut has_waited = false;
    while !pending.is_empty() {
        request["changes"] = json!(pending);
        let sent = app.client.call(routes::APPLY_SETUP, []).body(request.clone()).send().await;
        let batch: Value = sent
            .with_context(|| {
                format!("the apply is incomplete; `{diff_command}` shows the remaining changes")
            })?
            .read()?;
        // Most of them were shown with the diff.
        warn(
            &items(&batch["warnings"])
                .iter()
                .filter(|one| !items(&diff["warnings"]).contains(one))
                .cloned()
                .collect(),
        );
        let before = pending.len();
        pending.retain(|id| !items(&batch["applied"]).contains(id));
        // The server postpones deletions until the file's policies are valid.
        if pending.len() == before && !has_waited {
            compare_validated(app, &request).await?;
            has_waited = true;
            continue;
        }
        anyhow::ensure!(pending.len() < before, "the server made none of the remaining changes");
        app.screen.note(&format!("Applied {} of {total}.", total - pending.len()));
    }
    if total > 0 || diff["is_validating"] == true {
        diff = compare_validated(app, &request).await?;
    }
    anyhow::ensure!(
        items(&diff["changes"]).is_empty(),
        "the business unit still differs from the file; see `{diff_command}`"
    );
    if diff["is_record_outdated"] == true {
        request["changes"] = json!([]);
        app.client.call(routes::APPLY_SETUP, []).body(request).send().await?;
        app.screen.note("Recorded the objects that the file manages.");
    }
    let is_complete = items(&diff["kept"]).is_empty();
    if !is_complete {
        eprintln!(
            "The business unit still differs from the file, because changes made outside it were kept."
        );
    }
    Ok(Outcome::of(is_complete))
}

/// The obstacles or conflicts that stop the whole apply.
fn stopping<'a>(diff: &'a Value, list: &str) -> Vec<&'a Value> {
    items(&diff[list]).iter().filter(|one| !items(&diff["kept"]).contains(one)).collect()
}

fn differs(diff: &Value) -> bool {
    ["changes", "conflicts", "unresolved"].iter().any(|list| !items(&diff[list]).is_empty())
}

fn show(app: &App, diff: &Value) -> anyhow::Result<()> {
    let (changes, mut lines) = (items(&diff["changes"]), Vec::new());
    let mut counts = [0_usize; 3];
    for change in changes {
        let (index, sign) = match text(&change["action"]) {
            "create" => (0, '+'),
            "delete" => (2, '-'),
            _ => (1, '~'),
        };
        counts[index] += 1;
        lines.push(format!("{sign} {}", text(&change["object"])));
        for field in items(&change["fields"]) {
            let (name, from, to) = (text(&field["name"]), &field["from"], &field["to"]);
            if text(to).trim_end().contains('\n') {
                lines.push(format!("    {name}:"));
                lines.extend(text(from).lines().map(|line| format!("      - {line}")));
                lines.extend(text(to).lines().map(|line| format!("      + {line}")));
            } else if sign == '+' {
                lines.push(format!("    {name}: {to}"));
            } else {
                lines.push(format!("    {name}: {from} -> {to}"));
            }
        }
    }
    lines.extend(items(&diff["access"]).iter().map(|gain| format!("Access: {}", text(gain))));
    lines.extend(items(&diff["unresolved"]).iter().map(|object| format!("! {}", text(object))));
    let ([created, updated, deleted], unit) = (counts, text(&diff["business_unit"]));
    lines.push(if !differs(diff) {
        format!("Business unit {unit}: no changes.")
    } else if changes.is_empty() {
        format!("Business unit {unit}: nothing to apply, but it differs from the file.")
    } else {
        format!("Business unit {unit}: {created} to create, {updated} to update, {deleted} to delete.")
    });
    app.report(&Document::of(diff), &plain(&lines.join("\n")))?;
    warn(&diff["warnings"]);
    for (label, list) in [("Kept", "kept"), ("Withheld until that is resolved", "withheld")] {
        for line in items(&diff[list]) {
            eprintln!("{label}: {}", plain(text(line)));
        }
    }
    for obstacle in stopping(diff, "obstacles") {
        let label =
            if items(&diff["conflicts"]).contains(obstacle) { "Cannot apply" } else { "You cannot apply it" };
        eprintln!("{label}: {}", plain(text(obstacle)));
    }
    Ok(())
}

/// Printed even with --quiet: a warning can mean that a secret or a grant was kept.
fn warn(warnings: &Value) {
    items(warnings).iter().for_each(|warning| eprintln!("Warning: {}", plain(text(warning))));
}

fn items(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
