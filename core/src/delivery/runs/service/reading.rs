//! Who reads what a run printed: recorded, because it may hold what nobody was meant to print.

use std::time::Duration;

use serde_json::Value;

use super::ending;
use crate::delivery::runs::Run;
use crate::platform::access::Ctx;
use crate::platform::audit::{self, Action};
use crate::platform::db::{DbError, Query};

/// How long one entry stands for reading the same thing again.
const NOTED_FOR: Duration = Duration::from_secs(3600);

/// Records that the caller reads something of a run. `what` says what; how far into it is not told.
pub(crate) async fn record(query: &impl Query, run: &Run, ctx: &Ctx, what: Value) -> Result<(), DbError> {
    let entry = ending::entry(run, ctx.actor.clone(), Action::RunRead, what);
    audit::service::record_read(query, &entry, NOTED_FOR).await
}
