//! The first plans, and the verdicts that follow from them.

use plumbline_core::formats::text::shell_word;
use serde_json::{Value, json};

use super::stacks::{Omission, Stack};
use crate::api::routes;
use crate::app::App;
use crate::commands::runs::{self, Follow, Logs};
use crate::commands::workspaces::import::{rows, text};
use crate::commands::workspaces::verdicts;

/// Plans that wait in the queue at once, so that other users' runs get their turn.
const QUEUED_MAX: usize = 10;

/// Plans upstream stacks first, and returns the runs. `None` if the user pressed Ctrl-C.
pub(super) async fn run(app: &App, mut pending: Vec<&Stack>) -> anyhow::Result<Option<Vec<Value>>> {
    let mut plans = Vec::new();
    while !pending.is_empty() {
        let names = Vec::from_iter(pending.iter().map(|stack| json!(stack.name)));
        let waits =
            |stack: &&Stack| rows(&stack.candidate, &["depends_on"]).iter().any(|name| names.contains(name));
        pending.sort_by_key(waits);
        let count = pending.partition_point(|stack| !waits(stack)).clamp(1, QUEUED_MAX);
        let mut started = Vec::new();
        for stack in pending.drain(..count) {
            started.push((&stack.name, start(app, stack.workspace_id.as_deref().unwrap_or_default()).await?));
        }
        for (name, id) in started {
            app.screen.note(&format!("Planning {name}"));
            let follow = Follow::from_beginning(app, &id, Logs::Hidden);
            let Some(run) = Box::pin(runs::until_settled(app, follow)).await? else { return Ok(None) };
            if !app.screen.json {
                let ending = Box::pin(runs::ending(app, &run)).await?;
                app.screen.print(&format!("{ending}\n{name}: {}", app.server().run_link(&id)))?;
            }
            plans.push(run.read()?);
        }
    }
    Ok(Some(plans))
}

/// The server's verdicts, followed by the stacks that were left out.
pub(super) async fn verdicts(app: &App, stacks: &[Stack]) -> anyhow::Result<Vec<Value>> {
    let ids =
        stacks.iter().filter(|stack| stack.omission.is_none()).filter_map(|stack| stack.workspace_id.clone());
    let mut all = verdicts::load(app, &Vec::from_iter(ids)).await?;
    all.extend(stacks.iter().filter_map(|stack| {
        let (status, reason) = match stack.omission? {
            Omission::Absent => ("new", "its backend has no state. To import it anyway, pass --include-new"),
            Omission::Destroyed => ("new", "its state is empty, as after a destroy. To import it anyway, pass --include-new"),
            Omission::StateWithheld => ("unknown", "its local state or backend file was not uploaded. Pass --upload-files"),
            Omission::StateAmbiguous => ("unknown", "several stacks could own its local state. Leave out the others with --skip"),
        };
        Some(json!({ "name": stack.name, "status": status, "cause": "left_out", "summary": format!("Left out: {reason}") }))
    }));
    Ok(all)
}

/// Suggests an apply only for a new stack.
pub(super) fn next_steps(verdicts: &[Value]) -> Vec<String> {
    let first = |field: &str, value: &str| {
        let found = verdicts.iter().find(|one| {
            one[field] == value && one["workspace_id"].is_string() && one["cause"] != "nothing_to_add"
        });
        found.map(|one| shell_word(&text(one, "name")).to_string())
    };
    let steps = [
        first("status", "new").map(|name| format!("plumb apply {name}   # only if it is not deployed yet")),
        first("status", "differs").map(|name| {
            format!("Read the plan of {name}, and correct its inputs. Then: plumb workspace verdict {name}")
        }),
        first("cause", "unmatched_state").map(|name| {
            format!("Decide whether {name} is deployed. Its plan names the choices: plumb run show {name}")
        }),
        first("cause", "failed")
            .map(|name| format!("Fix the error of {name}. Then: plumb workspace verdict {name}")),
        first("cause", "not_planned").map(|name| {
            format!(
                "Supply what {name} needs, and run `plumb init` again. To ignore a need: plumb plan {name}"
            )
        }),
        first("cause", "not_terraform").map(|name| format!("plumb plan {name}")),
    ];
    steps.into_iter().flatten().collect()
}

/// Returns the run's ID.
async fn start(app: &App, workspace_id: &str) -> anyhow::Result<String> {
    let started = app.client.call(routes::PLAN_BASELINE, [workspace_id]).creates(None).send().await?;
    Ok(text(&started.read()?, "id"))
}
