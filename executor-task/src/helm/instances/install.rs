//! Provisions, upgrades and previews. Whatever can be refused is refused before the cluster is changed.

use std::collections::BTreeSet;
use std::time::Duration;

use plumbline_formats::protocol::{InstanceDone, Operation};
use plumbline_formats::releases::{History, Manifest, Patience, unready};
use plumbline_formats::shapes::Shape;
use serde_json::json;

use super::claims::{Claims, find_lost};
use super::preflight::{self, Checked};
use super::stuck_pods::StuckPods;
use super::{Attempt, health, namespaces, outputs, pod_specs, refused};
use crate::error::StepError;
use crate::helm::api::Target;
use crate::helm::apply::{recover, upgrade};
use crate::helm::compare::CompareError;
use crate::helm::jobs::{self, JobResults};
use crate::helm::package::Package;
use crate::helm::readiness;

/// Between two checks of the claims and pods while Helm runs.
const WATCH_INTERVAL: Duration = Duration::from_secs(2);
/// The longest wait for pods that were replaced after a failed upgrade.
const RECOVERY_SECONDS_MAX: u64 = 120;

/// Installs or upgrades the release, or reports what an upgrade would change.
pub(super) async fn run(attempt: Attempt<'_>, package: &Package<'_>) -> Result<InstanceDone, StepError> {
    let Attempt { client, order, .. } = attempt;
    // First, because the rollback of a pending revision would also create a lost claim again.
    let lost_claims = find_lost(attempt).await?;
    if !lost_claims.is_empty() {
        return Ok(InstanceDone { lost_claims, ..InstanceDone::default() });
    }
    let history = recovered_history(attempt).await?;
    let mut unaccepted = BTreeSet::new();
    let checked = match Box::pin(preflight::check(attempt, package, &history, &mut unaccepted)).await {
        Ok(checked) => checked,
        Err(CompareError::Refused(why)) => return Ok(InstanceDone { unaccepted, ..refused(why) }),
        Err(CompareError::Failed(error)) => return Err(error),
    };
    let shape =
        Shape::of(&checked.compared.plan.document(), &order.release.name, Some(&order.release.namespace));
    let is_unseen =
        order.seen_shapes.as_ref().is_some_and(|seen| !shape.is_among(seen, client.session.bundle.attempt));
    if order.operation == Operation::Preview || is_unseen {
        return Ok(InstanceDone { unmade: Some(shape), ..InstanceDone::default() });
    }
    Box::pin(prepare(attempt, &history, &checked)).await?;
    let work = async |jobs: Option<&JobResults>| {
        Box::pin(install(attempt, package, &checked)).await?;
        // The health check that follows could not tell how an expired Job ended.
        if jobs.is_some() {
            let (_, manifest) = health::deployed(attempt).await?;
            let waited = readiness::wait(client, attempt.api, &manifest, attempt.patience(), jobs).await;
            // An upgrade that is not ready is not retried, which would run the Job again.
            waited.map_err(|error| match error {
                StepError::Permanent(why) => StepError::NotReady(why),
                other => other,
            })?;
        }
        Ok(())
    };
    if let Err(error) = jobs::watching(client, &checked.compared, attempt.patience(), attempt.log, work).await
    {
        if order.operation == Operation::Upgrade {
            health::report(attempt).await;
        }
        return Err(explained(error, attempt.patience()));
    }
    let mut result = Box::pin(conclude(attempt)).await?;
    if let Some(running) = result.live.as_mut().and_then(|live| live.running.as_mut()) {
        running.package = Some(checked.compared.contents.package());
    }
    Ok(result)
}

/// The changes that Helm cannot make.
async fn prepare(attempt: Attempt<'_>, history: &History, checked: &Checked) -> Result<(), StepError> {
    let (api, Checked { compared, growth, reruns }) = (attempt.api, checked);
    namespaces::ensure(attempt).await?;
    // The new manifest may no longer name these claims.
    Claims::of(attempt, &compared.last).label().await?;
    if attempt.is_changed {
        pod_specs::restore(attempt, &compared.last[0]).await?;
    }
    growth.apply(attempt, history, &compared.last[0]).await?;
    if !attempt.order.was_installed && history.latest().is_none() {
        Claims::of(attempt, compared.rendered.as_slice()).delete_unbound().await?;
    }
    for object in reruns {
        api.delete_with(Target::of(object), &object.key.name, &json!({ "propagationPolicy": "Background" }))
            .await?;
        attempt.wait_until(attempt.timeout(), async || Ok(api.existing(&[object]).await?.is_empty())).await?;
    }
    Ok(())
}

/// A first installation is checked here, and an upgrade by the operation that follows it.
async fn conclude(attempt: Attempt<'_>) -> Result<InstanceDone, StepError> {
    let (history, manifest) = health::deployed(attempt).await?;
    if attempt.order.operation == Operation::Provision {
        health::check(attempt, &manifest).await?;
    }
    // An operator or a Job may create the Secret after Helm has finished.
    let limit = if manifest.resources().any(health::is_watched) { attempt.timeout() } else { Duration::ZERO };
    let result = outputs::read(attempt, limit).await?;
    match result.refused {
        // A refusal would mean that nothing was changed.
        Some(why) => Err(StepError::Permanent(why)),
        None => health::observe(attempt, (&history, &manifest), result).await,
    }
}

/// Only one attempt runs at a time, so a pending revision was left by an earlier attempt and is rolled back at once.
async fn recovered_history(attempt: Attempt<'_>) -> Result<History, StepError> {
    let Attempt { client, order, log, .. } = attempt;
    let history = client.history(log, &order.release).await?;
    if history.recovery().is_none() || order.operation == Operation::Preview {
        return Ok(history);
    }
    recover(client, &order.release, &history, log).await?;
    client.history(log, &order.release).await
}

/// Runs Helm beside a watcher. Helm and its rollback would wait for a stuck pod until they time out, and an attempt
/// that is cancelled or killed cannot label its claims afterwards.
async fn install(
    attempt: Attempt<'_>,
    package: &Package<'_>,
    Checked { compared, growth, .. }: &Checked,
) -> Result<(), StepError> {
    let Attempt { client, log, .. } = attempt;
    let claims = Claims::of(attempt, compared.rendered.as_slice());
    let mut objects = compared.rendered.iter().flat_map(Manifest::resources);
    let has_sets = objects.any(|object| object.key.is_stateful_set());
    let mut stuck = StuckPods::new(attempt);
    if has_sets {
        stuck.replace().await;
    }
    let watcher = async {
        while client.session.stop.check().is_ok() {
            tokio::time::sleep(WATCH_INTERVAL).await;
            // A lasting failure is reported by the call after Helm.
            let _ = claims.label().await;
            if has_sets {
                stuck.replace().await;
            }
        }
        std::future::pending().await
    };
    let helm = Box::pin(upgrade(client, package, attempt.patience(), compared, &growth.overrides, log));
    let result = tokio::select! {
        result = helm => result,
        result = watcher => result,
    };
    let labelled = claims.label().await;
    if result.is_err()
        && has_sets
        && let Err(error) = restore_pods(attempt).await
    {
        tracing::warn!(%error, "failed to wait for the replaced pods");
    }
    result.and(labelled)
}

/// Replaces the pods that a failed upgrade left behind, and waits for them to become ready.
async fn restore_pods(attempt: Attempt<'_>) -> Result<(), StepError> {
    attempt.client.session.stop.check()?;
    let mut stuck = StuckPods::new(attempt);
    // The watcher may just have replaced one, which the health report after an upgrade must not take for an outage.
    if stuck.replace().await == 0 && attempt.order.operation != Operation::Upgrade {
        return Ok(());
    }
    let limit = Duration::from_secs(attempt.patience().timeout_seconds.min(RECOVERY_SECONDS_MAX));
    let is_ready = async || {
        stuck.replace().await;
        attempt.stateful_sets().await.map(|sets| unready(&sets).is_none())
    };
    attempt.wait_until(limit, is_ready).await.map(drop)
}

/// Rewords the most common failure for a user who does not know Helm.
fn explained(error: StepError, patience: Patience) -> StepError {
    const TOO_LATE: [&str; 2] = ["context deadline exceeded", "timed out waiting for the condition"];
    match error {
        StepError::Permanent(said) if TOO_LATE.iter().any(|words| said.contains(words)) => {
            StepError::NotReady(format!(
                "the instance was not ready within {} s ({said})",
                patience.timeout_seconds
            ))
        }
        other => other,
    }
}
