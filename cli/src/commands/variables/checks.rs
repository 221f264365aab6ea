//! The server's advice about variables that are about to be stored.

use std::time::Duration;

use anyhow::Context as _;
use serde::Deserialize;
use serde_json::{Value, json};

use super::Owner;
use crate::api::routes;
use crate::app::App;
use crate::commands::tasks;

/// A slow Git server or a paused queue must not prevent setting a variable.
const READ_TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Deserialize)]
struct Checked {
    items: Vec<Advice>,
    is_code_outdated: bool,
}

#[derive(Deserialize)]
pub(crate) struct Advice {
    pub(crate) is_secret: bool,
    pub(crate) is_hcl: bool,
    pub(crate) warnings: Vec<Warning>,
}

#[derive(Deserialize)]
pub(crate) struct Warning {
    pub(crate) code: String,
    pub(crate) message: String,
}

/// The advice for each item, after the server has read the workspace's code.
pub(crate) async fn check(app: &App, owner: &Owner, items: Vec<Value>) -> anyhow::Result<Vec<Advice>> {
    let (workspace_id, set_id) = match owner {
        Owner::Unit => (None, None),
        Owner::Set(id) => (None, Some(id)),
        Owner::Workspace(id) => (Some(id), None),
    };
    let body = json!({ "workspace_id": workspace_id, "variable_set_id": set_id, "items": items });
    let call = app.client.call(routes::CHECK_VARIABLES, []).fields(body);
    let mut checked: Checked = call.clone().send().await?.read()?;
    if let Some(id) = workspace_id.filter(|_| checked.is_code_outdated) {
        match read_code(app, id).await {
            Ok(()) => checked = call.send().await?.read()?,
            Err(error) => {
                app.screen.tell(&format!("Variables were not checked against the current code: {error}"));
            }
        }
    }
    Ok(checked.items)
}

async fn read_code(app: &App, id: &str) -> anyhow::Result<()> {
    let started = app.client.call(routes::READ_DECLARATIONS, [id]).creates(None).send().await?;
    let waiting = tasks::wait_for_first_attempt(app, &started, "reading the workspace's code");
    let (_, task) = tokio::time::timeout(READ_TIMEOUT, waiting).await.context("reading it timed out")??;
    let code = task.result.unwrap_or_default();
    match code["problems"][0].as_str() {
        Some(problem) if code["variables"][0].is_null() => anyhow::bail!("{problem}"),
        _ => Ok(()),
    }
}
