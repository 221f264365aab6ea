//! `plumb catalog diff --fleet`: what a file would do to every live instance.

use plumbline_core::provisioning::previews::{Preview, PreviewDetail};
use serde_json::json;

use super::watch::reload;
use crate::api::{Document, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, clean};

/// Waits for the preview and shows it. Fails if any instance could not be looked at.
pub(super) async fn run(app: &App, catalog: &str) -> anyhow::Result<Outcome> {
    let call = app.client.call(routes::CREATE_PREVIEW, []).body(json!({ "catalog": catalog }));
    let document = wait(app, call.creates(None).send().await?, "instances").await?;
    let preview: Preview = document.read()?;
    app.look_up(&document, &["examples"]).await;
    let shown = app.show(&document, show)?;
    Ok(if preview.groups.iter().any(|group| group.error.is_some()) { Outcome::Failed } else { shown })
}

/// Polls until no `items` are pending.
pub(super) async fn wait(app: &App, started: Document, items: &str) -> anyhow::Result<Document> {
    let call = app.client.call(routes::GET_PREVIEW, [&started.read::<Preview>()?.id.to_string()]);
    reload(&app.screen.progress(), started, call, |Preview { pending, .. }: Preview| {
        Ok((pending > 0).then(|| format!("previewing: {pending} {items} remaining")))
    })
    .await
}

fn show(screen: &Screen, detail: PreviewDetail) -> anyhow::Result<()> {
    let preview = detail.preview;
    if preview.groups.is_empty() {
        return screen.print("No instance would be upgraded.");
    }
    for group in preview.groups {
        let example = group.examples.first().map(|id| screen.named(&id.to_string())).unwrap_or_default();
        let which = match group.instances {
            1 => format!("1 instance, {example}"),
            count => format!("{count} instances, such as {example}"),
        };
        screen.print(&format!("{}: {which}", clean(&group.service_type)))?;
        let lines = match (group.error, group.shape.unwrap_or_default().lines()) {
            (Some(error), _) => vec![format!("preview failed: {error}")],
            (None, []) => vec!["no changes".to_owned()],
            (None, lines) => lines.to_vec(),
        };
        lines.iter().try_for_each(|line| screen.print(&format!("  {}", clean(line))))?;
    }
    for findings in detail.findings.chunk_by(|one, other| one.service_type == other.service_type) {
        screen.print(&format!("{}: gate findings", clean(&findings[0].service_type)))?;
        for finding in findings {
            let plural = if finding.instances == 1 { "" } else { "s" };
            screen.print(&format!(
                "  {} ({} instance{plural})",
                clean(&finding.message),
                finding.instances
            ))?;
        }
    }
    Ok(())
}
