//! The lock of a workspace's state.

use chrono::Utc;
use serde_json::Value;

use super::workspaces;
use crate::api::routes;
use crate::api::views::{LockWaiter, StateLock};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{ago, confirm, facts};

pub(super) const RELEASE_HELP: &str =
    "The lock holder may still be writing. State written after the release is quarantined, not lost:
see plumb state quarantine list WORKSPACE.";

pub(super) async fn show(app: &App, workspace: &str) -> anyhow::Result<Outcome> {
    let id = workspaces::find_id(app, workspace).await?;
    let lock = app.client.call(routes::GET_STATE_LOCK, [&id]).send().await?;
    app.show(&lock, |screen, lock: StateLock| screen.print(&describe(app, &lock)))
}

pub(super) async fn release(app: &App, workspace: &str, yes: bool) -> anyhow::Result<Outcome> {
    let id = workspaces::find_id(app, workspace).await?;
    if !yes {
        let lock: StateLock = app.client.call(routes::GET_STATE_LOCK, [&id]).send().await?.read()?;
        app.screen.note(&describe(app, &lock));
        if !lock.held {
            return Ok(Outcome::Done);
        }
        if !confirm("Force-release this lock?", "--yes").await? {
            app.screen.note("The lock was not released.");
            return Ok(Outcome::Failed);
        }
    }
    app.client.call(routes::RELEASE_STATE_LOCK, [&id]).send().await?;
    app.say("Released the lock.")
}

fn describe(app: &App, lock: &StateLock) -> String {
    [Some(describe_holder(app, lock)), describe_workspace_lock(lock), describe_waiters(lock)]
        .into_iter()
        .flatten()
        .collect::<Vec<_>>()
        .join("\n")
}

/// The state may be free, and its workspace locked all the same.
fn describe_workspace_lock(lock: &StateLock) -> Option<String> {
    let locked = lock.workspace_lock.as_ref()?;
    let since = ago(locked.at, Utc::now());
    Some(format!("The workspace is locked by {}: {} ({since}).", locked.who, locked.reason))
}

fn describe_waiters(lock: &StateLock) -> Option<String> {
    let line = |waiter: &LockWaiter| {
        let who = waiter.who.as_deref().unwrap_or(&waiter.lock_id);
        let what = waiter.operation.as_deref().map(|what| format!(" for {what}")).unwrap_or_default();
        let since = ago(waiter.first_tried_at, Utc::now());
        format!("waiting: {who}{what}, {} attempts, first {since}", waiter.tries)
    };
    let lines: Vec<String> = lock.waiters.iter().map(line).collect();
    (!lines.is_empty()).then(|| lines.join("\n"))
}

fn describe_holder(app: &App, lock: &StateLock) -> String {
    if !lock.held {
        return "The state is not locked.".into();
    }
    let info = |name: &str| {
        let value = lock.info.as_ref()?.get(name)?;
        value.as_str().filter(|text| !text.is_empty()).map(str::to_owned)
    };
    let unreadable = lock.info.as_ref().filter(|info| !info.is_object()).map(Value::to_string);
    facts(&[
        ("locked", Some(ago(lock.locked_at, Utc::now()))),
        ("by", info("Who").or(unreadable)),
        ("operation", info("Operation")),
        ("info", info("Info")),
        ("run", lock.run_id.as_deref().map(|id| app.server().run_link(id))),
        ("lock id", lock.lock_id.clone()),
    ])
}
