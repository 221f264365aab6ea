//! Executor profiles: `plumb workspace profiles`, and `--profile` of `create` and `update`.

use anyhow::{Context as _, ensure};
use plumbline_core::platform::profiles::DEFAULT;
use serde::Deserialize;

use super::Fields;
use crate::api::{Page, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::Table;

#[derive(Deserialize)]
struct Profile {
    name: String,
    description: String,
}

pub(crate) async fn list(app: &App) -> anyhow::Result<Outcome> {
    let document = app.client.call(routes::LIST_EXECUTOR_PROFILES, []).send().await?;
    app.show(&document, |screen, profiles: Page<Profile>| {
        let mut table = Table::new(&["NAME", "DESCRIPTION"]);
        table.row([DEFAULT.to_owned(), "The installation's standard executor".to_owned()]);
        for Profile { name, description } in profiles.items {
            table.row([name, description]);
        }
        table.print(screen, "", None)
    })
}

/// Rejects a wrong name with the list of valid ones.
/// That list lacks the profiles of agents, so only the server checks a workspace in a pool.
pub(super) async fn require_available(
    app: &App,
    fields: &Fields,
    stored_pool: Option<&str>,
) -> anyhow::Result<()> {
    let has_pool = fields.pool.as_deref().or(stored_pool).is_some_and(|pool| pool != "none");
    let Some(profile) = fields.profile.as_deref().filter(|_| !has_pool) else { return Ok(()) };
    let listed = app.client.call(routes::LIST_EXECUTOR_PROFILES, []).send().await;
    let Page::<Profile> { items, .. } = listed.context("cannot list the executor profiles")?.read()?;
    let names = Vec::from_iter([DEFAULT].into_iter().chain(items.iter().map(|one| one.name.as_str())));
    ensure!(
        names.contains(&profile),
        "no executor profile is named `{profile}`; available: {}",
        names.join(", ")
    );
    Ok(())
}
