//! Offers the state check, whose result replaces the questions about states.

use std::collections::BTreeMap;

use plumbline_core::formats::states::locations::can_keep;
use serde_json::{Value, json};

use super::questions::{Questions, yes_or_no};
use super::source::Source;
use super::stacks::{Omission, Stack};
use super::uploads::Uploads;
use super::{InitArgs, selection};
use crate::app::App;
use crate::commands::workspaces::import::{rows, text};
use crate::commands::workspaces::state_checks;

const OTHER_STATES_SHOWN_MAX: usize = 20;
const QUESTION: &str = "Ask the backends which states exist, and keep the states there? This runs the repository's code, read-only.";

pub(super) fn ask(args: &InitArgs, questions: &Questions, stacks: &[Stack]) -> anyhow::Result<bool> {
    let lacks_accounts = !stacks.is_empty() && stacks.iter().all(|stack| stack.lacks_account);
    if args.no_check || args.no_plan || !args.uses_existing_states() || lacks_accounts {
        return Ok(false);
    }
    Ok(args.yes || (questions.is_interactive() && yes_or_no(QUESTION, Some(true))?))
}

/// Returns a discovery with the result. `aws_account_id` also serves the units that only the check finds.
pub(super) async fn run(
    app: &App,
    source: &mut Source,
    stacks: &[Stack],
    aws_account_id: Option<&str>,
) -> anyhow::Result<Value> {
    let entries = Vec::from_iter(stacks.iter().map(Stack::entry));
    let is_shared = |id: &&str| {
        entries.iter().all(|entry| entry["aws_account_id"] == *id || entry["aws_account_id"] == "global")
    };
    let assignments = aws_account_id
        .filter(is_shared)
        .map(|id| json!([{ "pattern": source.directory(), "aws_account_id": id }]));
    let body = json!({ "entries": Some(&entries).filter(|all| !all.is_empty()), "assignments": assignments });
    let (task_id, _) = source.discover_with(app, body).await?;
    let linked =
        stacks.iter().filter_map(|stack| source.workspace_of(stack)).flat_map(|one| &one.aws_profiles);
    let profiles = BTreeMap::from_iter(linked.chain(stacks.iter().flat_map(|stack| &stack.profiles)));
    source.state_check_id =
        Some(state_checks::run(app, &task_id, json!({ "aws_profiles": profiles })).await?);
    source.discover(app).await
}

/// Reports the result. Beside deployed stacks, those without a state are often templates, so they are left out by default.
pub(super) fn conclude(app: &App, args: &InitArgs, found: &Value, stacks: &mut [Stack]) {
    app.screen.note(&selection::describe("Their states", stacks));
    let others = rows(found, &["other_states"]);
    if !others.is_empty() {
        let shown = Vec::from_iter(others.iter().filter_map(Value::as_str).take(OTHER_STATES_SHOWN_MAX));
        let heading = format!(
            "States that the check could not assign to a stack ({} of {})",
            shown.len(),
            others.len()
        );
        app.screen.note(&format!("{heading}:\n  {}", shown.join("\n  ")));
    }
    let is_any_deployed = stacks.iter().any(|stack| stack.checked() == Some("confirmed"));
    for stack in stacks.iter_mut().filter(|stack| {
        let Uploads { tfstate, backend_config, backend, .. } = &stack.uploads;
        !stack.is_imported() && tfstate.is_none() && backend_config.is_empty() && backend.is_none()
    }) {
        let candidate = &stack.candidate;
        let has_backend =
            candidate["backend"]["kind"].as_str().is_some_and(can_keep) || !candidate["wrapper"].is_null();
        match stack.checked() {
            Some("absent") if candidate["state_check"]["is_destroyed"] == true && !args.include_new => {
                stack.omission = Some(Omission::Destroyed)
            }
            Some("absent") if is_any_deployed && !args.yes && !args.include_new => {
                stack.omission = Some(Omission::Absent)
            }
            Some("unchecked") if has_backend => {
                let reason = text(&candidate["state_check"], "reason");
                app.screen.warn(&format!("The state of {} was not checked: {reason}", stack.name));
            }
            _ => {}
        }
    }
}
