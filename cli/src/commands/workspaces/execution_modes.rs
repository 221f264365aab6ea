//! `--execution-mode` of `plumb workspace create` and `update`.

use anyhow::Context as _;
use serde_json::json;

use crate::api::{Document, routes};
use crate::app::App;

/// Returns the workspace with its new mode.
pub(super) async fn set(app: &App, id: &str, mode: &str) -> anyhow::Result<Document> {
    let call = app.client.call(routes::SET_WORKSPACE_EXECUTION_MODE, [id]);
    let sent = call.body(json!({ "execution_mode": mode })).send().await;
    sent.with_context(|| format!("cannot set the execution mode of workspace {id}"))
}
