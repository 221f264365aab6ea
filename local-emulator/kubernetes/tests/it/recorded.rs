//! Objects as a real API server keeps them. `recorded/kept.json` is what Kubernetes 1.34 made of `recorded/sent.yaml`, and
//! what it noted as owned by who applied it. Run against a real cluster, this test checks the recording.

use serde_json::{Value, json};

use crate::cluster::Cluster;

const SENT: &str = include_str!("../recorded/sent.yaml");
const KEPT: &str = include_str!("../recorded/kept.json");
const MANAGER: &str = "suite";

#[tokio::test]
async fn applied_objects_get_the_defaults_and_the_owners_that_a_real_server_gives_them() {
    let Some(cluster) = Cluster::start().await else { return };
    let apply = ["apply", "--server-side", "--field-manager", MANAGER, "-f", "-"];
    cluster.kubectl_with(&apply, SENT).await.done();
    let get = ["get", "-f", "-", "-o", "json", "--show-managed-fields"];
    let found = cluster.kubectl_with(&get, SENT).await.json();
    let recorded: Value = serde_json::from_str(KEPT).unwrap();
    let recorded = recorded.as_object().unwrap();
    assert_eq!(found["items"].as_array().unwrap().len(), recorded.len());
    for object in found["items"].as_array().unwrap() {
        let name =
            format!("{} {}", object["kind"].as_str().unwrap(), object["metadata"]["name"].as_str().unwrap());
        assert_eq!(comparable(object), recorded[&name], "{name}");
    }
}

/// Without what is another each time.
fn comparable(object: &Value) -> Value {
    let managers = object["metadata"]["managedFields"].as_array().unwrap();
    let owned = &managers.iter().find(|entry| entry["manager"] == MANAGER).unwrap()["fieldsV1"];
    let mut kept = object.as_object().unwrap().clone();
    kept.retain(|name, _| !["apiVersion", "kind", "metadata", "status"].contains(&name.as_str()));
    if let Some(Value::Object(spec)) = kept.get_mut("spec").filter(|spec| spec["clusterIP"] != "None") {
        spec.retain(|name, _| !["clusterIP", "clusterIPs"].contains(&name.as_str()));
    }
    json!({ "kept": kept, "owned": owned })
}
