//! What the API server adds to an object that a client sent. Clients compare the objects that they read with the ones that
//! they sent, so what a real server adds is added here, too; `tests/it/defaults.rs` compares the two.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value, json};

/// Nobody can reach it; clients wait until there is one.
const SERVICE_ADDRESS: &str = "10.96.0.10";
/// Where kinds have the specification of their pods.
const PODS: [&str; 2] = ["/spec/template/spec", "/spec/jobTemplate/spec/template/spec"];

/// Drops what is `null`, as a typed server does, and fills in what is missing.
pub(crate) fn fill(kind: &str, object: &mut Value) {
    drop_nulls(object);
    complete(object, of_kind(kind));
    match kind {
        "Deployment" => {
            fill_strategy(object, "/spec/strategy", json!({ "maxSurge": "25%", "maxUnavailable": "25%" }))
        }
        "DaemonSet" => {
            fill_strategy(object, "/spec/updateStrategy", json!({ "maxSurge": 0, "maxUnavailable": 1 }))
        }
        "StatefulSet" => fill_strategy(object, "/spec/updateStrategy", json!({ "partition": 0 })),
        "Secret" => encode_strings(object),
        "Service" => object.get_mut("spec").into_iter().for_each(fill_service),
        "Pod" => object.get_mut("spec").into_iter().for_each(fill_pods),
        _ => {}
    }
    for place in PODS {
        if let Some(pods) = object.pointer_mut(place) {
            fill_pods(pods);
        }
    }
}

fn of_kind(kind: &str) -> Value {
    match kind {
        "Deployment" => json!({ "spec": {
            "progressDeadlineSeconds": 600, "replicas": 1, "revisionHistoryLimit": 10,
            "strategy": { "type": "RollingUpdate" },
        }}),
        "StatefulSet" => json!({ "spec": {
            "persistentVolumeClaimRetentionPolicy": { "whenDeleted": "Retain", "whenScaled": "Retain" },
            "podManagementPolicy": "OrderedReady", "replicas": 1, "revisionHistoryLimit": 10,
            "updateStrategy": { "type": "RollingUpdate" },
        }}),
        "DaemonSet" => {
            json!({ "spec": { "revisionHistoryLimit": 10, "updateStrategy": { "type": "RollingUpdate" } } })
        }
        "ReplicaSet" => json!({ "spec": { "replicas": 1 } }),
        "CronJob" => json!({ "spec": {
            "concurrencyPolicy": "Allow", "failedJobsHistoryLimit": 1, "successfulJobsHistoryLimit": 3, "suspend": false,
            "jobTemplate": { "metadata": {}, "spec": { "template": { "metadata": {} } } },
        }}),
        "Job" => json!({ "spec": {
            "backoffLimit": 6, "completionMode": "NonIndexed", "completions": 1, "manualSelector": false,
            "parallelism": 1, "podReplacementPolicy": "TerminatingOrFailed", "suspend": false,
        }}),
        "HorizontalPodAutoscaler" => {
            let target = json!({ "type": "Utilization", "averageUtilization": 80 });
            let processor = json!({ "type": "Resource", "resource": { "name": "cpu", "target": target } });
            json!({ "spec": { "minReplicas": 1, "metrics": [processor] } })
        }
        "Namespace" => json!({ "spec": { "finalizers": ["kubernetes"] }, "status": { "phase": "Active" } }),
        "PersistentVolumeClaim" => json!({ "spec": { "volumeMode": "Filesystem" } }),
        "Secret" => json!({ "type": "Opaque" }),
        "Service" => json!({ "spec": { "type": "ClusterIP", "sessionAffinity": "None" } }),
        _ => json!({}),
    }
}

/// Adds the members that are missing, at every depth.
fn complete(value: &mut Value, defaults: Value) {
    match (value, defaults) {
        (Value::Object(members), Value::Object(defaults)) => {
            for (name, default) in defaults {
                complete(members.entry(name).or_insert(Value::Null), default);
            }
        }
        (value @ Value::Null, defaults) => *value = defaults,
        _ => {}
    }
}

fn items<'a>(owner: &'a mut Value, list: &str) -> impl Iterator<Item = &'a mut Value> {
    owner.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten()
}

fn drop_nulls(value: &mut Value) {
    match value {
        Value::Object(members) => {
            members.retain(|_, value| !value.is_null());
            members.values_mut().for_each(drop_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(drop_nulls),
        _ => {}
    }
}

fn fill_strategy(workload: &mut Value, place: &str, rolling: Value) {
    if let Some(strategy) = workload.pointer_mut(place).filter(|strategy| strategy["type"] == "RollingUpdate")
    {
        complete(strategy, json!({ "rollingUpdate": rolling }));
    }
}

/// `stringData` is for writing alone: it ends in `data`.
fn encode_strings(secret: &mut Value) {
    let Some(members) = secret.as_object_mut() else { return };
    let Some(Value::Object(strings)) = members.remove("stringData") else { return };
    if let Value::Object(data) = members.entry("data").or_insert_with(|| Value::Object(Map::new())) {
        let encode = |value: &Value| json!(STANDARD.encode(value.as_str().unwrap_or_default()));
        data.extend(strings.iter().map(|(name, value)| (name.clone(), encode(value))));
    }
}

fn fill_service(service: &mut Value) {
    if service["type"] != "ExternalName" {
        let families = json!({ "ipFamilies": ["IPv4"], "ipFamilyPolicy": "SingleStack" });
        complete(service, json!({ "clusterIP": SERVICE_ADDRESS, "internalTrafficPolicy": "Cluster" }));
        let address = service["clusterIP"].clone();
        complete(service, json!({ "clusterIPs": [address] }));
        complete(service, families);
    }
    for port in items(service, "ports") {
        let target = port["port"].clone();
        complete(port, json!({ "protocol": "TCP", "targetPort": target }));
    }
}

fn fill_pods(pods: &mut Value) {
    complete(
        pods,
        json!({
            "dnsPolicy": "ClusterFirst", "restartPolicy": "Always", "schedulerName": "default-scheduler",
            "securityContext": {}, "terminationGracePeriodSeconds": 30,
        }),
    );
    // The old name of the same field.
    if let Some(account) = pods.get("serviceAccountName").cloned() {
        complete(pods, json!({ "serviceAccount": account }));
    }
    for volume in items(pods, "volumes") {
        for source in ["configMap", "secret", "projected"] {
            if let Some(source) = volume.get_mut(source) {
                complete(source, json!({ "defaultMode": 0o644 }));
            }
        }
    }
    for list in ["containers", "initContainers"] {
        items(pods, list).for_each(fill_container);
    }
}

fn fill_container(container: &mut Value) {
    let image = container["image"].as_str().unwrap_or_default();
    let tag = image.rsplit('/').next().and_then(|name| name.split_once(':')).map_or("latest", |(_, tag)| tag);
    let policy = if tag == "latest" { "Always" } else { "IfNotPresent" };
    complete(
        container,
        json!({
            "imagePullPolicy": policy, "resources": {},
            "terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File",
        }),
    );
    for port in items(container, "ports") {
        complete(port, json!({ "protocol": "TCP" }));
    }
    for variable in items(container, "env") {
        if let Some(field) = variable.pointer_mut("/valueFrom/fieldRef") {
            complete(field, json!({ "apiVersion": "v1" }));
        }
    }
    for probe in ["livenessProbe", "readinessProbe", "startupProbe"] {
        let Some(probe) = container.get_mut(probe) else { continue };
        complete(
            probe,
            json!({ "failureThreshold": 3, "periodSeconds": 10, "successThreshold": 1, "timeoutSeconds": 1 }),
        );
        if let Some(call) = probe.get_mut("httpGet") {
            complete(call, json!({ "path": "/", "scheme": "HTTP" }));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strings_of_a_secret_end_encoded_beside_its_data() {
        let mut secret = json!({ "data": { "a": "YQ==" }, "stringData": { "b": "b" }, "immutable": null });
        fill("Secret", &mut secret);
        assert_eq!(secret, json!({ "type": "Opaque", "data": { "a": "YQ==", "b": "Yg==" } }));
    }

    #[test]
    fn what_a_client_set_stays() {
        let mut deployment = json!({ "spec": { "replicas": 0, "strategy": { "type": "Recreate" } } });
        fill("Deployment", &mut deployment);
        assert_eq!(deployment["spec"]["replicas"], 0);
        assert_eq!(deployment["spec"]["strategy"], json!({ "type": "Recreate" }));
    }
}
