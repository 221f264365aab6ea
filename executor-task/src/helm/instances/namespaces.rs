//! The namespace of an instance that has its own. Only a namespace that was created for the instance is deleted with it.

use std::time::Duration;

use serde_json::{Value, json};

use super::{Attempt, claims, is_terminating, owner_references, unless_denied};
use crate::error::StepError;
use crate::helm::api::Target;

const NAMESPACES: Target<'static> = Target { api_version: "v1", kind: "Namespace", namespace: None };
/// The longest wait for the garbage collector to reach the pods of an uninstalled release.
const COLLECTED_WITHIN: Duration = Duration::from_secs(30);

/// Why the namespace must not be used, if it belongs to another instance.
pub(super) async fn refusal(attempt: Attempt<'_>) -> Result<Option<String>, StepError> {
    let name = &attempt.order.release.namespace;
    if !attempt.order.has_own_namespace {
        return Ok(None);
    }
    // Credentials that are limited to an existing namespace may not read it.
    let namespace = unless_denied(attempt.api.get(NAMESPACES, name).await)?.flatten().unwrap_or_default();
    Ok(attempt.other_owner(&namespace).map(|other| {
        format!("namespace {name} belongs to instance {other}; delete this instance and order a new one")
    }))
}

/// Creates the namespace if it is missing.
pub(super) async fn ensure(attempt: Attempt<'_>) -> Result<(), StepError> {
    let name = &attempt.order.release.namespace;
    if attempt.order.has_own_namespace && attempt.api.lacks_namespace(name).await? {
        let metadata = json!({ "name": name, "labels": attempt.labels() });
        let namespace = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata });
        attempt.api.create(NAMESPACES, &namespace).await?;
    }
    Ok(())
}

/// Deletes the namespace unless it still has volume claims, pods or a Helm release. If the credentials may not check
/// that or may not delete it, the namespace stays.
pub(super) async fn delete_if_unused(attempt: Attempt<'_>) -> Result<(), StepError> {
    let Attempt { api, order, .. } = attempt;
    let name = &order.release.namespace;
    if !order.has_own_namespace {
        return Ok(());
    }
    let namespace = unless_denied(api.get(NAMESPACES, name).await)?.flatten();
    if !namespace.is_some_and(|namespace| attempt.owns(&namespace) && !is_terminating(&namespace)) {
        return Ok(());
    }
    let is_unused = has_none(attempt, claims::target(attempt), "").await?
        && has_none(attempt, attempt.target("v1", "Secret"), "owner=helm").await?
        && has_no_pods(attempt).await?;
    if !is_unused || unless_denied(api.delete(NAMESPACES, name).await)?.is_none() {
        tracing::info!(
            namespace = name.as_str(),
            "keeping the namespace: it is in use, or access was denied"
        );
    }
    Ok(())
}

/// Objects that are being deleted do not count.
async fn has_none(attempt: Attempt<'_>, target: Target<'_>, selector: &str) -> Result<bool, StepError> {
    let objects = unless_denied(attempt.api.list(target, selector).await)?;
    Ok(objects.is_some_and(|objects| objects.iter().all(is_terminating)))
}

/// Helm does not wait for the pods of the workloads that it deletes, and it leaves hooks and tests behind.
async fn has_no_pods(attempt: Attempt<'_>) -> Result<bool, StepError> {
    let is_hook = |object: &Value| object["metadata"]["annotations"]["helm.sh/hook"].is_string();
    let jobs = unless_denied(attempt.api.list(attempt.target("batch/v1", "Job"), "").await)?;
    let hook_jobs: Vec<Value> = jobs.into_iter().flatten().filter(is_hook).collect();
    let is_hook_job = |owner: &Value| hook_jobs.iter().any(|job| job["metadata"]["uid"] == owner["uid"]);
    let is_leftover =
        |pod: &Value| is_terminating(pod) || is_hook(pod) || owner_references(pod).iter().any(is_hook_job);
    let mut is_empty = false;
    let is_settled = async || -> Result<bool, StepError> {
        let Some(mut pods) = unless_denied(attempt.api.list(attempt.target("v1", "Pod"), "").await)? else {
            return Ok(true);
        };
        pods.retain(|pod| !is_leftover(pod));
        is_empty = pods.is_empty();
        // The garbage collector will never delete a pod without an owner.
        Ok(is_empty || pods.iter().any(|pod| owner_references(pod).is_empty()))
    };
    attempt.wait_until(COLLECTED_WITHIN, is_settled).await?;
    Ok(is_empty)
}
