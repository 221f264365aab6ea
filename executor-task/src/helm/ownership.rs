//! Asks the control plane whether a run's release belongs to another workspace or to a catalog instance.

use plumbline_formats::protocol::{ReleaseCheck, ReleaseVerdict};
use plumbline_formats::releases::ReleaseName;

use crate::error::StepError;
use crate::session::Session;

/// Fails if the release has another owner. Call it after a successful request to the cluster, so that only users with
/// access to a cluster learn which releases it has.
pub(super) async fn require(session: &Session, release: &ReleaseName) -> Result<(), StepError> {
    let check = ReleaseCheck { namespace: release.namespace.clone(), name: release.name.clone() };
    let verdict: ReleaseVerdict = session.callback.post("release", &check).await?;
    verdict.refusal.map_or(Ok(()), |why| Err(StepError::Permanent(why)))
}
