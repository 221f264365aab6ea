//! Watches a release's Jobs from before Helm starts. A TTL can delete a Job between any two reads, and then only the event
//! of its deletion has its result.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::StreamExt as _;
use futures::future::join_all;
use plumbline_formats::releases::{Manifest, Object, ObjectKey, Patience, ReleaseName, failure, unready};
use serde_json::Value;

use super::api::{Api, Target};
use super::client::Client;
use super::compare::Compared;
use crate::error::StepError;
use crate::logs::Log;

const RECONNECT_AFTER: Duration = Duration::from_secs(1);

/// The last state of each Job that was seen to have finished.
#[derive(Default)]
pub(super) struct JobResults(RefCell<BTreeMap<ObjectKey, Value>>);

/// Runs an installation and its wait beside the watch. `work` gets `None` if there is no Job with a TTL to wait for.
pub(super) async fn watching<T>(
    client: &Client<'_>,
    compared: &Compared,
    patience: Patience,
    log: &Log,
    work: impl AsyncFnOnce(Option<&JobResults>) -> Result<T, StepError>,
) -> Result<T, StepError> {
    let jobs = compared.rendered.iter().flat_map(Manifest::resources).filter(|it| ttl_seconds(it).is_some());
    let namespaces = BTreeSet::from_iter(jobs.map(|job| job.key.namespace.as_deref()));
    if namespaces.is_empty() || !patience.wait {
        return Box::pin(work(None)).await;
    }
    let results = JobResults::default();
    let watched = async |api: &Api<'_>| {
        let mut watches = Vec::new();
        for &namespace in &namespaces {
            let target = Target { api_version: "batch/v1", kind: "Job", namespace };
            let version = api.resource_version(target).await.unwrap_or_default();
            watches.push(results.follow(api, target, &compared.plan.release, version));
        }
        let watch = async {
            join_all(watches).await;
            std::future::pending().await
        };
        tokio::select! {
            result = Box::pin(work(Some(&results))) => result,
            result = watch => result,
        }
    };
    Box::pin(client.with_api(log, watched)).await
}

/// Helm 4's default wait times out on a Job that has expired, even after a success. Its legacy wait ignores Jobs, but also
/// custom resources, which post-install hooks may need.
pub(super) fn wait_option(client: &Client<'_>, compared: &Compared, patience: Patience) -> Option<String> {
    let objects = || compared.rendered.iter().flat_map(Manifest::resources);
    let is_needed = patience.wait
        && client.options.applies_server_side()
        && objects().filter_map(ttl_seconds).any(|ttl| ttl < patience.timeout_seconds)
        && !objects().any(|object| object.key.is_custom());
    is_needed.then(|| "--wait=legacy".into())
}

impl JobResults {
    /// Adds the deleted Jobs among `objects` to `live`. Returns one that is gone without a result.
    pub(super) fn complete<'a>(&self, objects: &[&'a Object], live: &mut Vec<Value>) -> Option<&'a Object> {
        let mut unobserved = None;
        for &job in objects.iter().filter(|object| ttl_seconds(object).is_some()) {
            if let Some(found) = live.iter().find(|it| ObjectKey::of(it, "").as_ref() == Some(&job.key)) {
                // The credentials may not allow a watch. An unfinished state may be older than the watch's.
                if has_finished(found) {
                    self.record(found);
                }
            } else if let Some(last) = self.0.borrow().get(&job.key) {
                live.push(last.clone());
            } else {
                unobserved = Some(job);
            }
        }
        unobserved
    }

    /// Returns only if the watch is refused.
    async fn follow(&self, api: &Api<'_>, target: Target<'_>, release: &ReleaseName, mut version: String) {
        loop {
            match api.watch(target, &version).await {
                Ok(mut events) => {
                    while let Some(event) = events.next().await {
                        let job = &event["object"];
                        // An error event has no version, so the next watch starts with the present state.
                        version = job["metadata"]["resourceVersion"].as_str().unwrap_or_default().into();
                        if event["type"] == "ERROR" {
                            // A Job may have run again in the gap.
                            self.0.borrow_mut().retain(|_, job| failure(job).is_some());
                        } else if release.owns(job) {
                            self.record(job);
                        }
                    }
                }
                Err(error) if error.is_refusal() => return,
                Err(_) => {}
            }
            tokio::time::sleep(RECONNECT_AFTER).await;
        }
    }

    fn record(&self, job: &Value) {
        let Some(key) = ObjectKey::of(job, "") else { return };
        if has_finished(job) {
            self.0.borrow_mut().insert(key, job.clone());
        } else {
            self.0.borrow_mut().remove(&key);
        }
    }
}

fn has_finished(job: &Value) -> bool {
    failure(job).is_some() || unready(std::slice::from_ref(job)).is_none()
}

fn ttl_seconds(object: &Object) -> Option<u64> {
    object.body["spec"]["ttlSecondsAfterFinished"].as_u64().filter(|_| object.key.only_runs())
}
