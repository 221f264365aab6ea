//! Workspaces that keep their backend: the options of `create` and `update`, and `plumb workspace accept-backend`.

use chrono::Utc;
use clap::Args;
use plumbline_core::state_backend::tfstates::ExternalStateView;
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::find::get;
use crate::api::views::Workspace;
use crate::api::{given, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::ago;

/// Where the state is stored, and what prepares the directory.
#[derive(Debug, Args)]
pub(super) struct BackendFields {
    /// Leave the state in the configuration's own backend (admin only). Same as `--state-mode external`.
    #[arg(long, conflicts_with = "state_mode")]
    keep_backend: bool,
    /// Who stores the state: Plumbline (`managed`, default for a new workspace) or its own backend (`external`).
    #[arg(long, value_name = "MODE", value_parser = ["managed", "external"])]
    state_mode: Option<String>,
    /// Setting or file for `init -backend-config` of a kept backend, without secrets; repeat for more. Replaces the
    /// existing list; `none` clears it.
    #[arg(long, value_name = "NAME=VALUE|FILE")]
    backend_config: Vec<String>,
    /// Let Terragrunt prepare the directory. A new workspace then keeps its backend, unless --state-mode is given.
    #[arg(long)]
    terragrunt: bool,
    /// Stop using Terragrunt.
    #[arg(long, conflicts_with = "terragrunt")]
    no_terragrunt: bool,
    /// Exact Terragrunt version (default: `.terragrunt-version`, or the installed one); `none` clears it.
    #[arg(long, value_name = "VERSION")]
    terragrunt_version: Option<String>,
    /// Shell command to run in the directory before each plan, such as 'npm ci'. It gets the workspace's environment
    /// variables, including secrets; `none` clears it.
    #[arg(long, value_name = "COMMAND")]
    build_command: Option<String>,
}

impl BackendFields {
    /// The request for an existing workspace. Empty if no option was given.
    pub(super) fn change(&self) -> Map<String, Value> {
        let entries = match self.backend_config.as_slice() {
            [] => None,
            [only] if only == "none" => Some(&[][..]),
            entries => Some(entries),
        };
        let mode = self.state_mode.as_deref().or(self.keep_backend.then_some("external"));
        let [command, version] = [&self.build_command, &self.terragrunt_version]
            .map(|text| text.as_deref().map(|text| if text == "none" { "" } else { text }));
        let mut change = given(json!({
            "state_mode": mode, "backend_config": entries, "build_command": command, "terragrunt_version": version,
        }));
        if self.terragrunt || self.no_terragrunt {
            change.insert("wrapper".into(), json!(self.terragrunt.then_some("terragrunt")));
        }
        change
    }

    /// The request for a new workspace.
    pub(super) fn initial(&self) -> Map<String, Value> {
        let mut change = self.change();
        if self.terragrunt {
            change.entry("state_mode").or_insert_with(|| "external".into());
        }
        change
    }
}

#[derive(Debug, Args)]
pub(crate) struct AcceptArgs {
    /// Workspace name or ID.
    workspace: String,
    /// Run whose backend and state to accept (default: the tracked branch's run that did not find the pinned state).
    #[arg(long, value_name = "ID")]
    run: Option<Uuid>,
    /// Declare a new stack before its first run, which may then find a backend without a state.
    #[arg(long, conflicts_with = "run")]
    start_empty: bool,
}

/// The lines of `workspace show`.
pub(super) fn describe(state: &ExternalStateView, name: &str) -> String {
    let mut lines = vec![match &state.location {
        Some(location) => format!("kept in {location}"),
        None => "kept in its own backend, which the first run of the tracked branch pins".to_owned(),
    }];
    lines.extend(state.lineage.as_ref().map(|lineage| format!("lineage {lineage}")));
    lines.extend(state.lineage.as_ref().map(|_| match state.copy_confirmed_at {
        Some(at) => format!("copy confirmed {}", ago(Some(at), Utc::now())),
        None => format!("the copy may be outdated; to refresh it: plumb run plan {name}"),
    }));
    lines.extend(state.unaccepted.as_ref().map(|found| {
        let what = if found.is_empty { "no state" } else { "another state" };
        format!("found {what} in {}; to accept that: plumb workspace accept-backend {name}", found.location)
    }));
    lines.join("\n")
}

pub(crate) async fn accept(app: &App, args: AcceptArgs) -> anyhow::Result<Outcome> {
    let AcceptArgs { workspace: name, run, start_empty } = args;
    let Workspace { id, external_state, .. } = get(app, &name).await?.read()?;
    let body = match (run, external_state.and_then(|state| state.unaccepted)) {
        _ if start_empty => json!({ "start_empty": true }),
        (Some(run), _) => json!({ "run_id": run }),
        (None, Some(found)) => json!({ "run_id": found.run_id }),
        (None, None) => anyhow::bail!(
            "no run of the tracked branch of {name} has found a backend that awaits a decision. Pass --run for another \
             run, or --start-empty for a new stack"
        ),
    };
    let accepted = app.client.call(routes::ACCEPT_BACKEND, [&id]).body(body).send().await?;
    app.show(&accepted, |screen, workspace: Workspace| {
        let state = workspace.external_state.unwrap_or_default();
        screen.print(&match (state.location, state.lineage) {
            (Some(location), Some(lineage)) => {
                format!("Accepted the state with lineage {lineage} in {location}.")
            }
            (Some(location), None) => {
                format!("Accepted {location} without a state: an apply creates every resource.")
            }
            (None, _) => format!("{name} is a new stack: its first apply creates every resource."),
        })?;
        screen.note(&format!("Next: plumb run apply {name}"));
        Ok(())
    })
}
