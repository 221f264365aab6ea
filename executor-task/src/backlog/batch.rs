//! Packs reports into requests.
//!
//! The reports of a rejected batch are repeated on their own routes. That finds the rejected report, and fills a gap in a log.

use std::ops::Range;

use plumbline_formats::protocol::StepStatus;
use plumbline_formats::protocol::batches::{BatchedReport, LogChunk, REPORTS_MAX};
use reqwest::Method;
use tokio::time::Instant;

use super::Entry;
use crate::callback::{Callback, storable};
use crate::error::StepError;
use crate::logs::Log;
use crate::uploads;

/// Room for the JSON around the reports.
const ENVELOPE_BYTES: usize = 16;

/// The next request.
pub(super) struct Batch {
    callback: Callback,
    bytes_max: usize,
    items: Vec<Item>,
}

struct Item {
    report: BatchedReport,
    json: String,
    /// The source of a log chunk.
    log: Option<Log>,
}

impl Batch {
    pub(super) fn new(callback: Callback, bytes_max: usize) -> Self {
        Self { callback, bytes_max, items: Vec::new() }
    }

    /// Sends the entries in order, and stops at the first error.
    pub(super) async fn send_all(&mut self, entries: Vec<(Instant, Entry)>) -> Result<(), StepError> {
        for (queued_at, entry) in entries {
            match entry {
                Entry::Report(mut report) => {
                    if let BatchedReport::Step(change) = &mut *report {
                        change.age_ms = u32::try_from(queued_at.elapsed().as_millis()).unwrap_or(u32::MAX);
                    }
                    self.add(*report, None).await?;
                }
                Entry::Log(position, log) => {
                    let mut unsent = log.take_unsent();
                    while !unsent.is_empty() {
                        let chunk = LogChunk { position, offset: unsent.start, bytes: log.chunk(&unsent)? };
                        unsent.start += chunk.bytes.len() as u64;
                        self.add(BatchedReport::Log(chunk), Some(log.clone())).await?;
                    }
                }
                Entry::Flush(_) => {}
            }
        }
        self.send().await
    }

    async fn add(&mut self, report: BatchedReport, log: Option<Log>) -> Result<(), StepError> {
        let json = storable(&report)?.to_string();
        if self.items.len() == REPORTS_MAX || self.size_bytes() + json.len() >= self.bytes_max {
            self.send().await?;
        }
        self.items.push(Item { report, json, log });
        Ok(())
    }

    fn size_bytes(&self) -> usize {
        ENVELOPE_BYTES + self.items.iter().map(|item| item.json.len() + 1).sum::<usize>()
    }

    async fn send(&mut self) -> Result<(), StepError> {
        let fits = self.size_bytes() <= self.bytes_max;
        let items = std::mem::take(&mut self.items);
        if fits && !items.is_empty() {
            let reports = Vec::from_iter(items.iter().map(|item| item.json.as_str())).join(",");
            match self.callback.report_batch(format!(r#"{{"reports":[{reports}]}}"#).into()).await {
                Err(StepError::Permanent(error)) => tracing::warn!(%error, "sending the reports one by one"),
                sent => return sent,
            }
        }
        for (index, item) in items.iter().enumerate() {
            match Box::pin(self.send_single(item)).await {
                Err(StepError::Permanent(error)) if is_optional(&item.report, &items[index + 1..]) => {
                    tracing::warn!(%error, "an optional report was rejected; the run continues");
                }
                sent => sent?,
            }
        }
        Ok(())
    }

    async fn send_single(&self, item: &Item) -> Result<(), StepError> {
        let callback = &self.callback;
        match &item.report {
            BatchedReport::Step(change) => callback.report(change.position, &change.report).await,
            BatchedReport::Log(chunk) => {
                let log = item.log.as_ref().expect("chunks are read from a log");
                self.send_log(chunk.position, log, chunk.offset..chunk.offset + chunk.bytes.len() as u64)
                    .await
            }
            BatchedReport::Notices(position, notices) => {
                callback.tell(Method::PUT, &format!("steps/{position}/notices"), notices).await
            }
            BatchedReport::Code(report) => callback.tell(Method::PUT, "code", report).await,
            BatchedReport::Usage(report) => callback.tell(Method::PUT, "plan/usage", report).await,
            BatchedReport::Additions(report) => callback.tell(Method::PUT, "plan/additions", report).await,
            BatchedReport::Restoration(report) => {
                callback.tell(Method::PUT, "plan/restoration", report).await
            }
            BatchedReport::Artifact(artifact) => uploads::upload_bytes(callback, artifact).await,
        }
    }

    /// Goes back if the server lacks an earlier part.
    async fn send_log(&self, position: i16, log: &Log, mut part: Range<u64>) -> Result<(), StepError> {
        while !part.is_empty() {
            let chunk = log.chunk(&part)?;
            part.start = self.callback.append_log(position, part.start, chunk.into()).await?;
        }
        Ok(())
    }
}

/// Whether the run is correct without the report. Missing code details and module usage are shown as unknown.
fn is_optional(report: &BatchedReport, later: &[Item]) -> bool {
    match report {
        BatchedReport::Code(_) | BatchedReport::Usage(_) => true,
        // The batch may have stored the step's end already.
        BatchedReport::Step(start) => {
            start.report.status == StepStatus::Running
                && later.iter().any(
                    |item| matches!(&item.report, BatchedReport::Step(end) if end.position == start.position),
                )
        }
        BatchedReport::Log(_)
        | BatchedReport::Notices(..)
        | BatchedReport::Additions(_)
        | BatchedReport::Restoration(_)
        | BatchedReport::Artifact(_) => false,
    }
}
