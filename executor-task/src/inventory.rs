//! An attempt of an inventory scan: obtains credentials, lists the scope and reports each page. It starts no child process.

use std::time::Duration;

use plumbline_formats::assets::{ScanEvent, ScanPosition, ScanReport};
use plumbline_formats::protocol::{
    InventoryAccess, InventoryBundle, RunPhase, SCAN_REPORT_BYTES_MAX, ScanProgress, TokenFor,
};
use plumbline_listers::{Access, ListError, Lister};
use tokio::time::Instant;
use tracing::Instrument as _;

use crate::apply::Left;
use crate::callback::Callback;
use crate::error::StepError;
use crate::session::{Stop, StopSignal};
use crate::settings::Settings;
use crate::supervisor::{Outcome, beat, finish};
use crate::{credentials, federation};

/// Credentials are renewed at this age. The shortest AWS session lasts 15 minutes.
const CREDENTIALS_AGE_MAX: Duration = Duration::from_secs(600);
/// How often one page is requested again after throttling, before the attempt fails.
const THROTTLED_RETRIES_MAX: u32 = 8;
/// Longest wait before such a request.
const THROTTLED_WAIT_MAX: Duration = Duration::from_secs(60);

/// Runs the attempt.
pub(crate) async fn run(settings: Settings, callback: Callback, bundle: InventoryBundle) -> Outcome {
    tracing::info!("attempt started");
    let (stop_sender, stop) = StopSignal::new(settings.grace, RunPhase::Plan);
    let beating =
        tokio::spawn(beat(callback.clone(), bundle.lease, Duration::ZERO, stop_sender).in_current_span());
    let scan = Scan { settings: &settings, callback: &callback, bundle: &bundle, lister: None };
    let result = scan.run(stop).await;
    let outcome = finish(&callback, result, Left::default()).await;
    beating.abort();
    outcome
}

struct Scan<'a> {
    settings: &'a Settings,
    callback: &'a Callback,
    bundle: &'a InventoryBundle,
    /// With the time at which its credentials were obtained.
    lister: Option<(Lister, Instant)>,
}

impl Scan<'_> {
    /// The control plane limits the number of pages.
    async fn run(mut self, mut stop: StopSignal) -> Result<(), StepError> {
        if self.bundle.task_id != self.settings.task_id {
            return Err(StepError::Permanent("the ticket belongs to another task".into()));
        }
        let mut next = Some(self.bundle.position.clone());
        while let Some(ScanPosition { step, cursor }) = next {
            let listed = tokio::select! {
                biased;
                reason = stop.wanted() => return Err(stopped(reason)),
                listed = Box::pin(self.list(cursor.as_deref())) => listed,
            };
            let event = match listed {
                // A result for the scope, as with stored credentials, rather than a dead letter.
                Err(StepError::Permanent(reason)) => ScanEvent::Failed(reason),
                other => other?,
            };
            // Not interrupted: the last report ends the lease, so a concurrent heartbeat is rejected.
            let progress: ScanProgress = self.callback.post("report", &bounded_report(step, event)).await?;
            next = progress.next;
        }
        Ok(())
    }

    /// Requests one page, and waits while the cloud throttles.
    async fn list(&mut self, cursor: Option<&str>) -> Result<ScanEvent, StepError> {
        let mut retries = 0;
        loop {
            let (mut lister, connected_at) = match self.lister.take() {
                Some((lister, at)) if at.elapsed() < CREDENTIALS_AGE_MAX => (lister, at),
                Some(_) | None => (connect(self.settings, self.callback, self.bundle).await?, Instant::now()),
            };
            let page = lister.page(cursor).await;
            self.lister = Some((lister, connected_at));
            match page {
                Ok(page) => return Ok(ScanEvent::Page(page)),
                Err(ListError::Throttled { wait, .. }) if retries < THROTTLED_RETRIES_MAX => {
                    retries += 1;
                    tracing::info!(retries, "the cloud throttled the listing; waiting");
                    tokio::time::sleep(wait.saturating_mul(retries).min(THROTTLED_WAIT_MAX)).await;
                }
                Err(error) => return error.into_event().map_err(step_error),
            }
        }
    }
}

async fn connect(
    settings: &Settings,
    callback: &Callback,
    bundle: &InventoryBundle,
) -> Result<Lister, StepError> {
    let access = match &bundle.access {
        InventoryAccess::Aws { credentials: aws, view_arn } => Access::Aws {
            keys: credentials::keys(settings, callback, aws, TokenFor::Aws).await?,
            view_arn: view_arn.clone(),
        },
        InventoryAccess::Azure { exchange_url, client_id, scope } => {
            Access::Bearer(federation::azure(callback, exchange_url, client_id, scope).await?)
        }
        InventoryAccess::Gcp { exchange_url, audience, impersonation_url } => {
            let scopes = [federation::GOOGLE_SCOPE];
            Access::Bearer(
                federation::google(callback, exchange_url, audience, impersonation_url, &scopes).await?,
            )
        }
    };
    Lister::new(&bundle.target, access, bundle.endpoint.as_deref()).map_err(step_error)
}

/// A page that the control plane would reject for its size fails the scan instead.
fn bounded_report(step: i32, event: ScanEvent) -> ScanReport {
    let report = ScanReport { step, event };
    if serde_json::to_vec(&report).is_ok_and(|body| body.len() <= SCAN_REPORT_BYTES_MAX) {
        return report;
    }
    let reason = format!("a page of the listing exceeds the limit of {SCAN_REPORT_BYTES_MAX} bytes");
    ScanReport { step, event: ScanEvent::Failed(reason) }
}

fn step_error(error: ListError) -> StepError {
    match error {
        ListError::Refused(reason) => StepError::Permanent(reason),
        other => StepError::Transient(other.to_string()),
    }
}

fn stopped(reason: Stop) -> StepError {
    match reason {
        Stop::Cancelled | Stop::Interrupted => {
            StepError::Transient("the executor was stopped before the scan finished".into())
        }
        Stop::TimedOut(_) | Stop::OutOfMemory(_) | Stop::Fenced => reason.into(),
    }
}

#[cfg(test)]
mod tests {
    use plumbline_formats::assets::{ListedAsset, ListingPage};

    use super::*;

    #[test]
    fn an_oversized_page_fails_the_scan_with_a_reason() {
        let page = |bytes: usize| {
            let asset = ListedAsset { id: "a".repeat(bytes), ..ListedAsset::default() };
            ScanEvent::Page(ListingPage { assets: vec![asset], ..ListingPage::default() })
        };
        assert_eq!(bounded_report(3, page(10)), ScanReport { step: 3, event: page(10) });
        let report = bounded_report(3, page(SCAN_REPORT_BYTES_MAX));
        assert!(matches!(report.event, ScanEvent::Failed(reason) if reason.contains("exceeds the limit")));
    }
}
