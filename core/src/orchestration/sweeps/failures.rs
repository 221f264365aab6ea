//! Keeps the failures of sweeps between ticks. A tick without failures costs one statement.

use std::time::Duration;

use super::store::{self, Recorded};
use crate::Deps;
use crate::delivery::notifications::redaction::redact;
use crate::orchestration::executors::startup_rules::displayable;
use crate::platform::db::DbError;
use crate::platform::sweep_failures::{Earlier, Pass};

/// The longest wait before a retry of work that is time-critical.
pub(crate) const RETRY_SOON: Duration = Duration::from_secs(30);
/// The longest wait before a retry of work that has no deadline.
pub(super) const RETRY_LATER: Duration = Duration::from_secs(3600);
/// The item under which the failure of a whole sweep is recorded.
const WHOLE_SWEEP: &str = "";

/// How many items and whole sweeps are failing, other than with an external error.
pub async fn count_failures(deps: &Deps) -> Result<i64, DbError> {
    store::count(&deps.db.conn().await?).await
}

/// The failures at the start of a tick. If they cannot be read, the sweeps still run, and their failures are only logged.
pub(crate) struct Failures(Option<Recorded>);

impl Failures {
    pub(crate) async fn load(deps: &Deps) -> Result<Self, DbError> {
        Ok(Self(Some(store::list(&deps.db.conn().await?).await?)))
    }

    pub(super) fn unreadable(error: DbError) -> Self {
        tracing::error!(%error, "failed to read the failures of sweeps");
        Self(None)
    }

    pub(crate) fn begin(&self, sweep: &str) -> Pass {
        Pass::new(self.of(sweep))
    }

    /// Logs and records what failed in a pass, and clears the rest. `error` is set if the sweep failed as a whole.
    pub(crate) async fn end(
        &self,
        deps: &Deps,
        sweep: &str,
        wait_max: Duration,
        mut pass: Pass,
        error: Option<String>,
    ) {
        pass.failed.extend(error.map(|error| (WHOLE_SWEEP.to_owned(), error)));
        for (item, error) in &mut pass.failed {
            *error = displayable(&redact(error));
            tracing::error!(
                sweep.name = sweep,
                sweep.item = item.as_str(),
                error = error.as_str(),
                "sweep failed"
            );
        }
        if let Err(error) = self.save(deps, sweep, wait_max, &pass).await {
            tracing::error!(sweep.name = sweep, %error, "failed to record the failures of a sweep");
        }
    }

    async fn save(&self, deps: &Deps, sweep: &str, wait_max: Duration, pass: &Pass) -> Result<(), DbError> {
        if self.0.is_some() && !pass.failed.is_empty() {
            store::record(&deps.db.conn().await?, sweep, pass, wait_max).await?;
        }
        let mut resolved = Vec::from_iter(self.of(sweep).iter().map(|it| it.item.clone()));
        resolved.retain(|item| !pass.failed.contains_key(item) && !pass.postponed.contains(item));
        // A sweep that stopped early has not seen every item that is due.
        if !resolved.is_empty() && !pass.failed.contains_key(WHOLE_SWEEP) {
            store::clear(&deps.db.conn().await?, sweep, &resolved).await?;
        }
        Ok(())
    }

    fn of(&self, sweep: &str) -> &[Earlier] {
        self.0.as_ref().and_then(|recorded| recorded.get(sweep)).map(Vec::as_slice).unwrap_or_default()
    }
}
