//! Shows the grants and rules that a workspace gains or loses by a write.

use serde::Deserialize;

use crate::api::Document;
use crate::app::App;
use crate::output::Screen;

/// How a write changed the grants and rules that cover a workspace.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct SelectorChanges {
    gained: Vec<Selection>,
    lost: Vec<Selection>,
    carried: Vec<Selection>,
}

#[derive(Deserialize, PartialEq)]
struct Selection {
    id: String,
    summary: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Consequences {
    selectors: SelectorChanges,
    warnings: Vec<String>,
}

/// Prints the grants, rules and warnings in the response to a write.
pub(crate) fn report(app: &App, document: Document) -> anyhow::Result<Document> {
    let Consequences { selectors, warnings } = document.read()?;
    selectors.note(&app.screen, "The workspace");
    app.screen.warn_all(warnings);
    Ok(document)
}

impl SelectorChanges {
    pub(super) fn note(&self, screen: &Screen, subject: &str) {
        let kept = self.carried.iter().filter(|one| !self.gained.contains(one));
        for (what, selections) in [
            ("is now covered by", Vec::from_iter(&self.gained)),
            ("stays covered in its new environment by", Vec::from_iter(kept)),
            ("is no longer covered by", Vec::from_iter(&self.lost)),
        ] {
            let lines = Vec::from_iter(selections.iter().map(|one| one.summary.as_str()));
            if !lines.is_empty() {
                screen.tell(&format!("{subject} {what}:\n  {}", lines.join("\n  ")));
            }
        }
    }
}
