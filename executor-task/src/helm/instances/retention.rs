//! Makes an instance's claims survive `helm uninstall`, which deletes claims in three ways: directly, if they are objects
//! of the release, by running them as delete hooks, and through the garbage collector, if a StatefulSet owns them.

use std::time::Duration;

use plumbline_formats::releases::{ClaimDeletion, History, HookObjects, Manifest, ObjectKey, is_observed};
use serde_json::{Value, json};

use super::claims::{self, holds_volumes};
use super::revisions::StoredRevision;
use super::{Attempt, name, owner_references};
use crate::error::StepError;
use crate::helm::api::Target;

/// The longest wait for the StatefulSet controller to see a new retention policy.
const OBSERVED_WITHIN: Duration = Duration::from_secs(30);

/// Removes the owner references of the claims, and changes the retention policies that would restore them.
pub(super) async fn detach(attempt: Attempt<'_>, claims: &[Value]) -> Result<(), StepError> {
    if claims.is_empty() {
        return Ok(());
    }
    // First, so that nothing has changed if the credentials may not patch claims.
    let patch = json!({ "metadata": { "ownerReferences": null } });
    for claim in claims {
        if !owner_references(claim).is_empty() && !claims::patch(attempt, claim, &patch).await? {
            return Err(StepError::Permanent(claims::denied(attempt, "patch", "retain the volume claims")));
        }
    }
    let target = attempt.target("apps/v1", "StatefulSet");
    let policy = json!({ "whenDeleted": "Retain", "whenScaled": "Retain" });
    let retain = json!({ "spec": { "persistentVolumeClaimRetentionPolicy": policy } });
    let mut has_changed_policy = false;
    for set in attempt.stateful_sets().await? {
        if ClaimDeletion::of(&set).is_possible() {
            attempt.api.merge_patch(target, name(&set), &retain).await?;
            has_changed_policy = true;
        }
    }
    if !has_changed_policy {
        return Ok(());
    }
    let is_seen = async || attempt.stateful_sets().await.map(|sets| sets.iter().all(is_observed));
    if !attempt.wait_until(OBSERVED_WITHIN, is_seen).await? {
        return Err(StepError::Transient(
            "the StatefulSet controller has not observed the policy that retains the volume claims".into(),
        ));
    }
    // The controller may have restored a reference before it saw the new policy.
    for claim in claims {
        claims::patch(attempt, claim, &patch).await?;
    }
    Ok(())
}

/// The delete hooks whose objects exist and hold volumes. No annotation keeps Helm from deleting them.
pub(super) async fn destructive_hooks(
    attempt: Attempt<'_>,
    hooks: &Manifest,
    history: &History,
) -> Result<Vec<ObjectKey>, StepError> {
    let mut found = Vec::new();
    for hook in HookObjects::of(None, hooks, history).to_read(false) {
        if (holds_volumes(&hook.key) || hook.has_claim_templates())
            && attempt.api.get(Target::of(hook), &hook.key.name).await?.is_some()
        {
            found.push(hook.key.clone());
        }
    }
    Ok(found)
}

/// Adds `helm.sh/resource-policy: keep` to the claims in a revision's stored manifest, the only place where
/// `helm uninstall` reads it. Upgrading to an empty chart instead would skip the chart's delete hooks, and Helm refuses
/// to upgrade a pending release. Also removes `hooks` from the revision, which leaves their objects as they are.
pub(super) async fn keep_claim_objects(
    attempt: Attempt<'_>,
    mut revision: StoredRevision<'_>,
    hooks: &[ObjectKey],
) -> Result<(), StepError> {
    revision.edit_manifest(|object| {
        if object.key.is_claim() {
            object.body["metadata"]["annotations"]["helm.sh/resource-policy"] = "keep".into();
        }
        object.key.is_claim()
    })?;
    if let Some(stored) = revision.record.get_mut("hooks").and_then(Value::as_array_mut) {
        stored.retain(|hook| {
            let text = hook["manifest"].as_str().unwrap_or_default();
            !Manifest::parse(text.as_bytes(), &attempt.order.release.namespace)
                .is_ok_and(|manifest| manifest.objects().iter().any(|object| hooks.contains(&object.key)))
        });
    }
    revision.save().await
}
