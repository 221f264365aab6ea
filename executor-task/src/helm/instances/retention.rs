//! Makes an instance's claims survive `helm uninstall`, which deletes claims in three ways: directly, if they are objects
//! of the release, by running them as delete hooks, and through the garbage collector, if a StatefulSet owns them.

use std::io::Write as _;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use plumbline_formats::releases::{
    ClaimDeletion, History, HookObjects, Manifest, Object, ObjectKey, is_observed,
};
use serde_json::{Value, json};

use super::claims::{self, holds_volumes, is_claim};
use super::{Attempt, name, owner_references};
use crate::error::StepError;
use crate::helm::api::Target;

/// The longest wait for the StatefulSet controller to see a new retention policy.
const OBSERVED_WITHIN: Duration = Duration::from_secs(30);
/// What Helm writes between the documents of a stored manifest.
const SEPARATOR: &str = "\n---\n";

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
    revision: u32,
    hooks: &[ObjectKey],
) -> Result<(), StepError> {
    let release = &attempt.order.release;
    let target = attempt.target("v1", "Secret");
    let name = format!("sh.helm.release.v1.{}.v{revision}", release.name);
    let secret = attempt.api.get(target, &name).await?.unwrap_or_default();
    let stored = secret["data"]["release"]
        .as_str()
        .and_then(|stored| with_kept_claims(stored, &release.namespace, hooks));
    let stored = stored.ok_or_else(|| {
        StepError::Permanent(format!(
            "cannot retain the volume claims of {release}: Secret {name} is not a readable Helm release"
        ))
    })?;
    attempt.api.merge_patch(target, &name, &json!({ "data": { "release": stored } })).await?;
    Ok(())
}

/// Helm 3 and 4 store a release as gzipped JSON in base64, which the Secret encodes again.
fn with_kept_claims(stored: &str, namespace: &str, hooks: &[ObjectKey]) -> Option<String> {
    let compressed = BASE64.decode(BASE64.decode(stored).ok()?).ok()?;
    let mut release: Value = serde_json::from_reader(GzDecoder::new(compressed.as_slice())).ok()?;
    let documents = release["manifest"].as_str()?.split(SEPARATOR);
    let documents: Vec<String> = documents.map(|text| annotated(text, namespace)).collect::<Option<_>>()?;
    release["manifest"] = documents.join(SEPARATOR).into();
    if let Some(stored) = release.get_mut("hooks").and_then(Value::as_array_mut) {
        stored.retain(|hook| {
            let manifest =
                Manifest::parse(hook["manifest"].as_str().unwrap_or_default().as_bytes(), namespace);
            !manifest
                .is_ok_and(|manifest| manifest.objects().iter().any(|object| hooks.contains(&object.key)))
        });
    }
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(release.to_string().as_bytes()).ok()?;
    Some(BASE64.encode(BASE64.encode(encoder.finish().ok()?)))
}

/// A document without claims is returned unchanged. Helm ignores the annotation inside a `List`, so a list is split.
fn annotated(document: &str, namespace: &str) -> Option<String> {
    let manifest = Manifest::parse(document.as_bytes(), namespace).ok()?;
    if !manifest.objects().iter().any(is_claim) {
        return Some(document.to_owned());
    }
    let text = |object: &Object| {
        let mut body = object.body.clone();
        if is_claim(object) {
            body["metadata"]["annotations"]["helm.sh/resource-policy"] = "keep".into();
        }
        body.to_string()
    };
    Some(manifest.objects().iter().map(text).collect::<Vec<_>>().join(SEPARATOR))
}
