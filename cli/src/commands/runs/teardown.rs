//! `plumb run destroy --with-dependents`. All plans are made first, while the upstream outputs still exist. The server names
//! the dependents, and refuses an approval that comes too early.

use std::collections::BTreeSet;

use serde_json::json;

use super::effects;
use super::follow::outcome_of;
use super::trigger::follow_started;
use crate::api::{Document, routes};
use crate::app::App;
use crate::outcome::Outcome;

struct Teardown<'a> {
    app: &'a App,
    workspaces: BTreeSet<String>,
    /// The runs that await approval, dependents first.
    runs: Vec<String>,
}

/// Follows the destroy of a workspace, and then plans those of its dependents.
pub(super) async fn plan_all(app: &App, workspace: String, run: &Document) -> anyhow::Result<Outcome> {
    let mut teardown = Teardown { app, workspaces: BTreeSet::from([workspace]), runs: Vec::new() };
    let outcome = teardown.follow(run).await;
    let (mut text, command) = match outcome {
        Ok(Outcome::WaitsForApproval) => ("Approve the destroys in this order:".to_owned(), "approve"),
        _ => ("The group cannot be destroyed. To withdraw its plans:".to_owned(), "run cancel"),
    };
    text.extend(teardown.runs.iter().map(|run| format!("\n  plumb {command} {}", app.screen.named(run))));
    if !teardown.runs.is_empty() {
        app.screen.note(&text);
    }
    outcome
}

impl Teardown<'_> {
    async fn follow(&mut self, document: &Document) -> anyhow::Result<Outcome> {
        let run = follow_started(self.app, document).await?;
        let outcome = outcome_of(run.as_ref());
        let (Some(run), Outcome::WaitsForApproval) = (run, outcome) else { return Ok(outcome) };
        let is_dependent = self.workspaces.len() > 1;
        let outcome = if is_dependent && self.is_excluded(&run.id).await? {
            Err(anyhow::anyhow!(
                "a dependent unit's exclude block covers destroy; destroy that workspace by name first"
            ))
        } else {
            Box::pin(self.plan_dependents(&run.id)).await
        };
        self.runs.push(run.id);
        outcome
    }

    async fn is_excluded(&self, run: &str) -> anyhow::Result<bool> {
        let run: serde_json::Value = self.app.client.call(routes::GET_RUN, [run]).send().await?.read()?;
        Ok(run["notices"]
            .as_array()
            .into_iter()
            .flatten()
            .any(|notice| notice["code"] == "excluded_from_group"))
    }

    async fn plan_dependents(&mut self, run: &str) -> anyhow::Result<Outcome> {
        for workspace in effects::dependents(self.app, run).await? {
            if self.workspaces.insert(workspace.clone()) {
                let body = json!({ "workspace_id": workspace, "command": "destroy", "allow_destroy": true });
                let started =
                    self.app.client.call(routes::TRIGGER_RUN, []).fields(body).creates(None).send().await?;
                let outcome = self.follow(&started).await?;
                if outcome != Outcome::WaitsForApproval {
                    return Ok(outcome);
                }
            }
        }
        Ok(Outcome::WaitsForApproval)
    }
}
