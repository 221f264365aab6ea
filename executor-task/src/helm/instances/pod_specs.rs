//! Undoes manual edits of pod specs. Helm would keep every field that the chart does not set, such as an added container.

use plumbline_formats::releases::Manifest;
use plumbline_formats::releases::running::is_workload;
use serde_json::{Value, json};

use super::Attempt;
use crate::error::StepError;
use crate::helm::api::Target;

/// Gives each workload the pod spec of the manifest.
pub(super) async fn restore(attempt: Attempt<'_>, manifest: &Manifest) -> Result<(), StepError> {
    for object in manifest.resources().filter(|one| is_workload(&one.key.kind, &one.body)) {
        let Some(live) = attempt.api.get(Target::of(object), &object.key.name).await? else { continue };
        let spec = replacement(&live["spec"]["template"]["spec"], &object.body["spec"]["template"]["spec"]);
        let patch = json!({ "spec": { "template": { "spec": spec } } });
        attempt.api.merge_patch(Target::of(object), &object.key.name, &patch).await?;
    }
    Ok(())
}

/// The JSON merge patch that turns `live` into `wanted`.
fn replacement(live: &Value, wanted: &Value) -> Value {
    let (Some(old), Some(new)) = (live.as_object(), wanted.as_object()) else { return wanted.clone() };
    Value::from_iter(
        old.keys().chain(new.keys()).map(|key| (key.clone(), replacement(&live[key], &wanted[key]))),
    )
}
