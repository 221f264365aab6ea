//! A workspace's chart that contains the Namespace of its own release. Helm stores the release in that namespace before it
//! creates any object, so the executor creates the Namespace, and Helm adopts it.

use plumbline_formats::releases::{
    Action, Manifest, Object, ObjectKey, Operation, Part, ReleaseName, ReleasePlan,
};
use serde_json::json;

use super::api::{Api, Target};
use super::client::Client;
use super::compare::Compared;
use crate::error::StepError;
use crate::logs::Log;

/// The release's Namespace among the resources of its chart.
pub(super) fn find<'a>(manifest: &'a Manifest, release: &ReleaseName) -> Option<&'a Object> {
    manifest.resources().find(|object| is_own(&object.key, release))
}

/// Whether the plan deletes the Namespace, and with it the release's history.
pub(super) fn is_deleted(plan: &ReleasePlan) -> bool {
    plan.changes.iter().any(|change| change.action == Action::Delete && is_own(&change.key, &plan.release))
}

/// Fails if Helm would delete the Namespace, or fail to create it, while it installs the release.
pub(super) fn check(
    Compared { plan, rendered, applies_server_side, .. }: &Compared,
) -> Result<(), StepError> {
    let Some(rendered) = rendered else { return Ok(()) };
    let is_fatal_hook = |object: &Object| {
        let policy = &object.body["metadata"]["annotations"]["helm.sh/hook-delete-policy"];
        is_own(&object.key, &plan.release)
            && matches!(&object.part, Part::Hook { events } if events.iter().any(|it| it.ends_with("-install")))
            && !(*applies_server_side && policy == "hook-failed")
    };
    let why = if plan.operation == Operation::Install && rendered.objects().iter().any(is_fatal_hook) {
        "it cannot be a hook; remove its helm.sh/hook annotation"
    } else if is_deleted(plan) {
        "an upgrade cannot delete it; first apply it as an ordinary object with helm.sh/resource-policy: keep"
    } else {
        return Ok(());
    };
    Err(StepError::Permanent(format!("Namespace {} stores the release, so {why}", plan.release.namespace)))
}

/// Creates the Namespace if the chart has it and the cluster does not.
pub(super) async fn ensure(client: &Client<'_>, compared: &mut Compared, log: &Log) -> Result<(), StepError> {
    let release = &compared.plan.release;
    let found = compared.rendered.as_ref().and_then(|manifest| find(manifest, release));
    let Some(namespace) = found.filter(|_| compared.lacks_namespace) else { return Ok(()) };
    let create = async |api: &Api<'_>| {
        let target = Target::of(namespace);
        let mut created = api.create(target, &namespace.submitted(release)).await?;
        // Server-side apply removes only the fields that no other manager owns.
        if let Some(fields) = created.pointer_mut("/metadata/managedFields/0") {
            fields["manager"] = "helm".into();
            fields["operation"] = if compared.applies_server_side { "Apply" } else { "Update" }.into();
            let patch = json!({ "metadata": { "managedFields": [fields] } });
            api.merge_patch(target, &release.namespace, &patch).await?;
        }
        Ok(())
    };
    client.with_api(log, create).await?;
    compared.lacks_namespace = false;
    Ok(())
}

fn is_own(key: &ObjectKey, release: &ReleaseName) -> bool {
    key.group.is_empty() && key.kind == "Namespace" && key.name == release.namespace
}
