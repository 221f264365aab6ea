//! Waiting for the work on an instance, and turning its result into an exit code.

use std::cell::Cell;
use std::ops::ControlFlow::{self, Break, Continue};

use uuid::Uuid;

use super::view::{Attention, Instance, get, show};
use crate::api::{Document, routes};
use crate::app::App;
use crate::commands::watch::reload;
use crate::outcome::Outcome;

/// The events that start or end the retry of a ready instance.
const RETRY_EVENTS: [&str; 4] = ["retried", "verified", "given_up", "deleting"];
/// The events that start a resize or an input change.
const CHANGE_EVENTS: [&str; 2] = ["resized", "inputs_changed"];
/// The attention codes of an instance that does not serve what was requested.
const FAILURES: &[&str] = &["down", "pods_outdated", "outputs_outdated", "delivery_failed"];

/// Waits until the instance is ready, or has failed.
pub(super) async fn until_ready(app: &App, document: Document) -> anyhow::Result<Outcome> {
    poll(app, document, FAILURES, readiness).await
}

/// Waits for a request that installs nothing. It also succeeds on an instance that is down.
pub(super) async fn until_refreshed(app: &App, document: Document) -> anyhow::Result<Outcome> {
    poll(app, document, &["health_check_failed", "outputs_outdated", "delivery_failed"], readiness).await
}

/// Waits for a request of the size and inputs that are already recorded, which may not be the installed ones.
pub(super) async fn until_confirmed(app: &App, document: Document) -> anyhow::Result<Outcome> {
    poll(app, document, &[&["upgrade_failed"], FAILURES].concat(), readiness).await
}

fn readiness(instance: &Instance) -> ControlFlow<Result<(), String>, &str> {
    match instance.status.as_str() {
        "ready" => Break(Ok(())),
        status @ ("failed" | "deleting" | "deleted") => {
            Break(Err(format!("The instance's status is {status}.")))
        }
        status => Continue(status),
    }
}

/// Waits until the instance shows its previous size and inputs again.
pub(super) async fn until_withdrawn(app: &App, document: Document) -> anyhow::Result<Outcome> {
    poll(app, document, &[], |instance| {
        let is_busy = instance.is_upgrading == Some(true) || instance.status == "provisioning";
        if is_busy && instance.events.first().is_none_or(|event| event.kind == "withdrawn") {
            Continue("being restored")
        } else {
            Break(Ok(()))
        }
    })
    .await
}

/// Waits for the installation that can follow a cancelled deletion.
pub(super) async fn until_restored(app: &App, document: Document) -> anyhow::Result<Outcome> {
    poll(app, document, FAILURES, |instance| match instance.status.as_str() {
        "ready" if instance.is_upgrading == Some(true) => Continue("being reinstalled"),
        "ready" => Break(instance.problem(&["upgrade_failed"]).map(Attention::text).map_or(Ok(()), Err)),
        status => Break(Err(format!("The instance's status is {status}."))),
    })
    .await
}

/// Waits until the instance is deleted, or its deletion has failed or was cancelled.
pub(super) async fn until_deleted(app: &App, document: Document) -> anyhow::Result<Outcome> {
    poll(app, document, FAILURES, |instance| {
        match (instance.status.as_str(), instance.problem(&["deletion_failed"])) {
            ("deleted", _) => Break(Ok(())),
            ("deleting", None) => Continue("deleting"),
            ("deleting", Some(problem)) => Break(Err(problem.text())),
            _ => Break(Err("The deletion was cancelled.".to_owned())),
        }
    })
    .await
}

/// Waits for the retry of a ready instance. Its status does not change, so the result is read from its events.
pub(super) async fn until_repaired(app: &App, id: Uuid) -> anyhow::Result<Outcome> {
    poll(app, get(app, id).await?, FAILURES, |instance| {
        match instance.events.iter().map(|event| event.kind.as_str()).find(|kind| RETRY_EVENTS.contains(kind))
        {
            Some("retried") => Continue("being reinstalled"),
            Some("verified") => Break(Ok(())),
            _ => Break(Err("The retry did not succeed.".to_owned())),
        }
    })
    .await
}

/// Waits for a resize or an input change.
pub(super) async fn until_changed(app: &App, id: Uuid) -> anyhow::Result<Outcome> {
    poll(app, get(app, id).await?, FAILURES, |instance| match change_result(instance) {
        Some(result) => Break(result.map_err(|why| format!("The change did not succeed. {why}"))),
        None => Continue("being upgraded"),
    })
    .await
}

/// The result of the latest resize or input change, or `None` while it is in progress.
pub(super) fn change_result(instance: &Instance) -> Option<Result<(), &str>> {
    let since = instance.events.iter().take_while(|event| !CHANGE_EVENTS.contains(&event.kind.as_str()));
    // The oldest one: a later health check belongs to the reinstallation of the previous values.
    let end = since.filter(|event| matches!(event.kind.as_str(), "verified" | "given_up")).last();
    match end {
        Some(event) if event.kind == "verified" => Some(Ok(())),
        Some(event) => Some(Err(&event.message)),
        None if instance.status != "ready" => Some(Err("The instance is no longer ready.")),
        None if instance.is_upgrading == Some(false) => Some(Err("It ended without a health check.")),
        None => None,
    }
}

/// Reloads the instance until `check` has a result, then shows it. Until then `check` returns the progress text.
/// Success also requires that it has none of the `failures`, and that the outputs are refreshed and delivered.
async fn poll(
    app: &App,
    document: Document,
    failures: &[&str],
    check: impl Fn(&Instance) -> ControlFlow<Result<(), String>, &str>,
) -> anyhow::Result<Outcome> {
    let call = app.client.call(routes::GET_INSTANCE, [&document.read::<Instance>()?.id]);
    let (progress, shown) = (app.screen.progress(), Cell::new(None));
    let document = reload(&progress, document, call, |instance: Instance| {
        let approval = instance.problem(&["awaiting_approval"]).map(Attention::text);
        if shown.replace(approval.clone()) != approval
            && let Some(text) = approval
        {
            progress.line(&text);
        }
        let status = match check(&instance) {
            Continue(status) => status,
            Break(Ok(())) if instance.is_refreshing == Some(true) => "being refreshed",
            Break(_) => return Ok(None),
        };
        let wait = instance.waiting_for.as_ref().map(|why| format!(": {why}")).unwrap_or_default();
        Ok(Some(format!("{} is {status}{wait}", instance.name())))
    })
    .await?;
    drop(progress);
    show(app, &document)?;
    let instance: Instance = document.read()?;
    let failure = check(&instance).break_value().and_then(Result::err);
    let failure = failure.or_else(|| instance.problem(failures).map(Attention::text));
    if let Some(why) = &failure {
        app.screen.note(why);
    }
    Ok(Outcome::of(failure.is_none()))
}
