//! The preliminary changes of a run that is still planning, and the suggestion to turn them on.

use serde::Deserialize;

use super::plans;
use crate::api::views::{PlanChange, Run};
use crate::api::{Document, routes};
use crate::app::App;
use crate::output::Tone;

/// A field of the run, and of the response with the diff.
#[derive(Deserialize)]
struct Field<T> {
    early_diff: Option<T>,
}

#[derive(Deserialize)]
struct EarlyDiff {
    changes: Vec<PlanChange>,
    omitted: u32,
}

fn has_status(run: &Document, status: &str) -> bool {
    run.read::<Field<String>>().is_ok_and(|run| run.early_diff.as_deref() == Some(status))
}

/// The run's early diff, if it has one. A failure to load it is ignored, because the full plan follows.
pub(super) async fn text(app: &App, run: &Document, id: &str) -> Option<String> {
    if !has_status(run, "available") {
        return None;
    }
    let response = app.client.call(routes::GET_EARLY_DIFF, [id]).send().await.ok()?;
    let diff = response.read::<Field<EarlyDiff>>().ok()?.early_diff?;
    let heading = "Preliminary changes, planned without a refresh. The full plan follows, and can differ.";
    let mut lines = vec![app.screen.paint(Tone::Attention, heading)];
    lines.extend(diff.changes.iter().map(|change| plans::described(&app.screen, change, "")));
    lines.extend((diff.omitted > 0).then(|| format!("  and {} more", diff.omitted)));
    Some(lines.join("\n"))
}

pub(super) fn suggest(app: &App, document: &Document, run: &Run) {
    if has_status(document, "suggested") {
        let workspace = app.screen.named(&run.workspace_id);
        app.screen.note(&format!(
            "This plan was slow. To see changes before the refresh: plumb workspace update {workspace} --early-diff true"
        ));
    }
}
