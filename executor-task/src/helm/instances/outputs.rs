//! Reads an instance's outputs from its Secrets, and delivers them as a Secret in another namespace.

use std::collections::BTreeMap;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use plumbline_formats::protocol::{InstanceDone, OutputKey};
use serde_json::{Value, json};

use super::{Attempt, refused};
use crate::error::StepError;
use crate::helm::api::ApiError;

/// Beside the instance's label, it tells a delivered Secret from the objects of the chart.
const DELIVERED_LABEL: &str = "plumbline.io/delivered";

/// The outputs and the versions of their Secrets. The result is refused if an output is still missing after `limit`.
pub(super) async fn read(attempt: Attempt<'_>, limit: Duration) -> Result<InstanceDone, StepError> {
    let mut result = InstanceDone::default();
    let is_complete = async || {
        result = read_once(attempt).await?;
        Ok(result.refused.is_none())
    };
    attempt.wait_until(limit, is_complete).await?;
    Ok(result)
}

/// Makes `data` the whole content of the Secret, or deletes the Secret if it is `None`.
pub(super) async fn deliver(
    attempt: Attempt<'_>,
    secret: &str,
    data: Option<&BTreeMap<String, String>>,
) -> Result<InstanceDone, StepError> {
    attempt.client.session.secrets.add(data.into_iter().flat_map(BTreeMap::values).map(String::as_str));
    match write(attempt, secret, data).await {
        Err(error) if error.is_refusal() => Ok(refused(error.to_string())),
        result => Ok(result?),
    }
}

/// Each Secret is read once, so that its values belong to the reported version.
async fn read_once(attempt: Attempt<'_>) -> Result<InstanceDone, StepError> {
    let (mut result, mut secrets) = (InstanceDone::default(), BTreeMap::new());
    for OutputKey { name, secret, key } in &attempt.order.outputs {
        if !secrets.contains_key(secret) {
            let object = attempt.api.get(attempt.target("v1", "Secret"), secret).await?.unwrap_or_default();
            result.secret_versions.extend(version(&object));
            secrets.insert(secret, object);
        }
        let value = secrets[secret]["data"][key].as_str().and_then(|text| BASE64.decode(text).ok());
        if let Some(value) = value.and_then(|bytes| String::from_utf8(bytes).ok()) {
            attempt.client.session.secrets.add([value.as_str()]);
            result.outputs.insert(name.clone(), value);
        } else {
            result.refused = Some(format!(
                "cannot read output {name}: key {key} of Secret {secret} is missing or not UTF-8"
            ));
        }
    }
    Ok(result)
}

/// Every write names the version whose labels were checked.
async fn write(
    attempt: Attempt<'_>,
    secret: &str,
    data: Option<&BTreeMap<String, String>>,
) -> Result<InstanceDone, ApiError> {
    let (api, target, namespace) =
        (attempt.api, attempt.target("v1", "Secret"), &attempt.order.release.namespace);
    let live = api.get(target, secret).await?;
    let is_delivered =
        |live: &Value| attempt.owns(live) && live["metadata"]["labels"][DELIVERED_LABEL] == "true";
    let unchanged = |live: &Value| json!({ "resourceVersion": live["metadata"]["resourceVersion"] });
    let Some(data) = data else {
        if let Some(live) = live.filter(is_delivered) {
            api.delete_with(target, secret, &json!({ "preconditions": unchanged(&live) })).await?;
        }
        return Ok(InstanceDone::default());
    };
    let data = data.iter().map(|(key, value)| (key, json!(BASE64.encode(value))));
    let written = match &live {
        Some(live) if is_delivered(live) => {
            let removed = live["data"].as_object().into_iter().flatten().map(|(key, _)| (key, Value::Null));
            let patch = json!({ "metadata": unchanged(live), "data": Value::from_iter(removed.chain(data)) });
            api.merge_patch(target, secret, &patch).await?
        }
        Some(_) => {
            return Ok(refused(format!(
                "Secret {namespace}/{secret} exists and was not delivered for this instance; choose another name"
            )));
        }
        None => {
            let mut metadata = json!({ "name": secret, "labels": attempt.labels() });
            metadata["labels"][DELIVERED_LABEL] = "true".into();
            let body = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": Value::from_iter(data) });
            match api.create(target, &body).await {
                Err(error) if error.code() == Some(404) => {
                    return Ok(refused(format!(
                        "namespace {namespace} does not exist; ask a cluster admin to create it"
                    )));
                }
                created => created?,
            }
        }
    };
    Ok(InstanceDone { secret_versions: version(&written).into_iter().collect(), ..InstanceDone::default() })
}

fn version(secret: &Value) -> Option<(String, String)> {
    let field = |name: &str| secret["metadata"][name].as_str().map(str::to_owned);
    field("name").zip(field("resourceVersion"))
}
