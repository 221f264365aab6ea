//! Announces a failure after the merge in a comment of its own, because forges notify nobody of an edit.

use crate::Deps;
use crate::delivery::pull_requests::model::Report;
use crate::delivery::pull_requests::{comment, store};
use crate::delivery::repositories::access::interrupted;
use crate::formats::forges::PullRequestStatus;
use crate::targets::forges::{Forge, ForgeError};

/// Posts one comment for the failed runs that have had none. The caller has the report's lease.
pub(super) async fn announce(deps: &Deps, forge: &dyn Forge, report: &Report) -> Result<(), ForgeError> {
    let pull = &report.pull;
    if pull.status == PullRequestStatus::Open {
        return Ok(());
    }
    let announced = async { store::reports::announced(&deps.db.conn().await?, pull.id).await };
    let announced = announced.await.map_err(interrupted)?;
    let Some(failure) = comment::failure::render(report, &announced) else { return Ok(()) };
    // An earlier attempt may have posted it without learning so.
    match forge.find_own_comment(pull.number, &failure.marker).await? {
        Some(id) => forge.edit_comment(pull.number, id, &failure.text).await?,
        None => _ = forge.create_comment(pull.number, &failure.text).await?,
    }
    async { store::reports::add_announced(&deps.db.conn().await?, pull.id, failure.runs).await }
        .await
        .map_err(interrupted)
}
