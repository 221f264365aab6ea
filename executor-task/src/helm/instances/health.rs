//! Checks an installed release, and reports what its live objects show.

use std::time::Duration;

use plumbline_formats::protocol::instance_checks::{Health, LiveState, RequiredObject, WatchedKind};
use plumbline_formats::protocol::{FollowUp, InstanceDone, InstanceHealthReport};
use plumbline_formats::releases::running::{Autoscaled, Running};
use plumbline_formats::releases::{
    History, Manifest, Object, ObjectKey, RevisionStatus, availability, wants_pods,
};
use reqwest::Method;
use serde_json::Value;

use super::{Attempt, claims, outputs, refused, storage};
use crate::error::StepError;
use crate::helm::claim_uses::ClaimUses;
use crate::helm::client::Reach;
use crate::helm::readiness;

const AUTOSCALER: &str = "HorizontalPodAutoscaler";

/// Checks the release after an upgrade.
pub(super) async fn verify(attempt: Attempt<'_>) -> Result<InstanceDone, StepError> {
    let checked = Box::pin(async {
        let (history, manifest) = deployed(attempt).await?;
        check(attempt, &manifest).await?;
        observe(attempt, (&history, &manifest), InstanceDone::default()).await
    });
    let result = checked.await;
    if result.is_err() {
        report(attempt).await;
    }
    result
}

/// Reads the outputs and the live state once.
pub(super) async fn refresh(attempt: Attempt<'_>) -> Result<InstanceDone, StepError> {
    let (history, Some(manifest)) = installed(attempt).await? else { return Ok(refused(missing(attempt))) };
    observe(attempt, (&history, &manifest), outputs::read(attempt, Duration::ZERO).await?).await
}

/// Best effort: the attempt's own error matters more.
pub(super) async fn report(attempt: Attempt<'_>) {
    if let Err(error) = Box::pin(try_report(attempt)).await {
        tracing::warn!(%error, "failed to report the instance's health");
    }
}

/// The history, and the manifest of the latest revision. Fails unless that is deployed.
pub(super) async fn deployed(attempt: Attempt<'_>) -> Result<(History, Manifest), StepError> {
    let (history, manifest) = installed(attempt).await?;
    if let Some(latest) = history.latest().filter(|latest| latest.status != RevisionStatus::Deployed) {
        return Err(StepError::Permanent(format!("{latest} is not deployed")));
    }
    Ok((history, manifest.ok_or_else(|| StepError::Permanent(missing(attempt)))?))
}

/// Succeeds once the objects are ready, and the chart's tests pass if the catalog requires them.
pub(super) async fn check(attempt: Attempt<'_>, manifest: &Manifest) -> Result<(), StepError> {
    let Attempt { client, api, order, log, .. } = attempt;
    Box::pin(readiness::wait(client, api, manifest, attempt.patience(), None)).await?;
    if order.helm_test {
        let args = client.options.test(&order.release, attempt.patience());
        client.guarded(&order.release, None).helm(log, args, Reach::Cluster).await?;
    }
    storage::confirm(attempt, manifest).await
}

/// Adds the live state to a result.
pub(super) async fn observe(
    attempt: Attempt<'_>,
    (history, manifest): (&History, &Manifest),
    mut result: InstanceDone,
) -> Result<InstanceDone, StepError> {
    let Attempt { client, api, order, .. } = attempt;
    let live = api.live(&[manifest]).await?;
    client.mask_secrets_of(&Manifest::of_secrets(&live, &order.release.namespace));
    let uses = Box::pin(ClaimUses::read(api, manifest, &live)).await?.found.into_iter();
    // A claim that exists overrides its recorded UID.
    let claims = claims::still_expected(attempt, manifest, &live)
        .into_iter()
        .chain(uses)
        .filter(|one| one.key.namespace.as_ref() == Some(&order.release.namespace))
        .filter_map(|one| Some((one.key.name, one.claim["metadata"]["uid"].as_str()?.to_owned())));
    let running = running(attempt, (history, manifest), &live).await;
    let own = history.last_of_ours().map_or(running.revision, |own| own.revision);
    let mut state = LiveState {
        declared: (order.follow_up == Some(FollowUp::Refresh))
            .then(|| running.as_declared(own, manifest, &live)),
        running: Some(running),
        claims: claims.collect(),
        storage_difference: storage::difference(attempt, manifest).await?,
        ..LiveState::default()
    };
    let existing = Vec::from_iter(live.iter().filter_map(|object| ObjectKey::of(object, "")));
    for object in manifest.resources() {
        let (api_version, key) = (object.api_version(), &object.key);
        let resource = api.resource(api_version, &key.kind).await?.unwrap_or_default();
        // If the cluster no longer serves this API version, the object may exist in another.
        let Some(plural) = resource["name"].as_str() else { continue };
        let kind =
            WatchedKind { api_version: api_version.into(), kind: key.kind.clone(), plural: plural.into() };
        if is_watched(object) {
            state.kinds.insert(kind.clone());
        }
        if !is_temporary(object) {
            let namespace = key.namespace.clone().filter(|_| resource["namespaced"] == true);
            let is_missing = !existing.iter().any(|it| {
                (&it.group, &it.kind, &it.name) == (&key.group, &key.kind, &key.name)
                    && (namespace.is_none() || it.namespace == namespace)
            });
            let namespace = namespace.unwrap_or_default();
            state.objects.push(RequiredObject { kind, namespace, name: key.name.clone(), is_missing });
        }
    }
    let absent = state.objects.iter().filter(|it| it.is_missing).map(|it| Health::Down(it.not_found()));
    let present = live.iter().filter_map(|object| match availability(object["kind"].as_str()?, object) {
        // It quotes a condition's message. Masking the others could garble a name that contains a user name.
        Health::Down(why) if object["apiVersion"] != "apps/v1" => Some(Health::Down(api.shown(&why))),
        health => Some(health),
    });
    state.health = present.chain(absent).max().unwrap_or_default();
    result.wants_pods =
        live.iter().any(|object| wants_pods(object["kind"].as_str().unwrap_or_default(), object));
    Ok(InstanceDone { live: Some(state), ..result })
}

async fn running(
    attempt: Attempt<'_>,
    (history, manifest): (&History, &Manifest),
    live: &[Value],
) -> Running {
    let mut running = Running::default();
    running.revision = history.latest().map_or(0, |latest| latest.revision);
    live.iter().for_each(|object| running.add(object["kind"].as_str().unwrap_or_default(), object));
    running.ignore_unset_replicas(manifest);
    let listed = attempt.api.list(attempt.target("autoscaling/v2", AUTOSCALER), "").await;
    let mut autoscaled = Autoscaled::default();
    autoscaled.is_complete = listed.is_ok();
    let own = live.iter().filter(|object| object["kind"] == AUTOSCALER);
    own.chain(listed.iter().flatten()).for_each(|one| autoscaled.add(one));
    running.ignore_autoscaled(&autoscaled);
    running
}

/// Whether it is a Job or a custom resource, for which Helm does not wait.
pub(super) fn is_watched(object: &Object) -> bool {
    object.key.reports_readiness() && !matches!(object.key.group.as_str(), "" | "apps")
}

/// Whether the cluster may delete the object once it has finished.
fn is_temporary(object: &Object) -> bool {
    object.key.only_runs()
        || object.key.kind == "CertificateSigningRequest"
        || object.body["spec"]["ttlSecondsAfterFinished"].is_number()
}

async fn try_report(attempt: Attempt<'_>) -> Result<(), StepError> {
    let session = attempt.client.session;
    session.stop.check()?;
    let unready = match installed(attempt).await? {
        (_, None) => Some(missing(attempt)),
        (history, Some(manifest)) => {
            match observe(attempt, (&history, &manifest), InstanceDone::default())
                .await?
                .live
                .unwrap_or_default()
                .health
            {
                Health::Down(why) => Some(why),
                Health::Healthy => None,
                // This report cannot express it.
                Health::Unknown => return Ok(()),
            }
        }
    };
    session.callback.tell(Method::POST, "health", &InstanceHealthReport { unready }).await
}

async fn installed(attempt: Attempt<'_>) -> Result<(History, Option<Manifest>), StepError> {
    let Attempt { client, order, log, .. } = attempt;
    let history = client.history(log, &order.release).await?;
    let manifest = client.installed(log, &order.release, &history).await?;
    Ok((history, manifest))
}

fn missing(attempt: Attempt<'_>) -> String {
    format!("{} is no longer installed", attempt.order.release)
}
