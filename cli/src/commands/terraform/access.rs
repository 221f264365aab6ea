//! What the user may do with the workspace's state, checked before the tool starts.

use serde_json::Value;

use super::command_line::CommandLine;
use crate::api::routes;
use crate::api::views::{StateLock, Workspace};
use crate::app::App;

const READ_STATE: &str = "read_state";

/// Refuses a command that the state backend would refuse. Returns whether a plan must do without the state lock.
/// `settings` is the whole workspace response.
pub(super) async fn check(
    app: &App,
    workspace: &Workspace,
    settings: &Value,
    line: &CommandLine,
) -> anyhow::Result<bool> {
    let name = &workspace.name;
    let may_read =
        settings["permissions"].as_array().is_some_and(|all| all.iter().any(|one| one == READ_STATE));
    anyhow::ensure!(
        may_read || !(line.evaluates() || line.writes_state()),
        "you may not read the state of workspace {name}. Ask an admin for a read_state grant; an API key also \
         needs the apply capability"
    );
    let is_plan = line.name() == "plan";
    if !is_plan && !line.writes_state() {
        return Ok(false);
    }
    // Without the lock, the tool would learn that it cannot write the state only after it has changed resources.
    if workspace.state_writes.as_deref() == Some("runs_only") {
        anyhow::ensure!(
            is_plan,
            "only runs can write the state of workspace {name}. Start a run with `plumb run apply {name}`, or ask an admin \
             to run `plumb workspace update {name} --state-writes runs_and_people`"
        );
        return Ok(true);
    }
    if reads_by_grant(app, workspace).await {
        anyhow::ensure!(
            is_plan,
            "your grant lets you read the state of workspace {name}, but not write it. Start a run with `plumb run apply \
             {name}`, or ask an admin for the operator role"
        );
        return Ok(true);
    }
    if !is_plan && line.has_option("lock=false") {
        let lock: StateLock =
            app.client.call(routes::GET_STATE_LOCK, [&workspace.id]).send().await?.read()?;
        anyhow::ensure!(
            workspace.locked.is_none() && !lock.held,
            "workspace {name} or its state is locked, so the result could be refused. Run the command without -lock=false"
        );
    }
    Ok(false)
}

/// Whether only grants let the user read the state. A role that reads it also writes it, and no grant does. The key of a
/// CI job has no user to explain, and no grants.
async fn reads_by_grant(app: &App, workspace: &Workspace) -> bool {
    let Ok(response) = app.client.call(routes::EXPLAIN_ACCESS, [&workspace.id]).send().await else {
        return false;
    };
    let access: Value = response.read().unwrap_or_default();
    let mut permissions = access["permissions"].as_array().into_iter().flatten();
    let sources =
        permissions.find(|one| one["operation"] == READ_STATE).and_then(|one| one["sources"].as_array());
    sources.is_some_and(|all| !all.is_empty() && all.iter().all(|source| source["grant_id"].is_string()))
}
