//! Updating and reading the task counters.

pub(crate) use super::store::{counts, depths, sweep_age_seconds};
use super::{Mishap, store};
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::ClaimedTask;

/// Counts what happened to a task, in the transaction that took it out of `running`.
pub async fn count(tx: &Tx<'_>, task: &ClaimedTask, mishap: Mishap) -> Result<(), DbError> {
    store::count(tx, task, mishap).await
}
