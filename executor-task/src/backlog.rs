//! The reports of a run's attempt, which one task sends in order and in batches.
//!
//! A plan changes nothing, so it continues while its reports wait. Once one is rejected, so is every later call. An apply
//! waits for each report but its log, and a rejection fails only that wait: its state must still be written.
//!
//! State, `apply/begin` and touched resources are never queued. A killed plan can lose the last seconds of its log.

mod batch;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use plumbline_formats::protocol::RunPhase;
use plumbline_formats::protocol::batches::{BatchTerms, BatchedReport};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, timeout_at};
use tracing::Instrument as _;

use self::batch::Batch;
use crate::callback::Callback;
use crate::error::StepError;
use crate::logs::Log;

/// The queue. Cheap to clone. The default one, for work without a run, sends nothing.
#[derive(Clone, Default)]
pub(crate) struct Backlog {
    entries: Option<mpsc::UnboundedSender<(Instant, Entry)>>,
    /// Only a plan has it.
    failure: Option<Arc<OnceLock<StepError>>>,
    bytes_max: usize,
}

enum Entry {
    Report(Box<BatchedReport>),
    /// The log of this step has grown. Its text stays on disk until it is sent.
    Log(i16, Log),
    Flush(oneshot::Sender<Result<(), StepError>>),
}

impl Backlog {
    /// Starts the task that sends.
    pub(crate) fn start(callback: &Callback, phase: RunPhase, terms: BatchTerms) -> Self {
        let BatchTerms { bytes_max, delay_ms } = terms;
        let (entries, received) = mpsc::unbounded_channel();
        let failure = (phase == RunPhase::Plan).then(Arc::default);
        let (batch, delay) =
            (Batch::new(callback.direct(), bytes_max), Duration::from_millis(delay_ms.into()));
        tokio::spawn(send(received, batch, delay, failure.clone()).in_current_span());
        Self { entries: Some(entries), failure, bytes_max }
    }

    /// Adds a report. In a plan, it returns at once, with the error of an earlier report if that is known.
    pub(crate) async fn report(&self, report: BatchedReport) -> Result<(), StepError> {
        self.push(Entry::Report(Box::new(report)));
        match &self.failure {
            Some(failure) => failure.get().cloned().map_or(Ok(()), Err),
            None => self.flush().await,
        }
    }

    /// Adds the unsent part of a step's log.
    pub(crate) fn add_log(&self, position: i16, log: Log) {
        self.push(Entry::Log(position, log));
    }

    /// Whether an artifact of this size goes with the reports. An apply's artifacts must not depend on its log.
    pub(crate) fn takes_artifact(&self, size_bytes: u64) -> bool {
        self.failure.is_some() && size_bytes < self.bytes_max as u64 / 3
    }

    /// Sends the reports so far without waiting for them.
    pub(crate) fn hurry(&self) {
        if self.failure.is_some() {
            self.push(Entry::Flush(oneshot::channel().0));
        }
    }

    /// Waits for the reports that a plan did not wait for, and returns the first error.
    pub(crate) async fn settle(&self) -> Result<(), StepError> {
        if self.failure.is_some() { self.flush().await } else { Ok(()) }
    }

    async fn flush(&self) -> Result<(), StepError> {
        if self.entries.is_none() {
            return Ok(());
        }
        let (done, result) = oneshot::channel();
        self.push(Entry::Flush(done));
        result.await.unwrap_or_else(|_| Err(StepError::Transient("failed to send the reports".into())))
    }

    fn push(&self, entry: Entry) {
        if let Some(entries) = &self.entries {
            // If the task has ended, the next flush fails.
            let _ = entries.send((Instant::now(), entry));
        }
    }
}

async fn send(
    mut received: mpsc::UnboundedReceiver<(Instant, Entry)>,
    mut batch: Batch,
    delay: Duration,
    failure: Option<Arc<OnceLock<StepError>>>,
) {
    let mut result: Result<(), StepError> = Ok(());
    while let Some(first) = received.recv().await {
        let due = first.0 + delay;
        let mut entries = vec![first];
        while !matches!(entries.last(), Some((_, Entry::Flush(_)))) {
            let Ok(Some(next)) = timeout_at(due, received.recv()).await else { break };
            entries.push(next);
        }
        let flush = entries.pop_if(|(_, entry)| matches!(entry, Entry::Flush(_)));
        if result.is_ok() {
            result = Box::pin(batch.send_all(entries)).await;
        }
        if let (Some(failure), Err(error)) = (&failure, &result) {
            failure.get_or_init(|| error.clone());
        }
        if let Some((_, Entry::Flush(done))) = flush {
            let is_delivered = done.send(result.clone()).is_ok();
            if is_delivered && failure.is_none() {
                result = Ok(());
            }
        }
    }
}
