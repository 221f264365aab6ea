//! `--dry-run`: what a new size or new inputs would change.

use serde::Deserialize;
use serde_json::{Map, Value};
use uuid::Uuid;

use super::inputs;
use crate::api::routes;
use crate::app::App;
use crate::commands::watch::reload;
use crate::outcome::Outcome;
use crate::output::{Screen, facts};

#[derive(Deserialize)]
struct Preview {
    id: String,
    is_pending: bool,
    version: Option<String>,
    inputs: Map<String, Value>,
    changes: Vec<String>,
    error: Option<String>,
    findings: Vec<String>,
}

/// Waits for the preview and shows it. Fails if the change would be refused.
pub(super) async fn run(app: &App, id: Uuid, fields: Value) -> anyhow::Result<Outcome> {
    let id = id.to_string();
    let started = app.client.call(routes::CREATE_INSTANCE_PREVIEW, [&id]).fields(fields).send().await?;
    let call = app.client.call(routes::GET_INSTANCE_PREVIEW, [&id, &started.read::<Preview>()?.id]);
    let document = reload(&app.screen.progress(), started, call, |preview: Preview| {
        Ok(preview.is_pending.then(|| "previewing the change".to_owned()))
    })
    .await?;
    let preview: Preview = document.read()?;
    app.show(&document, describe)?;
    Ok(Outcome::of(preview.error.is_none()))
}

fn describe(screen: &Screen, preview: Preview) -> anyhow::Result<()> {
    let lines = |lines: &[String]| (!lines.is_empty()).then(|| lines.join("\n"));
    let changes = lines(&preview.changes).or_else(|| preview.error.is_none().then(|| "none".to_owned()));
    screen.print(&facts(&[
        ("Version", preview.version),
        ("Inputs", lines(&inputs::pairs(&preview.inputs))),
        ("Changes", changes),
        ("Findings", lines(&preview.findings)),
        ("Refused", preview.error),
    ]))
}
