//! Waits until the objects of a release are ready, and records what Helm itself is waiting for: after a timeout, Helm 3
//! names no object, and its rollback removes the pods.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plumbline_formats::notices::{HELM_ERROR, Notice};
use plumbline_formats::releases::{Manifest, Object, ObjectKey, Patience, ReleaseName, failure, unready};
use plumbline_formats::text::abridge;
use serde_json::Value;
use tokio::sync::oneshot;

use super::api::{Api, ApiError, Target};
use super::client::Client;
use super::compare::Compared;
use super::jobs::JobResults;
use crate::error::StepError;
use crate::logs::Log;

/// Reads within one timeout, at least. An upgrade that ends before the first one costs no request.
const READS_MIN: u32 = 5;
const INTERVAL_MAX: Duration = Duration::from_secs(30);
/// Objects that the error names. The log has all of them.
const NAMED_MAX: usize = 3;
/// How Helm 3 and 4 report that they stopped waiting.
const TIMEOUTS: [&str; 3] = ["context deadline", "timed out", "not ready"];
/// The shortest pause between two reads after Helm has finished.
const INTERVAL_MIN: Duration = Duration::from_secs(1);
/// The time that an operator gets to write the first status of a custom resource.
const FIRST_STATUS_WITHIN: Duration = Duration::from_secs(5);
/// The time that the watch gets to deliver the result of a Job that is gone.
const RESULT_WITHIN: Duration = Duration::from_secs(5);

/// Fails as soon as an object has failed, or if one is not ready at the timeout. Helm 3 waits for neither Jobs nor custom
/// resources, and accepts as many unready pods as `maxUnavailable` allows. Without `jobs`, an expired Job is ignored.
pub(super) async fn wait(
    client: &Client<'_>,
    api: &Api<'_>,
    manifest: &Manifest,
    patience: Patience,
    jobs: Option<&JobResults>,
) -> Result<(), StepError> {
    let objects = Vec::from_iter(manifest.resources().filter(|object| object.key.reports_readiness()));
    let (started, timeout) = (tokio::time::Instant::now(), Duration::from_secs(patience.timeout_seconds));
    let mut stop = client.session.stop.clone();
    let mut gone_since = BTreeMap::new();
    loop {
        let mut read = api.existing(&objects).await;
        let gone = jobs.zip(read.as_mut().ok()).and_then(|(jobs, live)| jobs.complete(&objects, live));
        let (why, lacks_status) = match read {
            Ok(live) => match live.iter().find_map(failure) {
                Some(why) => return Err(StepError::Permanent(api.shown(&why))),
                None => (unready(&live), live.iter().any(|object| object["status"].is_null())),
            },
            Err(error) if error.is_refusal() => return Err(error.into()),
            Err(error) => (Some(error.to_string()), false),
        };
        let elapsed = started.elapsed();
        if let Some(Object { key, .. }) = gone
            && elapsed >= *gone_since.entry(key).or_insert(elapsed) + RESULT_WITHIN
        {
            return Err(StepError::Permanent(api.shown(&format!(
                "Job {}: result not observed before its deletion; raise its ttlSecondsAfterFinished, and check that the \
                 cluster's credentials may list and watch jobs",
                key.name
            ))));
        }
        match why {
            _ if gone.is_some() => {}
            None if !lacks_status || elapsed >= FIRST_STATUS_WITHIN => return Ok(()),
            Some(why) if elapsed >= timeout => {
                let seconds = patience.timeout_seconds;
                return Err(StepError::Permanent(format!(
                    "not ready within {seconds} s: {}",
                    api.shown(&why)
                )));
            }
            _ => {}
        }
        tokio::select! {
            stop = stop.wanted() => return Err(stop.into()),
            () = tokio::time::sleep((elapsed / READS_MIN).clamp(INTERVAL_MIN, INTERVAL_MAX)) => {}
        }
    }
}

/// Runs an upgrade. If it times out, its error names the objects that were not ready.
pub(super) async fn explained(
    client: &Client<'_>,
    compared: &Compared,
    exempt: &BTreeSet<ObjectKey>,
    patience: Patience,
    log: &Log,
    upgrade: impl Future<Output = Result<(), StepError>>,
) -> Result<(), StepError> {
    let objects = compared.rendered.iter().flat_map(Manifest::objects);
    let awaited: Vec<&Object> =
        objects.filter(|object| object.is_awaited() && !exempt.contains(&object.key)).collect();
    if awaited.is_empty() {
        return upgrade.await;
    }
    let interval = (Duration::from_secs(patience.timeout_seconds) / READS_MIN).min(INTERVAL_MAX);
    let (end, mut ended) = oneshot::channel::<()>();
    let mut waiting = Vec::new();
    let watching = async {
        if tokio::time::timeout(interval, &mut ended).await.is_ok() {
            return;
        }
        // The upgrade does not depend on this connection.
        let _ = Box::pin(client.with_api(&client.unsent, async |api| {
            tokio::select! {
                _ = ended => {}
                () = watch(api, &compared.plan.release, &awaited, interval, &mut waiting) => {}
            }
            Ok(())
        }))
        .await;
    };
    let upgrading = async {
        let result = upgrade.await;
        drop(end);
        result
    };
    match tokio::join!(upgrading, watching).0 {
        Err(StepError::Permanent(cause))
            if !waiting.is_empty() && TIMEOUTS.iter().any(|words| cause.contains(words)) =>
        {
            let shown: Vec<String> = waiting.iter().map(|why| client.masked_text(why)).collect();
            shown.iter().for_each(|why| log.line(&format!("Not ready: {why}")));
            let named = abridge(&shown, NAMED_MAX);
            log.notice(Notice::error(HELM_ERROR, format!("not ready: {named}")));
            // Before Helm's long message, so that a shortened error still has the cause.
            let (command, message) = cause.split_once(": ").unwrap_or((&cause, ""));
            Err(StepError::Permanent(format!("{command}: not ready: {named}; {message}")))
        }
        result => result,
    }
}

/// Keeps `waiting` at the last state before Helm gave up. It never returns.
async fn watch(
    api: &Api<'_>,
    release: &ReleaseName,
    awaited: &[&Object],
    interval: Duration,
    waiting: &mut Vec<String>,
) {
    loop {
        // The release is read last: if it is still pending, the objects were read before a rollback.
        if let Ok(now) = read(api, awaited).await
            && now != *waiting
            && is_pending(api, release).await
        {
            *waiting = now;
        }
        tokio::time::sleep(interval).await;
    }
}

/// One request for each kind in each namespace.
async fn read(api: &Api<'_>, awaited: &[&Object]) -> Result<Vec<String>, ApiError> {
    let lists = awaited.iter().flat_map(|object| {
        let Target { api_version, kind, namespace } = Target::of(object);
        [(namespace, api_version, kind), (namespace, "v1", "Pod")]
    });
    let mut live: BTreeMap<Option<&str>, Vec<Value>> = BTreeMap::new();
    for (namespace, api_version, kind) in BTreeSet::from_iter(lists) {
        let listed = api.list_if_allowed(Target { api_version, kind, namespace }).await?;
        live.entry(namespace).or_default().extend(listed);
    }
    Ok(awaited
        .iter()
        .flat_map(|object| object.why_waiting(&live[&object.key.namespace.as_deref()]))
        .collect())
}

async fn is_pending(api: &Api<'_>, release: &ReleaseName) -> bool {
    let target = Target { api_version: "v1", kind: "Secret", namespace: Some(&release.namespace) };
    let selector = format!("owner=helm,name={},status in (pending-install,pending-upgrade)", release.name);
    api.list(target, &selector).await.is_ok_and(|revisions| !revisions.is_empty())
}
