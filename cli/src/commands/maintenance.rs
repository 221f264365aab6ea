//! Pausing the installation, and recovering it after a restore.

use std::collections::BTreeSet;

use chrono::Utc;
use serde_json::json;

use super::held_applies::Change;
use super::watch::reload;
use crate::api::routes;
use crate::api::views::{InstallationStatus, RestoreProgress};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, ago, confirm, facts};

/// `plumb admin status`
pub(super) async fn status(app: &App) -> anyhow::Result<Outcome> {
    app.show(&app.client.call(routes::GET_INSTALLATION_STATUS, []).send().await?, show)
}

/// `plumb admin pause`
pub(super) async fn pause(app: &App, reason: &str, wait: bool) -> anyhow::Result<Outcome> {
    let call = app.client.call(routes::PAUSE_INSTALLATION, []).body(json!({ "reason": reason }));
    let mut document = call.send().await?;
    if wait {
        let call = app.client.call(routes::GET_INSTALLATION_STATUS, []);
        document = reload(&app.screen.progress(), document, call, |status: InstallationStatus| {
            anyhow::ensure!(status.paused.is_some(), "the installation was resumed while waiting");
            let running = status.executors_running;
            Ok((running > 0).then(|| format!("executors still running: {running}")))
        })
        .await?;
    }
    app.show(&document, show)
}

/// `plumb admin resume`
pub(super) async fn resume(app: &App) -> anyhow::Result<Outcome> {
    Change::Resume.name_runs(app).await;
    app.show(&app.client.call(routes::RESUME_INSTALLATION, []).send().await?, show)
}

/// `plumb admin after-restore`
pub(super) async fn after_restore(app: &App, yes: bool) -> anyhow::Result<Outcome> {
    let question = "Pause the installation, end all unfinished applies, and invalidate all sessions, API keys and pool tokens?";
    if !yes && !confirm(question, "--yes").await? {
        return Ok(Outcome::Failed);
    }
    let mut kinds = BTreeSet::new();
    let mut next = Some(json!({}));
    while let Some(position) = next {
        let document = app.client.call(routes::RECOVER_AFTER_RESTORE, []).body(position).send().await?;
        let progress: RestoreProgress = document.read()?;
        // Printed at once: if a later request fails, a second run does not find an ended apply again.
        if app.screen.json {
            app.screen.document(&document)?;
        }
        for found in progress.findings {
            let (unit, name) = (&found.business_unit, &found.name);
            app.say(&format!("{}: {unit}/{name} ({}): {}", found.kind, found.id, found.detail))?;
            kinds.insert(found.kind);
        }
        next = progress.next;
    }
    if kinds.is_empty() {
        app.say("No apply was unfinished, and every state matches the object store.")?;
    }
    for kind in &kinds {
        app.screen.tell(&format!("{kind}: {}", advice(kind)));
    }
    app.screen.tell(
        "The installation is paused, and all sessions, API keys and pool tokens are invalid. Run `plumb login`, review any \
         findings, then run `plumb admin resume`.",
    );
    Ok(Outcome::of(kinds.iter().all(|kind| kind == "run_cancelled")))
}

fn advice(kind: &str) -> &'static str {
    match kind {
        "apply_lost" => "blocked. Check what the apply changed, then run `plumb workspace unblock`.",
        "run_cancelled" => {
            "it may have applied after the backup. Check for its changes before you start a new run."
        }
        "instance_operation_lost" => {
            "check the instance. Retry a failed installation and resume a halted rollout; a deletion is retried \
             automatically."
        }
        "state_moved" => {
            "blocked. Promote or discard the state in `plumb state quarantine list`, then run `plumb workspace unblock`."
        }
        "state_missing" => {
            "blocked. Restore the named file from a backup, then run `plumb workspace unblock`."
        }
        "state_unverified" => "NOT checked and not blocked. Look for a newer state file before you resume.",
        _ => "see the backup and restore guide.",
    }
}

fn show(screen: &Screen, status: InstallationStatus) -> anyhow::Result<()> {
    let pause = status.paused.as_ref();
    let word = if pause.is_some() { "paused" } else { "active" };
    screen.print(&facts(&[
        ("status", Some(word.to_owned())),
        ("since", pause.map(|pause| ago(pause.at, Utc::now()))),
        ("by", pause.and_then(|pause| pause.by.clone())),
        ("reason", pause.and_then(|pause| pause.reason.clone())),
        ("executors running", Some(status.executors_running.to_string())),
        ("waiting for an executor", Some(status.executors_queued.to_string())),
    ]))
}
