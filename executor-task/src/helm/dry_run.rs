//! Asks the API server what would become of each object of a manifest. Nothing here changes the cluster.

use std::collections::{BTreeMap, BTreeSet};

use futures::stream::{self, StreamExt as _};
use plumbline_formats::releases::{
    DryRun, Evidence, Fact, Manifest, Object, ObjectKey, Part, PatchType, ReleaseName, helm_3_fields, patch,
};
use serde_json::Value;

use super::api::{Api, ApiError, REQUESTS_MAX, Target};

/// Attempts for an object that keeps changing between its read and its dry run.
const ATTEMPTS_MAX: u32 = 4;
/// Validates objects whose own namespace does not exist yet.
const STAND_IN_NAMESPACE: &str = "default";

const AMBIGUOUS: &str =
    "is listed more than once, and Helm cannot tell the entries apart: it may change or remove the wrong one";

/// The dry run of an existing object.
struct Updated {
    /// The object that the dry run started from.
    live: Value,
    dry_run: DryRun,
    patch_type: PatchType,
}

enum Outcome {
    /// With the object's position among the live ones.
    Updated(usize, Box<Updated>),
    Unvalidated(String),
    Done,
}

/// The dry runs of one release.
#[derive(Clone, Copy)]
pub(super) struct DryRunner<'a> {
    pub(super) api: &'a Api<'a>,
    pub(super) release: &'a ReleaseName,
    pub(super) applies_server_side: bool,
    pub(super) is_install: bool,
    /// See [`super::render::Rendered::substitutes`].
    pub(super) substitutes: &'a [Object],
}

impl DryRunner<'_> {
    /// Adds the dry run of each object to `evidence`, and refreshes `live` with what it started from. Returns the custom
    /// resources, and each object that failed.
    pub(super) async fn run_all(
        self,
        [next, last]: [&Manifest; 2],
        live: &mut [Value],
        evidence: &mut Evidence,
    ) -> (BTreeSet<ObjectKey>, Vec<(ObjectKey, ApiError)>) {
        let last: BTreeMap<&ObjectKey, &Object> =
            last.resources().map(|object| (&object.key, object)).collect();
        let positions = positions(live);
        let is_changed = |object: &Object| last.get(&object.key).is_none_or(|last| last.body != object.body);
        let objects = next.objects().iter().filter(|object| match object.part {
            Part::Resource => true,
            // Helm 3 skips a CRD that exists, and Helm 4 applies it.
            Part::Definition => {
                self.is_install && (self.applies_server_side || !positions.contains_key(&object.key))
            }
            Part::Hook { .. } | Part::Test => false,
        });
        let objects: Vec<&Object> = objects.collect();
        let skips_unchanged = !self.applies_server_side && objects.iter().any(|object| is_changed(object));
        let before: &[Value] = live;
        let run = async |object: &Object| {
            // The server would validate and prune it with the old schema.
            if is_changed(object)
                && objects.iter().any(|other| other.defines(&object.key) && is_changed(other))
            {
                return Ok(Outcome::Unvalidated("its CRD is installed or changed by this plan".into()));
            }
            let last = last.get(&object.key).copied();
            let substitute = self.substitutes.iter().find(|other| other.key == object.key);
            match positions.get(&object.key).copied() {
                None => Ok(self.create(object).await?.map_or(Outcome::Done, Outcome::Unvalidated)),
                // The plan reports the ownership conflict.
                Some(at)
                    if object.part == Part::Resource && last.is_none() && !self.release.owns(&before[at]) =>
                {
                    Ok(Outcome::Done)
                }
                Some(_) if substitute.is_some() && object.key.only_runs() => Ok(Outcome::Done),
                Some(at) => match self.update(substitute.unwrap_or(object), last, &before[at]).await {
                    Ok(_) if substitute.is_some() => Ok(Outcome::Done),
                    // Helm 3 skips an unchanged object, and the other changes may repair the webhook.
                    Err(error) if error.is_webhook_down() && skips_unchanged && !is_changed(object) => {
                        Ok(Outcome::Unvalidated(error.to_string()))
                    }
                    updated => Ok(Outcome::Updated(at, Box::new(updated?))),
                },
            }
        };
        let outcomes: Vec<Result<Outcome, ApiError>> =
            stream::iter(objects.iter().map(|object| run(object))).buffered(REQUESTS_MAX).collect().await;
        let (mut custom_resources, mut rejected) = (BTreeSet::new(), Vec::new());
        for (object @ Object { key, .. }, outcome) in objects.iter().copied().zip(outcomes) {
            match outcome {
                Ok(Outcome::Updated(at, updated)) => {
                    custom_resources.extend((updated.patch_type == PatchType::Merge).then(|| key.clone()));
                    let earlier = last.get(key).filter(|_| updated.patch_type == PatchType::Strategic);
                    if let Some(entry) = earlier.and_then(|earlier| object.ambiguous_change(earlier)) {
                        evidence.facts.push(Fact::warning(key, &format!("{entry} {AMBIGUOUS}")));
                    }
                    live[at] = updated.live;
                    evidence.dry_runs.insert(key.clone(), updated.dry_run);
                }
                Ok(Outcome::Unvalidated(why)) => {
                    evidence
                        .facts
                        .push(Fact::warning(key, &format!("not validated by the API server: {why}")));
                }
                Ok(Outcome::Done) => {}
                Err(error) => rejected.push((key.clone(), error)),
            }
        }
        (custom_resources, rejected)
    }

    /// Updates `live` from `last`, the object in the last manifest, to `next`.
    async fn update(self, next: &Object, last: Option<&Object>, live: &Value) -> Result<Updated, ApiError> {
        let (mut live, mut attempts) = (live.clone(), 0);
        loop {
            let (patch_type, dry_run) = self.update_once(next, last, &live).await?;
            let is_current = |result: &Value| version(result) == version(&live);
            attempts += 1;
            if attempts == ATTEMPTS_MAX || dry_run.last.iter().chain([&dry_run.next]).all(is_current) {
                return Ok(Updated { live, dry_run, patch_type });
            }
            // What a controller wrote in between would look like a planned change.
            live = self.api.get(Target::of(next), &next.key.name).await?.unwrap_or(live);
        }
    }

    async fn update_once(
        self,
        next: &Object,
        last: Option<&Object>,
        live: &Value,
    ) -> Result<(PatchType, DryRun), ApiError> {
        let next_body = next.submitted_with_nulls(self.release);
        let last_body = last.map(|last| last.submitted(self.release));
        let send = async |patch_type, to: &Value| {
            let patch = patch(patch_type, last_body.as_ref(), to, live);
            self.api.dry_run_patch(Target::of(next), &next.key.name, patch_type, &patch).await
        };
        let mut patch_type = match helm_3_fields(live) {
            _ if !self.applies_server_side => PatchType::Strategic,
            Some(_) if next.part != Part::Definition => PatchType::Takeover,
            _ => PatchType::Apply,
        };
        // Helm 4 will apply server-side, which is stricter. Other errors of this request come from Helm 3's fields.
        if patch_type == PatchType::Takeover
            && let Err(error) = send(PatchType::Apply, &next_body).await
            && error.violates_schema()
        {
            return Err(error);
        }
        let mut result = send(patch_type, &next_body).await;
        // Custom resources have no strategic merge.
        if patch_type != PatchType::Apply && result.as_ref().is_err_and(|error| error.code() == Some(415)) {
            patch_type = PatchType::Merge;
            result = send(patch_type, &next_body).await;
        }
        let result = result?;
        let reapplied = match last_body.as_ref().filter(|last| last["apiVersion"] == next_body["apiVersion"])
        {
            Some(last) if *last == next_body => Some(result.clone()),
            // It only tells manual edits from changes of the chart, and the server may no longer accept it.
            Some(last) => send(patch_type, last).await.ok(),
            None => None,
        };
        Ok((patch_type, DryRun { next: result, last: reapplied }))
    }

    async fn validate(self, target: Target<'_>, body: &Value) -> Result<(), ApiError> {
        self.api.dry_run_create(target, body).await?;
        // Server-side apply also rejects unknown fields and duplicate list keys, but not an object that exists.
        if self.applies_server_side {
            let name = body["metadata"]["name"].as_str().unwrap_or_default();
            self.api.dry_run_patch(target, name, PatchType::Apply, body).await?;
        }
        Ok(())
    }

    /// Validates a new object. Returns why that was not possible, if it needs something that the apply may create first.
    async fn create(self, object: &Object) -> Result<Option<String>, ApiError> {
        let (target, mut body) = (Target::of(object), object.submitted_with_nulls(self.release));
        let Err(error) = self.validate(target, &body).await else { return Ok(None) };
        let message = error.to_string();
        // The namespace's name can be masked in the message.
        if error.code() == Some(404) && message.starts_with("namespaces ") {
            body["metadata"]["namespace"] = STAND_IN_NAMESPACE.into();
            let elsewhere = Target { namespace: Some(STAND_IN_NAMESPACE), ..target };
            // Permissions, quotas and admission policies of that namespace do not apply.
            return match self.validate(elsewhere, &body).await {
                Err(error) if error.is_invalid() && !error.to_string().contains("denied") => Err(error),
                _ => Ok(None),
            };
        }
        let needs_more = match error.code() {
            Some(404) => true,
            Some(403) => message.contains("not found") || message.contains("was found"),
            _ => error.is_webhook_down(),
        };
        if needs_more { Ok(Some(message)) } else { Err(error) }
    }
}

fn positions(live: &[Value]) -> BTreeMap<ObjectKey, usize> {
    let position = |(at, body): (usize, &Value)| {
        let namespace = body["metadata"]["namespace"].as_str().map(str::to_owned);
        Some((ObjectKey { namespace, ..ObjectKey::of(body, "")? }, at))
    };
    live.iter().enumerate().filter_map(position).collect()
}

fn version(object: &Value) -> &Value {
    &object["metadata"]["resourceVersion"]
}
