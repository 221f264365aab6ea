//! The reports of an executor that concern several features.

use super::ExecutorCaller;
use crate::Deps;
use crate::delivery::drift::{additions, repairs};
use crate::delivery::module_usage;
use crate::delivery::runs::reports::{self, require_lease};
use crate::delivery::runs::{RunError, artifacts, code, logs, notices, steps};
use crate::formats::protocol::PlanDone;
use crate::formats::protocol::batches::{BatchedReport, REPORTS_MAX, ReportBatch};
use crate::provisioning::instances::module_reviews;

/// Stores a plan, after the catalog has checked it if it changes an instance.
#[plumbline_macros::boxed]
pub async fn plan_result(deps: &Deps, caller: &ExecutorCaller, done: &PlanDone) -> Result<(), RunError> {
    module_reviews::review_manual_run(deps, caller).await?;
    reports::plan_result(deps, caller, done).await
}

/// Stores a batch through the use cases of the single routes.
///
/// Stops at the first rejection. Every write can be repeated, so the batch needs no transaction.
#[plumbline_macros::boxed]
pub async fn save(deps: &Deps, caller: &ExecutorCaller, batch: ReportBatch) -> Result<(), RunError> {
    require_lease(caller)?;
    if batch.reports.len() > REPORTS_MAX {
        let reason = format!("must not have more than {REPORTS_MAX} items");
        return Err(RunError::Invalid { field: "reports".into(), reason });
    }
    let (mut changes, mut chunks, mut files) = (Vec::new(), Vec::new(), Vec::new());
    for report in batch.reports {
        match report {
            BatchedReport::Step(change) => changes.push(change),
            BatchedReport::Log(chunk) => chunks.push(chunk),
            BatchedReport::Artifact(file) => files.push(file),
            BatchedReport::Notices(position, list) => notices::report(deps, caller, position, list).await?,
            BatchedReport::Code(found) => code::service::report(deps, caller, found).await?,
            BatchedReport::Usage(used) => module_usage::service::report(deps, caller, used).await?,
            BatchedReport::Additions(found) => additions::service::report(deps, caller, found).await?,
            BatchedReport::Restoration(found) => repairs::service::report(deps, caller, &found).await?,
        }
    }
    logs::append_all(deps, caller, &chunks).await?;
    artifacts::put_all(deps, caller, files).await?;
    // Last: readers take the log, notices and artifacts of an ended step for complete.
    steps::report_all(deps, caller, &changes).await
}
