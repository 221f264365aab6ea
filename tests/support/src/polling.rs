//! Waiting for a condition, with a timeout.

use std::future::ready;
use std::time::{Duration, Instant};

/// The interval for a probe that is cheap.
pub const INTERVAL: Duration = Duration::from_millis(20);
/// Long enough for a whole run on a busy machine.
pub const TIMEOUT: Duration = Duration::from_secs(240);

/// Calls `probe` until it succeeds. At the timeout, returns its last error, which describes the current state.
// With `AsyncFnMut`, the compiler cannot prove that the callers' futures are `Send`.
pub async fn try_poll<T, F: Future<Output = Result<T, String>>>(
    timeout: Duration,
    interval: Duration,
    mut probe: impl FnMut() -> F,
) -> Result<T, String> {
    let deadline = Instant::now() + timeout;
    loop {
        let started = Instant::now();
        match probe().await {
            Err(_) if Instant::now() < deadline => {}
            outcome => return outcome,
        }
        pause(interval, started).await;
    }
}

/// Waits between two probes: at least `interval`, and up to a second after a slow probe, so that polling leaves the CPU to
/// the work that it waits for.
pub async fn pause(interval: Duration, probe_started: Instant) {
    tokio::time::sleep((probe_started.elapsed() * 10).min(Duration::from_secs(1)).max(interval)).await;
}

/// [`try_poll`] that panics at the timeout.
pub async fn poll<T, F: Future<Output = Result<T, String>>>(
    timeout: Duration,
    interval: Duration,
    probe: impl FnMut() -> F,
) -> T {
    let outcome = try_poll(timeout, interval, probe).await;
    outcome.unwrap_or_else(|last| panic!("timed out after {timeout:?}: {last}"))
}

/// [`poll`] for a synchronous condition, with the default timeout and interval.
pub async fn eventually(what: &str, mut condition: impl FnMut() -> bool) {
    poll(TIMEOUT, INTERVAL, || ready(ensure(condition(), &format!("waiting until {what}")))).await;
}

/// The result of a probe that has no value.
pub fn ensure(condition: bool, failure: &str) -> Result<(), String> {
    if condition { Ok(()) } else { Err(failure.to_owned()) }
}
