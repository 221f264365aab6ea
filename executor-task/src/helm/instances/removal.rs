//! Deprovisions an instance: uninstalls its release and applies its volume policy.

use std::collections::BTreeMap;

use plumbline_formats::catalog::VolumePolicy;
use plumbline_formats::protocol::{InstanceDone, VolumeReport};
use plumbline_formats::releases::{Helm, History, Manifest, Revision, RevisionStatus};
use serde_json::{Value, json};

use super::claims::{self, Claims, Found};
use super::revisions::StoredRevision;
use super::{Attempt, is_terminating, name, namespaces, owner_references, refused, retention};
use crate::error::StepError;
use crate::helm::client::Reach;

/// Reports the instance's claims and the others in its own namespace, ordered by name. A failure that leaves the release
/// whole is a refusal.
pub(super) async fn run(attempt: Attempt<'_>) -> Result<InstanceDone, StepError> {
    let Attempt { client, order, log, .. } = attempt;
    let history = client.history(log, &order.release).await?;
    let (manifests, stored) = match history.latest() {
        Some(latest) => (
            client.given(log, &order.release, latest).await?,
            Some(StoredRevision::get(attempt, latest.revision).await?),
        ),
        None => Default::default(),
    };
    let claims = Claims::of(attempt, &manifests);
    let mut detached = Vec::new();
    let uninstalled = Box::pin(async {
        // Once the release is gone, a repeated attempt has only the labels.
        let before = claims.find_and_label().await?.map_or_else(|| claims.expected(), Ok)?;
        if order.volumes == VolumePolicy::Retain {
            detached = [before.own.as_slice(), before.others.as_slice()].concat();
            retention::detach(attempt, &detached).await?;
            let hooks = retention::destructive_hooks(attempt, &manifests[1], &history).await?;
            if let Some(stored) = &stored
                && (manifests[0].resources().any(|object| object.key.is_claim()) || !hooks.is_empty())
            {
                retention::keep_claim_objects(attempt, stored.clone(), &hooks).await?;
            }
        }
        let no_hooks = order.skips_hooks.then(|| "--no-hooks".to_owned());
        let args = Helm::with_options(client.options.uninstall(&order.release, attempt.patience()), no_hooks);
        client.guarded(&order.release, None).helm(log, args, Reach::Cluster).await.map(|()| before)
    });
    let before = match (uninstalled.await, stored) {
        (Err(StepError::Permanent(why)), Some(stored)) if is_whole(attempt, &manifests[0]).await => {
            restore(attempt, &history, stored, &detached).await?;
            return Ok(refused(why));
        }
        (result, _) => result?,
    };
    let volumes = apply_policy(attempt, &claims, &before).await?;
    namespaces::delete_if_unused(attempt).await?;
    Ok(InstanceDone { volumes, ..InstanceDone::default() })
}

/// False if that cannot be checked. A finished Job may have deleted itself.
async fn is_whole(attempt: Attempt<'_>, manifest: &Manifest) -> bool {
    let lasting =
        manifest.resources().filter(|object| object.body["spec"]["ttlSecondsAfterFinished"].is_null());
    let lasting = Vec::from_iter(lasting);
    let live = attempt.api.existing(&lasting).await;
    live.is_ok_and(|live| live.len() == lasting.len() && !live.iter().any(is_terminating))
}

/// Undoes a failed uninstall, so that the release can be upgraded again if the deletion is cancelled.
async fn restore(
    attempt: Attempt<'_>,
    history: &History,
    mut stored: StoredRevision<'_>,
    detached: &[Value],
) -> Result<(), StepError> {
    // An earlier attempt was killed.
    let is_uninstalling = |revision: &Revision| revision.status == RevisionStatus::Uninstalling;
    if history.latest().is_some_and(is_uninstalling) {
        let status = if history.base().is_some_and(is_uninstalling) {
            RevisionStatus::Deployed
        } else {
            RevisionStatus::Failed
        };
        stored.record["info"]["status"] = status.as_str().into();
    }
    stored.save().await?;
    for claim in detached.iter().filter(|claim| !owner_references(claim).is_empty()) {
        // A reference to an owner that a hook has deleted would make the garbage collector delete the claim.
        let mut owners = Vec::new();
        for owner in owner_references(claim) {
            let [api_version, kind, name] =
                ["apiVersion", "kind", "name"].map(|field| owner[field].as_str().unwrap_or_default());
            let live = attempt.api.get(attempt.target(api_version, kind), name).await.ok().flatten();
            if live.is_some_and(|live| live["metadata"]["uid"] == owner["uid"] && !is_terminating(&live)) {
                owners.push(owner);
            }
        }
        claims::patch(attempt, claim, &json!({ "metadata": { "ownerReferences": owners } })).await?;
    }
    Ok(())
}

async fn apply_policy(
    attempt: Attempt<'_>,
    claims: &Claims<'_>,
    before: &Found,
) -> Result<Vec<VolumeReport>, StepError> {
    let (api, is_retaining) = (attempt.api, attempt.order.volumes == VolumePolicy::Retain);
    // A StatefulSet that was still starting may have created another claim.
    let after = claims.find_and_label().await?.unwrap_or_else(|| before.clone());
    let mut volumes: BTreeMap<&str, VolumeReport> =
        before.own.iter().chain(&before.others).map(|claim| (name(claim), report(claim, false))).collect();
    volumes.extend(after.others.iter().map(|claim| (name(claim), report(claim, !is_terminating(claim)))));
    for claim in &after.own {
        if !is_retaining {
            api.delete(claims::target(attempt), name(claim)).await?;
        }
        volumes.insert(name(claim), report(claim, is_retaining && !is_terminating(claim)));
    }
    Ok(volumes.into_values().collect())
}

fn report(claim: &Value, is_retained: bool) -> VolumeReport {
    let storage = claim["spec"]["resources"]["requests"]["storage"].as_str().map(str::to_owned);
    VolumeReport { claim: name(claim).to_owned(), storage, is_retained }
}
