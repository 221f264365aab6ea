//! Announces a failure after the merge in a comment of its own, because forges notify nobody of an edit.

use super::comment;
use super::model::Report;
use crate::Deps;
use crate::delivery::repositories::access::interrupted;
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::RunId;
use crate::platform::db::Query as _;
use crate::targets::forges::{Forge, ForgeError};

const ANNOUNCED: &str = "SELECT announced_run_ids FROM pull_requests WHERE id = $1";
const ADD: &str = "UPDATE pull_requests SET announced_run_ids = announced_run_ids || $2 WHERE id = $1";

/// Posts one comment for the failed runs that have had none. The caller has the report's turn.
pub(super) async fn announce(deps: &Deps, forge: &dyn Forge, report: &Report) -> Result<(), ForgeError> {
    let pull = &report.pull;
    if pull.status == PullRequestStatus::Open {
        return Ok(());
    }
    let announced = async { deps.db.conn().await?.query_one(ANNOUNCED, &[&pull.id]).await };
    let announced: Vec<RunId> = announced.await.map_err(interrupted)?.get(0);
    let Some(failure) = comment::failure::render(report, &announced) else { return Ok(()) };
    // An earlier attempt may have posted it without learning so.
    match forge.find_own_comment(pull.number, &failure.marker).await? {
        Some(id) => forge.edit_comment(pull.number, id, &failure.text).await?,
        None => _ = forge.create_comment(pull.number, &failure.text).await?,
    }
    async { deps.db.conn().await?.execute(ADD, &[&pull.id, &failure.runs]).await }
        .await
        .map(drop)
        .map_err(interrupted)
}
