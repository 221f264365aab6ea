//! How a sweep passes over an item that fails.
//!
//! A sweep lists up to [`limit`] items in a stable order, and gives each of them to [`attempt`]. Its runner wraps it in a
//! [`Pass`] and stores the failures afterwards. The pass is task-local, because the sweeps' signatures are public. A sweep
//! that is called without one tries every item, and only logs failures.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;

use crate::formats::ids::StateStoreId;
use crate::platform::ports::BlobError;

/// Recorded items that one pass retries.
const RETRIES_MAX: usize = 500;
/// The time that one pass may lose to failed retries, and again to new failures. Timeouts must not delay other sweeps for long.
const LOST_TIME_MAX: Duration = Duration::from_secs(15);
/// SQLSTATE classes whose messages name schema objects and quote no values.
const SAFE_SQL_CLASSES: [&str; 6] = ["23", "40", "42", "53", "55", "57"];

tokio::task_local! {
    static PASS: RefCell<Pass>;
}

/// How many items to list, so that `batch` of them are not known to fail.
pub(crate) fn limit(batch: i64) -> i64 {
    let failing = PASS.try_with(|pass| pass.borrow().known.len()).unwrap_or(0);
    batch.saturating_add(i64::try_from(failing).unwrap_or(i64::MAX))
}

/// Does the work for one item. `None` if it failed or was postponed. Superadmins see `item`, such as `run <ID>`.
pub(crate) fn attempt<'a, T: 'a, E: Error + 'a>(
    item: String,
    work: impl Future<Output = Result<T, E>> + Send + 'a,
) -> BoxFuture<'a, Option<T>> {
    attempt_with(item, work, |_| false)
}

/// [`attempt`] for work in a business unit's own cloud account. An external error is one that only the unit can correct:
/// it is recorded and retried, but raises no alert.
pub(crate) fn attempt_with<'a, T: 'a, E: Error + 'a>(
    item: String,
    work: impl Future<Output = Result<T, E>> + Send + 'a,
    is_external: impl FnOnce(&E) -> bool + Send + 'a,
) -> BoxFuture<'a, Option<T>> {
    let work = Box::pin(work);
    Box::pin(async move {
        if !PASS.try_with(|pass| pass.borrow_mut().admit(&item)).unwrap_or(true) {
            return None;
        }
        let began = Instant::now();
        work.await.inspect_err(|error| note(&item, error, is_external(error), began.elapsed())).ok()
    })
}

/// Whether the error of a state store is external. `None` is the installation's store.
pub(crate) fn is_external_fault(store: Option<StateStoreId>, error: &BlobError) -> bool {
    matches!((store, error), (_, BlobError::Unusable { .. }) | (Some(_), BlobError::StoreMissing { .. }))
}

/// An error's message, with the reason that Postgres gave. Other causes are left out, because they can quote data.
pub(crate) fn describe(error: &dyn Error) -> String {
    let mut causes = std::iter::successors(error.source(), |&cause| cause.source());
    let Some(cause) = causes.find_map(|cause| cause.downcast_ref::<tokio_postgres::error::DbError>()) else {
        return error.to_string();
    };
    let code = cause.code().code();
    if SAFE_SQL_CLASSES.iter().any(|class| code.starts_with(class)) {
        format!("{error}: {}", cause.message())
    } else {
        format!("{error}: SQLSTATE {code}")
    }
}

/// An item that failed in an earlier pass.
pub(crate) struct Earlier {
    pub(crate) item: String,
    pub(crate) is_due: bool,
    pub(crate) is_external: bool,
}

/// One execution of one sweep.
#[derive(Default)]
pub(crate) struct Pass {
    /// The items that failed in this pass, with their errors.
    pub(crate) failed: BTreeMap<String, String>,
    /// The items that failed earlier, are still due, and were not retried.
    pub(crate) postponed: BTreeSet<String>,
    /// The items whose last error was external.
    pub(crate) external: BTreeSet<String>,
    /// The items that failed earlier or in this pass.
    known: BTreeSet<String>,
    retries: Vec<String>,
    lost_to_retries: Duration,
    lost_to_new: Duration,
}

impl Pass {
    /// Takes the items that failed earlier, in the order of their retry times.
    pub(crate) fn new(recorded: &[Earlier]) -> Self {
        let due = recorded.iter().filter(|it| it.is_due).take(RETRIES_MAX);
        Self {
            known: recorded.iter().map(|it| it.item.clone()).collect(),
            external: recorded.iter().filter(|it| it.is_external).map(|it| it.item.clone()).collect(),
            retries: due.map(|it| it.item.clone()).collect(),
            ..Self::default()
        }
    }

    /// Runs a sweep in this pass.
    pub(crate) fn run<'a, T: 'a>(self, sweep: BoxFuture<'a, T>) -> BoxFuture<'a, (T, Self)> {
        Box::pin(PASS.scope(RefCell::new(self), async move {
            let result = sweep.await;
            (result, PASS.with(RefCell::take))
        }))
    }

    /// The number of items that are still failing, other than with an external error.
    pub(crate) fn failing(&self) -> usize {
        self.failed.keys().chain(&self.postponed).filter(|item| !self.external.contains(*item)).count()
    }

    fn admit(&mut self, item: &str) -> bool {
        if self.failed.contains_key(item) {
            return false;
        }
        if !self.known.contains(item) {
            return self.lost_to_new < LOST_TIME_MAX;
        }
        // The item that has waited longest is always retried, so slow failures ahead of it cannot starve it.
        let place = self.retries.iter().position(|retry| retry == item);
        let is_admitted = place.is_some_and(|place| place == 0 || self.lost_to_retries < LOST_TIME_MAX);
        if !is_admitted {
            self.postponed.insert(item.to_owned());
        }
        is_admitted
    }

    fn fail(&mut self, item: &str, error: String, is_external: bool, elapsed: Duration) {
        self.external.remove(item);
        self.external.extend(is_external.then(|| item.to_owned()));
        if self.known.insert(item.to_owned()) {
            self.lost_to_new += elapsed;
        } else {
            self.lost_to_retries += elapsed;
        }
        self.failed.insert(item.to_owned(), error);
    }
}

fn note(item: &str, error: &dyn Error, is_external: bool, elapsed: Duration) {
    if PASS.try_with(|pass| pass.borrow_mut().fail(item, describe(error), is_external, elapsed)).is_err() {
        tracing::error!(sweep.item = item, %error, "sweep failed");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_retries_starve_neither_new_items_nor_the_longest_waiting_retry() {
        let due = |item: &str| Earlier { item: item.to_owned(), is_due: true, is_external: false };
        let mut pass = Pass::new(&["oldest", "slow", "next"].map(due));
        pass.fail("slow", "timeout".into(), false, LOST_TIME_MAX);
        assert_eq!(
            ["slow", "next", "oldest", "new"].map(|item| pass.admit(item)),
            [false, false, true, true]
        );

        pass.fail("new", "timeout".into(), false, LOST_TIME_MAX);
        assert!(!pass.admit("newer"));
        assert_eq!(pass.failing(), 3);
    }
}
