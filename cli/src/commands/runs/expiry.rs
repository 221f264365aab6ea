//! The details of a run that retention has removed.

use serde::Deserialize;

use crate::api::{ApiError, Document, routes};
use crate::app::App;

#[derive(Deserialize)]
pub(super) struct Expired {
    pub(super) artifacts: bool,
    pub(super) message: String,
}

#[derive(Deserialize)]
struct Run {
    expired: Option<Expired>,
}

pub(super) fn of(run: &Document) -> Option<Expired> {
    run.read::<Run>().ok()?.expired
}

/// Explains why a list of the run's details may be incomplete. A failure must not hide the list that was printed.
pub(super) async fn note(app: &App, run: &str) {
    if !app.screen.json
        && let Ok(run) = app.client.call(routes::GET_RUN, [run]).send().await
        && let Some(expired) = of(&run)
    {
        app.screen.tell(&expired.message);
    }
}

pub(super) fn is_cause(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(ApiError::Problem(problem)) if problem.slug() == "details-expired")
}
