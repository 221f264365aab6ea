//! Asking for a run.

use std::path::PathBuf;

use clap::Args;
use plumbline_core::delivery::runs::RunOptions;
use plumbline_core::formats::runs::RunSelection;
use serde_json::{Value, json};

use super::NAMED_FIELDS;
use super::follow::{Follow, Logs, outcome_of, watch_and_report};
use crate::api::views::{Run, Workspace};
use crate::api::{Document, routes};
use crate::app::App;
use crate::checkout::{Checkout, git};
use crate::commands::held_applies::Change;
use crate::commands::source_uploads;
use crate::commands::workspaces::{self, pair};
use crate::failure::Usage;
use crate::outcome::Outcome;

/// `plumb run plan|apply|destroy|drift`
#[derive(Debug, Args)]
pub(crate) struct TriggerArgs {
    /// Workspace name or ID.
    #[arg(required = true)]
    workspace: Option<String>,
    /// Branch, refs/tags/NAME or full commit ID to run (default: the workspace's branch; for a destroy, the last
    /// applied commit).
    #[arg(long, short)]
    branch: Option<String>,
    /// Upload and run the uncommitted code in this directory: the workspace's directory or the repository's root. Files
    /// that Git or .terraformignore ignores are left out.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["branch", "idempotency_key"])]
    local_dir: Option<PathBuf>,
    /// Message that describes the run.
    #[arg(long, short)]
    message: Option<String>,
    /// Terraform variable for this run only, as a literal string; repeat for more.
    #[arg(long = "var", value_name = "KEY=VALUE", value_parser = pair)]
    variables: Vec<(String, String)>,
    /// Terraform variable for this run only, as an HCL expression such as '["a", "b"]'; repeat for more.
    #[arg(long = "hcl-var", value_name = "KEY=EXPRESSION", value_parser = pair)]
    hcl_variables: Vec<(String, String)>,
    /// Secret Terraform variable for this run only, read from the environment variable of the same name and hidden in
    /// logs and API responses; repeat for more.
    #[arg(long = "secret-var", value_name = "KEY")]
    secret_variables: Vec<String>,
    /// Environment variable for this run only, such as `TF_LOG=debug`; repeat for more.
    #[arg(long = "env-var", value_name = "KEY=VALUE", value_parser = pair)]
    env_variables: Vec<(String, String)>,
    /// Secret environment variable for this run only, copied from your environment; repeat for more.
    #[arg(long = "secret-env-var", value_name = "KEY")]
    secret_env_variables: Vec<String>,
    /// Limit the plan to this resource address and its dependencies; repeat for more.
    #[arg(long = "target", value_name = "ADDRESS")]
    targets: Vec<String>,
    /// Leave this resource address and its dependents out of the plan; repeat for more (OpenTofu 1.9 or newer).
    #[arg(long, value_name = "ADDRESS", conflicts_with_all = ["targets", "with_dependents"])]
    exclude: Vec<String>,
    /// Only invoke the action at this address (Terraform 1.14 or newer).
    #[arg(long, value_name = "ADDRESS", conflicts_with_all = ["targets", "exclude", "replace", "refresh_only"])]
    invoke: Option<String>,
    /// Force replacement of the resource at this address; repeat for more.
    #[arg(long, value_name = "ADDRESS")]
    replace: Vec<String>,
    /// Only update the state to match the real infrastructure.
    #[arg(long, conflicts_with = "replace")]
    refresh_only: bool,
    /// Whether to refresh the state before planning (default: true).
    #[arg(long, value_name = "BOOL")]
    refresh: Option<bool>,
    /// Maximum concurrent operations (Terraform's default: 10).
    #[arg(long, value_name = "NUMBER")]
    parallelism: Option<u16>,
    /// Seconds that the apply waits for the state lock, at most 3600 (default: 0).
    #[arg(long, value_name = "SECONDS")]
    lock_timeout: Option<u32>,
    /// Approve the plan automatically if it has no changes and its apply runs no commands.
    #[arg(long)]
    auto_approve_if_no_changes: bool,
    /// With --auto-approve-if-no-changes, finish the run without running the empty apply.
    #[arg(long, requires = "auto_approve_if_no_changes")]
    skip_apply: bool,
    /// Mark resource deletions as intended for policy checks. Implied by `plumb run destroy`.
    #[arg(long)]
    allow_destroy: bool,
    /// Bypass policies, the budget and approval rules in an emergency, giving this reason (admin only).
    #[arg(long, value_name = "REASON")]
    break_glass: Option<String>,
    /// For a destroy, also plan the destruction of every deployed workspace that depends on this one. Each run needs its own
    /// approval, dependents first.
    #[arg(long, conflicts_with_all = ["no_wait", "targets", "idempotency_key", "auto_approve_if_no_changes"])]
    with_dependents: bool,
    /// Print the run and exit without waiting for it.
    #[arg(long)]
    no_wait: bool,
    /// Unique key for safe retries: repeating the command with the same key returns the same run.
    #[arg(long, value_name = "KEY")]
    idempotency_key: Option<String>,
}

/// Asks for the run and follows it.
pub(super) async fn trigger(app: &App, command: &str, args: &TriggerArgs) -> anyhow::Result<Outcome> {
    if command == "drift" && args.local_dir.is_some() {
        return Err(Usage::error("a drift check cannot use --local-dir; run `plumb run plan` with it"));
    }
    if args.with_dependents && command != "destroy" {
        return Err(Usage::error("--with-dependents applies only to `plumb run destroy`"));
    }
    let (workspace_id, head) = Box::pin(select(app, command, args)).await?;
    let options = RunOptions {
        targets: args.targets.clone(),
        replace: args.replace.clone(),
        refresh_only: args.refresh_only,
        refresh: args.refresh,
        parallelism: args.parallelism,
        lock_timeout_seconds: args.lock_timeout,
    };
    let selection = RunSelection { exclude: args.exclude.clone(), invoke: args.invoke.clone() };
    let mut body = json!({
        "workspace_id": workspace_id, "command": command, "variables": variables(args)?,
        "branch": args.branch, "message": args.message, "break_glass": args.break_glass,
        "auto_approve_if_no_changes": args.auto_approve_if_no_changes,
        "auto_approve_skip_apply": args.skip_apply,
        "allow_destroy": args.allow_destroy || command == "destroy",
        "options": (options != RunOptions::default()).then_some(options),
        "selection": (!selection.is_empty()).then_some(selection),
    });
    if let Some(directory) = &args.local_dir {
        let upload = Box::pin(source_uploads::send_directory(app, &workspace_id, command, directory));
        body["upload_id"] = upload.await?.into();
    }
    if args.break_glass.is_some() && matches!(command, "apply" | "destroy") {
        Box::pin(Change::BreakGlass(&workspace_id).name_runs(app)).await;
    }
    let call = app.client.call(routes::TRIGGER_RUN, []).fields(body).creates(args.idempotency_key.clone());
    let document = call.send().await?;
    if args.with_dependents {
        return super::teardown::plan_all(app, workspace_id, &document).await;
    }
    if args.no_wait {
        return started(app, &document, true).await;
    }
    let run = follow_started(app, &document).await?;
    if let Some((head, used)) = head.zip(run.as_ref().and_then(|run| run.commit_sha.as_ref()))
        && head != *used
    {
        app.screen.warn(&format!("the run used commit {used}, which this checkout has not fetched."));
    }
    Ok(outcome_of(run.as_ref()))
}

/// The ID of the named workspace, or of the current directory's. Warns if the run will not use the code of this checkout, and
/// otherwise returns its commit too: only the run shows whether the remote has moved since the last fetch.
async fn select(app: &App, command: &str, args: &TriggerArgs) -> anyhow::Result<(String, Option<String>)> {
    let (workspace, checkout): (Workspace, _) = match (&args.workspace, Checkout::current().await) {
        (Some(name), None) => return Ok((workspaces::find_id(app, name).await?, None)),
        (Some(name), Some(checkout)) => {
            let id = workspaces::find_id(app, name).await?;
            // Starting the run reports why the workspace cannot be read.
            let Ok(found) = workspaces::get(app, &id).await else { return Ok((id, None)) };
            (found.read()?, checkout)
        }
        (None, Some(checkout)) => {
            let found = workspaces::of_checkout(app, &checkout).await?;
            app.screen.note(&format!("Workspace {}@{}", found.name, found.environment));
            (found, checkout)
        }
        (None, None) => {
            return Err(Usage::error(format!(
                "this directory is not in a Git checkout; specify a workspace: plumb {command} WORKSPACE"
            )));
        }
    };
    // A destroy and a drift check are about what is deployed.
    if matches!(command, "plan" | "apply")
        && args.local_dir.is_none()
        && let Some(remote) = checkout.remote_of(&workspace.repo_url)
    {
        let reference = args.branch.as_ref().unwrap_or(&workspace.repo_ref);
        let differences = checkout.differences(remote, reference).await;
        if differences.is_empty() {
            return Ok((workspace.id, git(&checkout.root, &["rev-parse", "HEAD"]).await.ok()));
        }
        app.screen.warn(&format!(
            "the run uses {reference} as pushed to {}, but this checkout {}.\n\
                 To use your files, pass --local-dir . or push them; --branch selects another branch.",
            remote.name,
            differences.join(" and ")
        ));
    }
    Ok((workspace.id, None))
}

/// What follows once a run exists.
pub(in crate::commands) async fn started(
    app: &App,
    document: &Document,
    no_wait: bool,
) -> anyhow::Result<Outcome> {
    if !no_wait {
        return Ok(outcome_of(follow_started(app, document).await?.as_ref()));
    }
    app.look_up(document, NAMED_FIELDS).await;
    app.show(document, |screen, run: Run| {
        // The full ID: scripts capture it.
        screen.print(&format!("Started run {} ({}).", run.id, run.command))?;
        screen.note(&format!("Follow it: plumb run logs {} --follow", screen.named(&run.id)));
        screen.note(&format!("View it:   {}", app.server().run_link(&run.id)));
        Ok(())
    })
}

/// Follows a new run, and returns it once it is settled. `None` if the user pressed Ctrl-C.
pub(in crate::commands) async fn follow_started(
    app: &App,
    document: &Document,
) -> anyhow::Result<Option<Run>> {
    app.look_up(document, NAMED_FIELDS).await;
    let run: Run = document.read()?;
    app.screen.note(&format!(
        "Run {} ({})\n{}",
        app.screen.named(&run.id),
        run.command,
        app.server().run_link(&run.id)
    ));
    watch_and_report(app, Follow::from_beginning(app, &run.id, Logs::beside(&app.screen))).await
}

fn variables(args: &TriggerArgs) -> anyhow::Result<Vec<Value>> {
    let mut variables: Vec<Value> = Vec::new();
    for (key, value) in &args.variables {
        variables.push(json!({ "key": key, "value": value, "is_secret": false }));
    }
    for (key, value) in &args.hcl_variables {
        variables.push(json!({ "key": key, "value": value, "is_secret": false, "is_hcl": true }));
    }
    for text in &args.secret_variables {
        let (key, value) = secret("--secret-var", text)?;
        variables.push(json!({ "key": key, "value": value, "is_secret": true }));
    }
    for (key, value) in &args.env_variables {
        variables.push(json!({ "key": key, "category": "env", "value": value, "is_secret": false }));
    }
    for text in &args.secret_env_variables {
        let (key, value) = secret("--secret-env-var", text)?;
        variables.push(json!({ "key": key, "category": "env", "value": value, "is_secret": true }));
    }
    Ok(variables)
}

pub(in crate::commands) fn secret(flag: &str, text: &str) -> anyhow::Result<(String, String)> {
    if let Some((key, _)) = text.split_once('=') {
        return Err(Usage::error(format!("{flag} takes only a name: export {key}, then pass {flag} {key}")));
    }
    let value = std::env::var(text)
        .map_err(|_| Usage::error(format!("{flag} {text}: the environment variable is not set")))?;
    Ok((text.into(), value))
}
