//! Asks the API server what would become of each object of a manifest. Nothing here changes the cluster.

use plumbline_core::formats::releases::{DryRun, Object, Part, PatchType, ReleaseName, patch};
use serde_json::Value;

use super::api::{Api, ApiError, Target};

/// Attempts for an object that keeps changing between its read and its dry run.
const ATTEMPTS_MAX: u32 = 4;
/// Validates objects whose own namespace does not exist yet.
const STAND_IN_NAMESPACE: &str = "default";

/// The dry run of an existing object.
pub(super) struct Updated {
    /// The object that the dry run started from.
    pub(super) live: Value,
    pub(super) dry_run: DryRun,
    pub(super) patch_type: PatchType,
}

/// The dry runs of one release.
#[derive(Clone, Copy)]
pub(super) struct DryRunner<'a> {
    pub(super) api: &'a Api<'a>,
    pub(super) release: &'a ReleaseName,
    pub(super) applies_server_side: bool,
}

impl DryRunner<'_> {
    /// Updates `live` from `last`, the object in the last manifest, to `next`.
    pub(super) async fn update(
        self,
        next: &Object,
        last: Option<&Object>,
        live: &Value,
    ) -> Result<Updated, ApiError> {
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
        let (next_body, last_body) = (self.submitted(next), last.map(|last| self.submitted(last)));
        let send = async |patch_type, to: &Value| {
            self.api.dry_run_patch(next, patch_type, &patch(patch_type, last_body.as_ref(), to)).await
        };
        let mut patch_type = self.patch_type(next, live);
        let mut result = send(patch_type, &next_body).await;
        // Custom resources have no strategic merge.
        if patch_type == PatchType::Strategic && result.as_ref().is_err_and(|error| error.code() == Some(415))
        {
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

    /// Helm 4 first takes over the fields of an object that Helm 3 wrote, which a dry run cannot do. Without that,
    /// server-side apply would not remove the fields that left the chart.
    fn patch_type(self, object: &Object, live: &Value) -> PatchType {
        let mut managers = live["metadata"]["managedFields"].as_array().into_iter().flatten();
        let is_from_helm_3 =
            managers.any(|entry| entry["manager"] == "helm" && entry["operation"] == "Update");
        if self.applies_server_side && (object.part == Part::Definition || !is_from_helm_3) {
            PatchType::Apply
        } else {
            PatchType::Strategic
        }
    }

    /// Validates a new object. Returns why that was not possible, if it needs something that the apply may create first.
    pub(super) async fn create(self, object: &Object) -> Result<Option<String>, ApiError> {
        let (target, mut body) = (Target::of(object), self.submitted(object));
        let Err(error) = self.api.dry_run_create(target, &body).await else { return Ok(None) };
        let message = error.to_string();
        if message.contains(&format!("namespaces \"{}\" not found", target.namespace.unwrap_or_default())) {
            body["metadata"]["namespace"] = STAND_IN_NAMESPACE.into();
            let elsewhere = Target { namespace: Some(STAND_IN_NAMESPACE), ..target };
            // Permissions, quotas and admission policies of that namespace do not apply.
            return match self.api.dry_run_create(elsewhere, &body).await {
                Err(error)
                    if matches!(error.code(), Some(400 | 422)) && !error.to_string().contains("denied") =>
                {
                    Err(error)
                }
                _ => Ok(None),
            };
        }
        let needs_more = match error.code() {
            Some(404) => true,
            Some(403) => message.contains("not found") || message.contains("was found"),
            Some(500) => message.contains("failed calling webhook"),
            _ => false,
        };
        if needs_more { Ok(Some(message)) } else { Err(error) }
    }

    fn submitted(self, object: &Object) -> Value {
        if object.part == Part::Definition { object.body.clone() } else { object.submitted(self.release) }
    }
}

fn version(object: &Value) -> &Value {
    &object["metadata"]["resourceVersion"]
}
