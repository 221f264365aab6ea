//! Whether the installation's latest executor started.

use serde::Deserialize;

use super::{Check, FAILED};
use crate::api::{ApiError, routes};
use crate::app::App;

const REMEDY: &str =
    "Correct the executor's image or settings in the deployment, then run `plumb doctor --deep`.";
const WAIT: &str =
    "Plumbline keeps trying. If this lasts, check the platform's capacity and the callback URL.";

#[derive(Deserialize)]
struct Startup {
    status: String,
    reason: Option<String>,
}

/// `None` if there is nothing to judge by: no recent launch, or a caller who is no superadmin.
pub(super) async fn check(app: &App) -> Option<Check> {
    let response = app.client.call(routes::GET_EXECUTOR_STARTUP, []).send().await;
    let Startup { status, reason } = match response.and_then(|response| response.read()) {
        Ok(startup) => startup,
        Err(error) if is_unavailable_to_caller(&error) => return None,
        Err(error) => return Some(Check::new("executors", Err(error), FAILED, "Check the server's logs.")),
    };
    let problem =
        || Err(anyhow::anyhow!("the latest executor has not started: {}", reason.unwrap_or_default()));
    Some(match status.as_str() {
        "connected" => Check::new("executors", Ok("the latest executor connected".into()), FAILED, ""),
        "waiting" => Check::new("executors", problem(), "warning", WAIT),
        "failed" => Check::new("executors", problem(), FAILED, REMEDY),
        _ => return None,
    })
}

pub(in crate::commands) fn is_unavailable_to_caller(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(ApiError::Problem(problem)) if matches!(problem.status, 403 | 404))
}
