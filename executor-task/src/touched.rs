//! Reports to `callback` which resources an apply touches and how far each is, while it runs. If this process dies, that
//! is what users find.

use std::collections::BTreeMap;
use std::time::Duration;

use plumbline_formats::progress::{ApplyResult, ProgressReport, REPORTED_MAX, ResourceReport};
use plumbline_formats::protocol::{TouchedReport, TouchedResource};
use reqwest::Method;
use serde::Serialize;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use crate::callback::Callback;

/// How long the first event of a report waits for others.
const GATHER: Duration = Duration::from_millis(200);
/// The resources of one request, as JSON. The server takes 1 MiB.
const REPORT_BYTES_MAX: usize = 512 << 10;

/// Something to report.
pub(crate) enum Event {
    Touched(TouchedResource),
    Progress(ResourceReport),
    Ended(ApplyResult),
}

/// Where to send events, and the task that reports them. It ends when the sender is gone and everything is reported, or
/// cannot be.
pub(crate) fn start(callback: Callback) -> (mpsc::UnboundedSender<Event>, JoinHandle<()>) {
    let (events, received) = mpsc::unbounded_channel();
    (events, tokio::spawn(send(callback, received)))
}

async fn send(callback: Callback, mut received: mpsc::UnboundedReceiver<Event>) {
    // After a failure, a route gets nothing more: above all not the result, which vouches for the earlier reports.
    let (mut takes_touched, mut takes_progress) = (true, true);
    while let Some(first) = received.recv().await {
        let mut events = vec![first];
        let gather = async { while received.recv_many(&mut events, REPORTED_MAX).await > 0 {} };
        let _ = tokio::time::timeout(GATHER, gather).await;
        let (mut touched, mut progress, mut result) = (Vec::new(), BTreeMap::new(), None);
        for event in events {
            match event {
                Event::Touched(resource) => touched.push(resource),
                Event::Progress(resource) => _ = progress.insert(resource.address.clone(), resource),
                Event::Ended(ended) => result = Some(ended),
            }
        }
        for resources in batches(touched) {
            takes_touched =
                takes_touched && tell(&callback, "apply/touched", &TouchedReport { resources }).await;
        }
        let mut reports: Vec<ProgressReport> = batches(progress.into_values())
            .into_iter()
            .map(|resources| ProgressReport { resources, result: None })
            .collect();
        match reports.last_mut() {
            Some(last) => last.result = result,
            None => reports
                .extend(result.map(|result| ProgressReport { resources: Vec::new(), result: Some(result) })),
        }
        for report in reports {
            takes_progress = takes_progress && tell(&callback, "apply/progress", &report).await;
        }
    }
}

/// Whether the report arrived. It decides nothing, so it never fails an apply.
async fn tell(callback: &Callback, path: &str, report: &impl Serialize) -> bool {
    let told = callback.tell(Method::POST, path, report).await;
    told.inspect_err(|error| tracing::warn!(%error, "failed to report the resources changed by the apply"))
        .is_ok()
}

fn batches<T: Serialize>(resources: impl IntoIterator<Item = T>) -> Vec<Vec<T>> {
    let (mut batches, mut bytes) = (Vec::<Vec<T>>::new(), 0);
    for resource in resources {
        let size = serde_json::to_vec(&resource).map_or(0, |json| json.len());
        bytes += size;
        match batches.last_mut() {
            Some(last) if last.len() < REPORTED_MAX && bytes <= REPORT_BYTES_MAX => last.push(resource),
            _ => {
                batches.push(vec![resource]);
                bytes = size;
            }
        }
    }
    batches
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_is_limited_by_count_and_by_size() {
        let lengths = |all: Vec<Vec<String>>| all.iter().map(Vec::len).collect::<Vec<_>>();
        assert_eq!(lengths(batches(vec![String::new(); 1_001])), [500, 500, 1]);
        assert_eq!(lengths(batches(vec!["x".repeat(200 << 10); 5])), [2, 2, 1]);
    }
}
