//! The overview of a Helm run's plan: the release with its hooks and warnings, then a line for each object.

use super::plans::{Depth, dangers, download_text, heading, headline, rest, values};
use super::view::summary;
use crate::api::views::{PlanChange, Run};
use crate::api::{Page, routes};
use crate::app::App;

/// Hooks, warnings and tolerated manual edits come from the plan text. Without access to it, changes are only named.
pub(super) async fn plan(app: &App, run: &Run, depth: Depth) -> anyhow::Result<String> {
    let document = app.client.call(routes::LIST_PLAN_CHANGES, [&run.id]).send().await?;
    let page: Page<PlanChange> = document.read()?;
    let text = download_text(app, run).await;
    let mut listed = Vec::new();
    for change in &page.items {
        if text.is_ok() && matches!(change.kind.as_str(), "output" | "drift") {
            continue;
        }
        let mut notes = dangers(change);
        notes.extend(explanation(change).map(str::to_owned));
        listed.push(headline(&app.screen, &without_output_prefix(change.clone()), &notes));
        if depth == Depth::Values {
            listed.extend(values(&app.screen, change));
        }
    }
    listed.extend(rest(app, run, &document).await?);
    let release = match &text {
        Ok(text) => {
            let edits = text.lines().filter(|line| line.starts_with("  ! "));
            listed.extend(edits.map(|line| format!("  {line}")));
            text.split("\n\n").next().unwrap_or_default().to_owned()
        }
        Err(error) => format!("Hook fields and warnings are not shown: {error}"),
    };
    let first = if listed.is_empty() && page.items.is_empty() { summary(run) } else { heading(run) };
    if !listed.is_empty() {
        listed.insert(0, "Changes:".to_owned());
    }
    Ok([vec![first, release], listed].concat().join("\n"))
}

/// The API lists a release's chart, status and hooks as outputs, which Helm does not have.
pub(super) fn without_output_prefix(mut change: PlanChange) -> PlanChange {
    if let Some(name) = change.address.strip_prefix("output.").map(str::to_owned) {
        change.address = name;
    }
    change
}

fn explanation(change: &PlanChange) -> Option<&'static str> {
    match (change.kind.as_str(), change.reason.as_deref()) {
        ("drift", _) => Some("changed outside of Helm"),
        (_, Some("generated_on_every_render")) => {
            Some("the chart generates a new value on every render; set it in the values to keep it")
        }
        (_, Some("rendered_differently")) => Some("renders differently from the same chart and values"),
        (_, Some("tolerated_drift")) => Some("reverts a change that drift checks tolerate"),
        (_, Some("helm_hook")) => Some("by a hook"),
        (_, Some("helm_hook_deletes_data")) => Some("by a hook, which deletes its data"),
        _ if change.import_id.is_some() => Some("adopted by the release"),
        _ => (change.action == "forget").then_some("removed from the release, kept in the cluster"),
    }
}
