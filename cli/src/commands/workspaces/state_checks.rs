//! Runs the state check of a discovery.

use serde_json::Value;

use super::import::text;
use crate::api::routes;
use crate::app::App;
use crate::commands::watch::reload;

/// Returns the ID of the finished check. `more` has the other fields of the request.
pub(crate) async fn run(app: &App, discovery_task_id: &str, mut more: Value) -> anyhow::Result<String> {
    more["discovery_task_id"] = discovery_task_id.into();
    let started = app.client.call(routes::START_STATE_CHECK, []).fields(more).creates(None).send().await?;
    let id = text(&started.read()?, "id");
    let pending =
        |check: Value| Ok((check["is_finished"] != true).then(|| "listing the backends".to_owned()));
    reload(&app.screen.progress(), started, app.client.call(routes::GET_STATE_CHECK, [&id]), pending).await?;
    Ok(id)
}
