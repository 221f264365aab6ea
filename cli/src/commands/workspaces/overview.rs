//! `plumb workspace set-description` and `plumb workspace deployment`.

use chrono::{DateTime, Utc};
use serde::Deserialize;
use serde_json::json;

use crate::api::routes;
use crate::app::App;
use crate::commands::source_uploads::Upload;
use crate::outcome::Outcome;
use crate::output::{Screen, ago, facts};

#[derive(Deserialize)]
struct Deployment {
    applied: Option<Applied>,
    incomplete_run_id: Option<String>,
    release: Option<Release>,
}

#[derive(Deserialize)]
struct Applied {
    applied_at: Option<DateTime<Utc>>,
    is_destroy: bool,
    is_targeted: bool,
    commit_sha: Option<String>,
    commit_subject: Option<String>,
    upload: Option<Upload>,
    cost: Option<Cost>,
}

#[derive(Deserialize)]
struct Cost {
    monthly: f64,
    currency: String,
    unpriced: u64,
}

#[derive(Deserialize)]
struct Release {
    name: String,
    namespace: String,
    installed: Option<Installed>,
}

#[derive(Deserialize)]
struct Installed {
    chart: String,
    revision: u32,
    object_count: u64,
}

pub(super) async fn set_description(app: &App, workspace: &str, text: &str) -> anyhow::Result<Outcome> {
    let id = super::find_id(app, workspace).await?;
    let call = app.client.call(routes::SET_WORKSPACE_DESCRIPTION, [&id]);
    let done = if text.trim().is_empty() { "Removed the description." } else { "Set the description." };
    app.report(&call.body(json!({ "description": text })).send().await?, done)
}

pub(super) async fn deployment(app: &App, workspace: &str) -> anyhow::Result<Outcome> {
    let id = super::find_id(app, workspace).await?;
    let deployment = app.client.call(routes::GET_WORKSPACE_DEPLOYMENT, [&id]).send().await?;
    app.look_up(&deployment, &["incomplete_run_id"]).await;
    app.show(&deployment, print)
}

fn print(
    screen: &Screen,
    Deployment { applied, incomplete_run_id, release }: Deployment,
) -> anyhow::Result<()> {
    if let Some(run) = incomplete_run_id.map(|id| screen.named(&id)) {
        screen.tell(&format!("Run {run} stopped during its apply, and may have changed what is deployed."));
    }
    let Some(applied) = applied else { return screen.print("No apply has succeeded yet.") };
    let upload = applied.upload.as_ref().map(Upload::label);
    let commit = [upload, applied.commit_sha, applied.commit_subject].into_iter().flatten();
    let cost = applied.cost.map_or_else(
        || "-".to_owned(),
        |Cost { monthly, currency, unpriced }| match unpriced {
            0 => format!("{monthly:.2} {currency}"),
            _ => format!("at least {monthly:.2} {currency} ({unpriced} unpriced)"),
        },
    );
    let installed = release.as_ref().and_then(|release| release.installed.as_ref());
    screen.print(&facts(&[
        (if applied.is_destroy { "destroyed" } else { "applied" }, Some(ago(applied.applied_at, Utc::now()))),
        ("commit", Some(Vec::from_iter(commit).join(" "))),
        ("scope", applied.is_targeted.then(|| "only the run's targets".to_owned())),
        ("monthly cost", Some(cost)),
        ("release", release.as_ref().map(|release| release.name.clone())),
        ("namespace", release.as_ref().map(|release| release.namespace.clone())),
        ("chart", installed.map(|installed| installed.chart.clone())),
        ("revision", installed.map(|installed| installed.revision.to_string())),
        ("objects", installed.map(|installed| installed.object_count.to_string())),
    ]))
}
