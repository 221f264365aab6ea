//! The retention settings, as the sweeps use them.

use std::time::Duration;

use super::service::platform;
use super::{Retention, registry};
use crate::platform::db::{DbError, Query};
use crate::platform::limits::Limits;

/// How long the history of a state is kept.
pub(crate) async fn state_retention(query: &impl Query, limits: &Limits) -> Result<Retention, DbError> {
    let values = platform(query, &[&registry::STATE_VERSIONS, &registry::STATE_VERSION_DAYS]).await?;
    Ok(Retention {
        newest: values.integer(&registry::STATE_VERSIONS, limits),
        days: values.integer(&registry::STATE_VERSION_DAYS, limits),
    })
}

/// How long the logs and the artifacts of ended runs are kept; `None` is forever.
pub(crate) async fn run_retention(
    query: &impl Query,
    limits: &Limits,
) -> Result<(Option<Duration>, Option<Duration>), DbError> {
    let values = platform(query, &[&registry::RUN_LOG_DAYS, &registry::RUN_ARTIFACT_DAYS]).await?;
    let age = |setting| {
        let days = values.integer(setting, limits).unsigned_abs();
        (days > 0).then(|| Duration::from_hours(24 * days))
    };
    Ok((age(&registry::RUN_LOG_DAYS), age(&registry::RUN_ARTIFACT_DAYS)))
}
