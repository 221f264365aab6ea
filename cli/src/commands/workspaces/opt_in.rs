//! Opts imported workspaces in to runs from pushes and pull requests.

use anyhow::Context as _;
use serde_json::{Value, json};

use super::import::{rows, text};
use crate::api::routes;
use crate::app::App;
use crate::output::Screen;

/// Opts in the new workspaces, except those of projects that disable autoplan.
pub(crate) async fn run(app: &App, created: &[Value]) -> anyhow::Result<()> {
    let (manual, wanted): (Vec<&Value>, Vec<&Value>) =
        created.iter().partition(|row| row["autoplan_disabled"] == true);
    for (at, row) in wanted.iter().enumerate() {
        let id = text(row, "id");
        let call =
            app.client.call(routes::UPDATE_WORKSPACE_GIT, [&id]).body(json!({ "webhook_enabled": true }));
        let settings = call.send().await.with_context(|| {
            format!("the import succeeded, but runs from Git are off in: {}", names(&wanted[at..]))
        })?;
        super::writes::report(app, settings)?;
    }
    if !wanted.is_empty() {
        app.screen.note(&format!(
            "Runs from Git are on in: {}. Pushes now start runs. Pull requests do too if the repository is connected.",
            names(&wanted)
        ));
    }
    if !manual.is_empty() {
        app.screen.tell(&format!("Runs from Git are off, because autoplan is disabled: {}", names(&manual)));
    }
    Ok(())
}

/// Reports the new workspaces of a connected repository, which are not opted in.
pub(super) fn offer(screen: &Screen, result: &Value) {
    let created = Vec::from_iter(rows(result, &["created"]));
    if result["is_connected"] != true || created.is_empty() {
        return;
    }
    let wanted = created.iter().filter(|row| row["autoplan_disabled"] != true);
    let commands = wanted.map(|row| format!("\n  plumb workspace git {} --enable", text(row, "name")));
    screen.tell(&format!(
        "The repository is connected, but runs from Git are off, so pushes and pull requests start no runs in: \
         {}. Import with --runs-from-git, or turn them on now:{}",
        names(&created),
        commands.collect::<String>()
    ));
}

fn names(workspaces: &[&Value]) -> String {
    Vec::from_iter(workspaces.iter().map(|row| text(row, "name"))).join(", ")
}
