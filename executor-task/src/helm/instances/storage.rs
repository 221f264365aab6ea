//! Grows an instance's volumes before Helm runs: first the claims, then the installed revision's manifest, to which a
//! rollback returns, and then the StatefulSets. Each step is derived from the cluster, so any attempt can resume.

use std::collections::BTreeSet;
use std::time::Duration;

use plumbline_formats::releases::storage::{PREVIOUS_REQUEST, Pin, Size, Volume};
use plumbline_formats::releases::{History, Manifest, Object, ObjectKey, PatchType};
use serde_json::{Value, json};

use super::revisions::StoredRevision;
use super::{Attempt, claims, name, unless_denied};
use crate::error::StepError;
use crate::helm::api::{ApiError, Target};
use crate::helm::claim_uses::scaled_away;
use crate::helm::compare::CompareError::{self, Refused};
use crate::helm::render::Rendered;

/// The longest wait for the garbage collector to release the pods of a StatefulSet.
const ORPHANED_WITHIN: Duration = Duration::from_secs(120);
/// The metadata that a StatefulSet keeps when it is created again.
const KEPT_METADATA: [&str; 5] = ["name", "namespace", "labels", "annotations", "ownerReferences"];

/// What must change so that Helm can install a chart's sizes. The API server has accepted all of it as dry runs.
#[derive(Default)]
pub(super) struct Growth {
    /// The volumes that keep another size than the chart requests.
    pub(super) overrides: Vec<Pin>,
    /// The resulting size of every volume.
    sizes: Vec<Pin>,
    /// Live claims, each with its patch.
    patches: Vec<(Value, Value)>,
    recreated_sets: BTreeSet<ObjectKey>,
}

impl Growth {
    /// Also gives `rendered` the sizes that Helm will install. Changes nothing in the cluster.
    pub(super) async fn plan(
        attempt: Attempt<'_>,
        rendered: &mut Rendered,
        installed: &Manifest,
    ) -> Result<Self, CompareError> {
        let (live, has_claims) = read(attempt, &rendered.manifest).await?;
        let (mut growth, mut live_sizes) = (Self::default(), Vec::new());
        for volume in Volume::all(&rendered.manifest, installed, &live) {
            let Volume { object, requested, live, .. } = &volume;
            let is_set = object.key.is_stateful_set();
            if is_set && !has_claims && volume.previous.as_ref().is_some_and(|previous| previous != requested)
            {
                return Err(Refused(claims::denied(attempt, "list", "resize the volumes")));
            }
            let is_expanded = growth.plan_claims(attempt, &volume).await?;
            let size = live.as_ref().filter(|live| *live > requested || !is_expanded).unwrap_or(requested);
            growth.sizes.push(volume.pin(size));
            growth.overrides.extend((size != requested).then(|| volume.pin(size)));
            if let Some(live) = live.as_ref().filter(|live| is_set && *live != size) {
                live_sizes.push(volume.pin(live));
                growth.recreated_sets.insert(object.key.clone());
            }
        }
        for object in rendered.manifest.objects_mut() {
            Pin::apply(&growth.overrides, object);
            if growth.recreated_sets.contains(&object.key) {
                check_recreation(attempt, object).await?;
                let mut substitute = object.clone();
                Pin::apply(&live_sizes, &mut substitute);
                rendered.substitutes.push(substitute);
            }
        }
        Ok(growth)
    }

    pub(super) async fn apply(
        &self,
        attempt: Attempt<'_>,
        history: &History,
        installed: &Manifest,
    ) -> Result<(), StepError> {
        for (claim, patch) in &self.patches {
            attempt.api.merge_patch(claims::target(attempt), name(claim), patch).await?;
        }
        let pin = |object: &mut Object| Pin::apply(&self.sizes, object);
        if let Some(base) =
            history.base().filter(|_| installed.resources().any(|object| pin(&mut object.clone())))
        {
            let mut revision = StoredRevision::get(attempt, base.revision).await?;
            revision.edit_manifest(pin)?;
            revision.save().await?;
        }
        for key in &self.recreated_sets {
            self.recreate(attempt, key).await?;
        }
        Ok(())
    }

    /// Returns whether every claim will have at least the requested size. Only a raised request must be met: a claim that
    /// a failed first installation left too small is reported instead.
    async fn plan_claims(&mut self, attempt: Attempt<'_>, volume: &Volume<'_>) -> Result<bool, CompareError> {
        let (requested, was_installed) = (&volume.requested, attempt.order.was_installed);
        let namespace = &attempt.order.release.namespace;
        if let Some((claim, size)) = volume.shrunk_claim().filter(|_| was_installed) {
            return Err(Refused(format!(
                "PersistentVolumeClaim {namespace}/{claim} cannot shrink from {size} to {requested}; \
                 keep its size, or order a smaller instance and copy the data"
            )));
        }
        let (is_required, mut is_expanded) = (was_installed && volume.grows(), true);
        for &claim in &volume.claims {
            let dry_run = async |patch: &Value| {
                attempt.api.dry_run_patch(claims::target(attempt), name(claim), PatchType::Merge, patch).await
            };
            let previous = volume.previous.as_ref().map(Size::to_string);
            let mut patch = json!({ "metadata": { "annotations": { PREVIOUS_REQUEST: previous } } });
            if Size::of(claim).is_some_and(|size| size < *requested) {
                patch["spec"] = json!({ "resources": { "requests": { "storage": requested } } });
            } else if !is_required {
                continue;
            }
            match dry_run(&patch).await {
                Ok(_) => self.patches.push((claim.clone(), patch)),
                Err(error) if !error.is_refusal() => return Err(error.into()),
                Err(_) if !is_required => is_expanded = false,
                // RBAC and a StorageClass without expansion both respond with 403.
                Err(_) if unless_denied(dry_run(&json!({})).await)?.is_none() => {
                    return Err(Refused(claims::denied(attempt, "patch", "expand the volumes")));
                }
                Err(error) => {
                    return Err(Refused(format!(
                        "PersistentVolumeClaim {namespace}/{} cannot grow to {requested}; ask a cluster admin to set \
                         allowVolumeExpansion on its StorageClass, or order a larger instance and copy the data ({error})",
                        name(claim)
                    )));
                }
            }
        }
        Ok(is_expanded)
    }

    /// The pods keep running, and the new set adopts them. If the attempt dies in between, Helm creates the missing set.
    async fn recreate(&self, attempt: Attempt<'_>, key: &ObjectKey) -> Result<(), StepError> {
        let (api, target) = (attempt.api, attempt.target("apps/v1", "StatefulSet"));
        let Some(mut set) = api.get(target, &key.name).await? else { return Ok(()) };
        api.delete_with(target, &key.name, &json!({ "propagationPolicy": "Orphan" })).await?;
        if !attempt
            .wait_until(ORPHANED_WITHIN, async || Ok(api.get(target, &key.name).await?.is_none()))
            .await?
        {
            return Err(StepError::Transient(format!("{key} is still being deleted; check its finalizers")));
        }
        let metadata = set["metadata"].take();
        set["metadata"] = KEPT_METADATA
            .into_iter()
            .filter_map(|field| Some((field, metadata.get(field)?.clone())))
            .collect();
        for pin in &self.sizes {
            pin.resize(key, &mut set);
        }
        api.create(target, &set).await?;
        // Server-side apply removes only the fields that no other manager owns.
        let managers = json!({ "metadata": { "managedFields": metadata["managedFields"] } });
        api.merge_patch(target, &key.name, &managers).await?;
        Ok(())
    }
}

/// How a claim differs from the installed chart's request, or which claims a scale-down left unused.
pub(super) async fn difference(
    attempt: Attempt<'_>,
    installed: &Manifest,
) -> Result<Option<String>, StepError> {
    let (live, _) = read(attempt, installed).await?;
    let unused = |set: &Value| {
        let key = ObjectKey::of(set, "")?;
        // With another count than the chart's, an autoscaler may need the claims again at any time.
        let wanted = installed.resources().find(|object| object.key == key)?;
        scaled_away(&key, set, &live).filter(|_| wanted.body["spec"]["replicas"] == set["spec"]["replicas"])
    };
    let differing = Volume::all(installed, installed, &live).iter().find_map(Volume::difference);
    Ok(differing.or_else(|| live.iter().find_map(unused)))
}

/// Makes the sizes of a verified release final: from now on, a lower request is refused.
pub(super) async fn confirm(attempt: Attempt<'_>, installed: &Manifest) -> Result<(), StepError> {
    let (live, _) = read(attempt, installed).await?;
    let patch = json!({ "metadata": { "annotations": { PREVIOUS_REQUEST: null } } });
    for claim in Volume::all(installed, installed, &live).into_iter().flat_map(|volume| volume.claims) {
        if claim["metadata"]["annotations"][PREVIOUS_REQUEST].is_string() {
            claims::patch(attempt, claim, &patch).await?;
        }
    }
    Ok(())
}

/// The chart's live StatefulSets and the claims in the release's namespace, and whether all claims could be listed.
async fn read(attempt: Attempt<'_>, manifest: &Manifest) -> Result<(Vec<Value>, bool), StepError> {
    let here = manifest
        .resources()
        .filter(|object| object.key.namespace.as_ref() == Some(&attempt.order.release.namespace));
    let mut sources =
        Vec::from_iter(here.filter(|object| object.key.is_claim() || object.has_claim_templates()));
    if sources.is_empty() {
        return Ok((Vec::new(), true));
    }
    let claims = unless_denied(attempt.api.list(claims::target(attempt), "").await)?;
    let has_claims = claims.is_some();
    sources.retain(|object| !(has_claims && object.key.is_claim()));
    Ok(([attempt.api.existing(&sources).await?, claims.unwrap_or_default()].concat(), has_claims))
}

async fn check_recreation(attempt: Attempt<'_>, set: &Object) -> Result<(), CompareError> {
    let (api, target) = (attempt.api, Target::of(set));
    let dry_runs = async {
        api.delete_with(target, &set.key.name, &json!({ "propagationPolicy": "Orphan", "dryRun": ["All"] }))
            .await?;
        api.dry_run_create(target, &set.submitted(&attempt.order.release)).await
    };
    match dry_runs.await {
        // The name is checked last, after authorization, validation and admission.
        Ok(()) | Err(ApiError::Status { code: 409, .. }) => Ok(()),
        Err(error) if error.is_refusal() => Err(Refused(format!(
            "{} must be deleted and created again to grow its volumes: {error}",
            set.key
        ))),
        Err(error) => Err(error.into()),
    }
}
