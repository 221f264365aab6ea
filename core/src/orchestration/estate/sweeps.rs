//! Records the daily samples of drift and coverage, and purges old ones.

use super::{DAYS_MAX, service, store};
use crate::Deps;
use crate::platform::db::DbError;
use crate::platform::sweep_failures;

/// Today's sample is replaced this often, so that a finished day shows how it ended.
const SAMPLE_INTERVAL_MINUTES: i32 = 60;
const UNITS_PER_SWEEP_MAX: i64 = 20;

/// Samples the business units that are due. A unit that fails does not stop the others.
pub(crate) async fn sample(deps: &Deps) -> Result<usize, DbError> {
    let conn = deps.db.conn().await?;
    let due = store::due(&conn, SAMPLE_INTERVAL_MINUTES, sweep_failures::limit(UNITS_PER_SWEEP_MAX)).await?;
    let mut sampled = 0;
    for unit in due {
        let work = async {
            let measurement = service::measure(&conn, Some(unit)).await?;
            store::record(&conn, unit, measurement).await
        };
        sampled +=
            usize::from(sweep_failures::attempt(format!("business unit {unit}"), work).await.is_some());
    }
    Ok(sampled)
}

/// Deletes the samples that no period includes any more.
pub(crate) async fn purge(deps: &Deps) -> Result<u64, DbError> {
    store::purge(&deps.db.conn().await?, DAYS_MAX).await
}
