//! Finds a run or an instance by its short ID: the end of its ID.

use plumbline_core::orchestration::names::{ShortIdMatch, is_short_id};
use uuid::Uuid;

use crate::api::{Page, routes};
use crate::app::App;
use crate::failure::Usage;

/// The objects of these kinds whose ID ends with the text. Empty if the text is not a short ID.
pub(crate) async fn find(app: &App, text: &str, kinds: &[&str]) -> anyhow::Result<Vec<ShortIdMatch>> {
    if !is_short_id(text) || text.parse::<Uuid>().is_ok() {
        return Ok(Vec::new());
    }
    let call = app.client.call(routes::RESOLVE_SHORT_ID, []).query("suffix", Some(text));
    let page: Page<ShortIdMatch> = call.send().await?.read()?;
    Ok(page.items.into_iter().filter(|one| kinds.contains(&one.kind.as_str())).collect())
}

/// The ID of the only match, if there is a match. Several matches are a usage error that lists them.
pub(crate) fn only(text: &str, found: &[ShortIdMatch]) -> anyhow::Result<Option<Uuid>> {
    if found.len() > 1 {
        let lines = Vec::from_iter(found.iter().map(|one| format!("  {}  {}", one.id, one.description)));
        return Err(Usage::error(format!(
            "{text:?} is ambiguous; specify one of these IDs:\n{}",
            lines.join("\n")
        )));
    }
    Ok(found.first().map(|one| one.id))
}
