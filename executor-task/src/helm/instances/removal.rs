//! Deprovisions an instance: uninstalls its release and applies its volume policy.

use std::collections::BTreeMap;

use plumbline_formats::catalog::VolumePolicy;
use plumbline_formats::protocol::VolumeReport;
use plumbline_formats::releases::Manifest;
use serde_json::Value;

use super::claims::{self, Claims};
use super::{Attempt, is_terminating, name, namespaces, retention};
use crate::error::StepError;
use crate::helm::client::Reach;

/// Returns the instance's claims and the others in its own namespace, ordered by name.
pub(super) async fn run(attempt: Attempt<'_>) -> Result<Vec<VolumeReport>, StepError> {
    let Attempt { client, api, order, log } = attempt;
    let history = client.history(log, &order.release).await?;
    let manifests: [Manifest; 2] = match history.latest() {
        Some(latest) => client.given(log, &order.release, latest).await?,
        None => Default::default(),
    };
    let claims = Claims::of(attempt, &manifests);
    // Once the release is gone, a repeated attempt has only the labels.
    let before = claims.find_and_label().await?.map_or_else(|| claims.expected(), Ok)?;
    let is_retaining = order.volumes == VolumePolicy::Retain;
    if is_retaining {
        retention::detach(attempt, &[before.own.as_slice(), before.others.as_slice()].concat()).await?;
        let hooks = retention::destructive_hooks(attempt, &manifests[1], &history).await?;
        if let Some(latest) = history.latest()
            && (manifests[0].resources().any(claims::is_claim) || !hooks.is_empty())
        {
            retention::keep_claim_objects(attempt, latest.revision, &hooks).await?;
        }
    }

    let args = client.options.uninstall(&order.release, attempt.patience());
    client.guarded(&order.release, None).helm(log, args, Reach::Cluster).await?;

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
    namespaces::delete_if_unused(attempt).await?;
    Ok(volumes.into_values().collect())
}

fn report(claim: &Value, is_retained: bool) -> VolumeReport {
    let storage = claim["spec"]["resources"]["requests"]["storage"].as_str().map(str::to_owned);
    VolumeReport { claim: name(claim).to_owned(), storage, is_retained }
}
