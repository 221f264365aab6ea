//! Reports what the plan of a drift repair restores. Only the executor has both the unredacted plan and the run's secrets.

use plumbline_formats::plans::find_restoration;
use plumbline_formats::protocol::batches::BatchedReport;

use crate::error::StepError;
use crate::session::Session;

pub(crate) async fn report(session: &Session, json: &[u8]) -> Result<(), StepError> {
    if !session.bundle.is_drift_repair {
        return Ok(());
    }
    let found = find_restoration(json, &|text| session.secrets.redact_text(text))
        .map_err(|error| StepError::Permanent(format!("terraform show -json: {error}")))?;
    session.callback.backlog.report(BatchedReport::Restoration(found)).await
}
