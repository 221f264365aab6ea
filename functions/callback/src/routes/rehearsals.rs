//! The report of a rehearsal's run.

use axum::extract::State;
use axum::http::StatusCode;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::rehearsals::runs;
use plumbline_core::delivery::runs::RunError;
use plumbline_core::formats::protocol::rehearsals::{RehearsalFinding, RehearsalReport};
use serde::Deserialize;

use crate::caller::Attempt;

/// An error in an enum would not name its field.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Fields {
    unavailable: Option<String>,
    skipped: Option<Vec<RehearsalFinding>>,
    tried: Option<Vec<RehearsalFinding>>,
}

pub(crate) async fn report(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(fields): Body<Fields>,
) -> Result<StatusCode, Problem> {
    let report = match (fields.unavailable, fields.skipped, fields.tried) {
        (Some(why), None, None) => RehearsalReport::Unavailable(why),
        (None, Some(findings), None) => RehearsalReport::Skipped(findings),
        (None, None, Some(findings)) => RehearsalReport::Tried(findings),
        _ => {
            let reason = "exactly one of tried, skipped and unavailable is required".into();
            return Err(RunError::Invalid { field: "tried".into(), reason }.into());
        }
    };
    runs::report(&deps, &caller, report).await?;
    Ok(StatusCode::NO_CONTENT)
}
