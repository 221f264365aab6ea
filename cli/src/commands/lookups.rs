//! Finds an object in its list by its name, its ID or the end of its ID.

use anyhow::{Context as _, bail};
use plumbline_core::orchestration::names::is_short_id;
use serde::Deserialize;
use uuid::Uuid;

pub(crate) use super::export::PAGE_ITEMS;
use super::workspaces;
use crate::api::routes::{self, Route};
use crate::app::App;

/// Existing names that an error lists.
const NAMES_MAX: usize = 20;

pub(super) const TEAMS: Lookup = Lookup { ignores_case: true, ..Lookup::named("team", routes::LIST_TEAMS) };
pub(super) const POOLS: Lookup = Lookup::named("pool", routes::LIST_POOLS);
pub(super) const APPROVAL_RULES: Lookup = Lookup::named("approval rule", routes::LIST_APPROVAL_RULES);
pub(super) const AUTO_APPLY_RULES: Lookup = Lookup::named("auto-apply rule", routes::LIST_AUTO_APPLY_RULES);
pub(super) const DRIFT_REPAIR_RULES: Lookup =
    Lookup::named("drift repair rule", routes::LIST_DRIFT_REPAIR_RULES);
pub(crate) const API_KEYS: Lookup = Lookup::named("API key", routes::LIST_API_KEYS);
pub(crate) const TRUST_RULES: Lookup = Lookup::named("trust rule", routes::LIST_CI_TRUST_RULES);
pub(crate) const SCHEDULES: Lookup =
    Lookup { hint: "Also its name, or WORKSPACE:NAME", ..Lookup::named("schedule", routes::LIST_SCHEDULES) };
pub(crate) const CHANGELOG: Lookup = Lookup::unnamed("changelog item", routes::LIST_CHANGELOG);
pub(crate) const EXCEPTIONS: Lookup = Lookup::unnamed("exception", routes::LIST_EXCEPTIONS);
pub(crate) const GRANTS: Lookup = Lookup::unnamed("grant", routes::LIST_GRANTS);
pub(crate) const IGNORE_RULES: Lookup = Lookup::unnamed("ignore rule", routes::LIST_IGNORE_RULES);
pub(crate) const REHEARSALS: Lookup = Lookup::unnamed("rehearsal", routes::LIST_REHEARSALS);
pub(crate) const SESSIONS: Lookup = Lookup::unnamed("session", routes::LIST_SESSIONS);

/// A kind of object that has a list of its own.
pub(crate) struct Lookup {
    noun: &'static str,
    list: Route<0>,
    /// Must match the server: two rules can have names that differ only in case.
    ignores_case: bool,
    /// What an argument takes besides the ID.
    pub(crate) hint: &'static str,
}

#[derive(Deserialize)]
pub(super) struct Found {
    pub(super) id: String,
    #[serde(default)]
    pub(super) name: String,
    workspace_id: Option<String>,
}

impl Lookup {
    const fn named(noun: &'static str, list: Route<0>) -> Self {
        Self { noun, list, ignores_case: false, hint: "Also its name" }
    }

    const fn unnamed(noun: &'static str, list: Route<0>) -> Self {
        Self { hint: "Its last 6 or more characters are enough", ..Self::named(noun, list) }
    }

    /// Makes no request if the text is an ID.
    pub(crate) async fn id(&self, app: &App, text: &str) -> anyhow::Result<String> {
        match text.parse::<Uuid>() {
            Ok(id) => Ok(id.to_string()),
            Err(_) => Ok(self.get(app, text).await?.id),
        }
    }

    /// Fails if the text is ambiguous. `WORKSPACE:NAME` selects among the objects of a workspace.
    pub(super) async fn get(&self, app: &App, text: &str) -> anyhow::Result<Found> {
        let mut all: Vec<Found> =
            app.client.call(self.list, []).query("limit", Some(PAGE_ITEMS)).all().await?;
        let mut name = text;
        if let Some((workspace, own)) = text.split_once(':').filter(|(_, own)| !own.is_empty())
            && all.iter().all(|one| one.name != text)
            && all.iter().any(|one| one.workspace_id.is_some())
        {
            let workspace = Some(workspaces::find_id(app, workspace).await?);
            all.retain(|one| one.workspace_id == workspace);
            name = own;
        }
        let (mut found, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|one| {
            one.name == name
                || (is_short_id(name) && one.id.ends_with(&name.to_ascii_lowercase()))
                || (self.ignores_case && one.name.eq_ignore_ascii_case(name))
        });
        let noun = self.noun;
        if found.len() > 1 {
            let line =
                |one: &Found| format!("\n  {}  {}", one.id, one.workspace_id.as_deref().unwrap_or_default());
            let lines = app.named(&String::from_iter(found.iter().take(NAMES_MAX).map(line))).await;
            bail!("several {noun}s are named `{text}`; specify --business-unit or an ID:{lines}");
        }
        found.pop().with_context(|| {
            let label = |one: &Found| if one.name.is_empty() { one.id.clone() } else { one.name.clone() };
            let names = Vec::from_iter(others.iter().take(NAMES_MAX).map(label));
            let known = if names.is_empty() { "none".into() } else { first_of(&names, others.len()) };
            format!("unknown {noun} `{text}`; existing {noun}s: {known}")
        })
    }
}

/// Lists the first names of `total`, and counts the rest.
pub(super) fn first_of(names: &[String], total: usize) -> String {
    match total.saturating_sub(names.len()) {
        0 => names.join(", "),
        more => format!("{} and {more} more", names.join(", ")),
    }
}
