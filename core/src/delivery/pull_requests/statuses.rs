//! Decides the commit statuses of a pull request.

use super::model::Report;
use crate::targets::forges::CommitStatus;

/// Every status name starts with this.
pub(super) const CONTEXT_PREFIX: &str = "plumbline/";

/// The statuses that the pull request's commits should have now.
pub(super) fn decide(report: &Report) -> Vec<CommitStatus> {
    todo!()
}
