//! Asking for a run.

use clap::Args;
use serde_json::{Value, json};

use super::follow::{Follow, Logs, finish};
use crate::api::views::Run;
use crate::api::{Document, routes};
use crate::app::App;
use crate::commands::workspaces::{self, pair};
use crate::failure::Usage;
use crate::outcome::Outcome;

/// `plumb run plan|apply|destroy|drift`
#[derive(Debug, Args)]
pub struct TriggerArgs {
    /// The workspace's name or id.
    workspace: String,
    /// Branch, refs/tags/NAME or full commit ID for this run. Default: the workspace's branch; for a destroy, the commit
    /// that was applied last.
    #[arg(long, short)]
    branch: Option<String>,
    /// Why; kept in the history.
    #[arg(long, short)]
    message: Option<String>,
    /// A Terraform variable for this run only, exactly this text; repeat for more.
    #[arg(long = "var", value_name = "KEY=VALUE", value_parser = pair)]
    variables: Vec<(String, String)>,
    /// The same with an HCL expression as its value, such as '["a", "b"]'.
    #[arg(long = "hcl-var", value_name = "KEY=EXPRESSION", value_parser = pair)]
    hcl_variables: Vec<(String, String)>,
    /// The same for a secret, kept out of logs and answers. Its value comes from the environment variable of that
    /// name: command lines can be read by everybody on a machine.
    #[arg(long = "secret-var", value_name = "KEY")]
    secret_variables: Vec<String>,
    /// Environment variable for this run only, such as `TF_LOG=debug`; repeat for more.
    #[arg(long = "env-var", value_name = "KEY=VALUE", value_parser = pair)]
    env_variables: Vec<(String, String)>,
    /// Secret environment variable for this run only, copied from your environment; repeat for more.
    #[arg(long = "secret-env-var", value_name = "KEY")]
    secret_env_variables: Vec<String>,
    /// Only this resource and what it needs, by address; repeat for more.
    #[arg(long = "target", value_name = "ADDRESS")]
    targets: Vec<String>,
    /// Destroy this resource and create it anew; repeat for more.
    #[arg(long, value_name = "ADDRESS")]
    replace: Vec<String>,
    /// Change the state alone: bring it to what is there.
    #[arg(long, conflicts_with = "replace")]
    refresh_only: bool,
    /// With --refresh=false, plan against the stored state without refreshing it first. Default: true.
    #[arg(long, value_name = "BOOL")]
    refresh: Option<bool>,
    /// Operations at once; terraform's own number is 10.
    #[arg(long, value_name = "NUMBER")]
    parallelism: Option<u16>,
    /// How long the apply waits for the state's lock.
    #[arg(long, value_name = "SECONDS")]
    lock_timeout: Option<u32>,
    /// Apply without a person if the plan provably changes nothing.
    #[arg(long)]
    auto_approve_if_no_changes: bool,
    /// With the former: end the run without even starting the empty apply.
    #[arg(long, requires = "auto_approve_if_no_changes")]
    skip_apply: bool,
    /// Tell policies that the plan is meant to destroy something. `run destroy` always does.
    #[arg(long)]
    allow_destroy: bool,
    /// In an emergency, as an admin: why policies, budget and approval rules do not hold for this run.
    #[arg(long, value_name = "REASON")]
    break_glass: Option<String>,
    /// Do not follow the run; print it.
    #[arg(long)]
    no_wait: bool,
    /// The same key gives the same run, however often the command is repeated.
    #[arg(long, value_name = "KEY")]
    idempotency_key: Option<String>,
}

/// Asks for the run and follows it.
pub(super) async fn trigger(app: &App, command: &str, args: &TriggerArgs) -> anyhow::Result<Outcome> {
    let workspace_id = workspaces::find_id(app, &args.workspace).await?;
    let mut body = json!({
        "workspace_id": workspace_id,
        "command": command,
        "variables": variables(args)?,
        "auto_approve_if_no_changes": args.auto_approve_if_no_changes,
        "auto_approve_skip_apply": args.skip_apply,
        "allow_destroy": args.allow_destroy || command == "destroy",
    });
    for (name, value) in
        [("branch", &args.branch), ("message", &args.message), ("break_glass", &args.break_glass)]
    {
        if let Some(value) = value {
            body[name] = value.clone().into();
        }
    }
    let options = options(args);
    if options != json!({}) {
        body["options"] = options;
    }
    let call = app.client.call(routes::TRIGGER_RUN, []).body(body).creates(args.idempotency_key.clone());
    let document = call.send().await?;
    started(app, &document, args.no_wait).await
}

/// What follows once a run exists.
pub(super) async fn started(app: &App, document: &Document, no_wait: bool) -> anyhow::Result<Outcome> {
    if no_wait {
        return app.show(document, |screen, run: Run| {
            screen.print(&format!("Started run {} ({}).", run.id, run.command))?;
            screen.note(&format!("Watch it: plumb run logs {} --follow", run.id));
            Ok(())
        });
    }
    let run: Run = document.read()?;
    app.screen.note(&format!("Run {} ({})", run.id, run.command));
    finish(app, Follow::from_beginning(app, &run.id, Logs::beside(&app.screen))).await
}

fn options(args: &TriggerArgs) -> Value {
    let mut options = json!({});
    for (name, addresses) in [("targets", &args.targets), ("replace", &args.replace)] {
        if !addresses.is_empty() {
            options[name] = json!(addresses);
        }
    }
    if args.refresh_only {
        options["refresh_only"] = true.into();
    }
    if let Some(refresh) = args.refresh {
        options["refresh"] = refresh.into();
    }
    if let Some(number) = args.parallelism {
        options["parallelism"] = number.into();
    }
    if let Some(seconds) = args.lock_timeout {
        options["lock_timeout_seconds"] = seconds.into();
    }
    options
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

fn secret(flag: &str, text: &str) -> anyhow::Result<(String, String)> {
    if let Some((key, _)) = text.split_once('=') {
        return Err(Usage::error(format!("{flag} takes a name only: export {key} and say {flag} {key}")));
    }
    let value = std::env::var(text)
        .map_err(|_| Usage::error(format!("{flag} {text}: no environment variable of that name is set")))?;
    Ok((text.into(), value))
}
