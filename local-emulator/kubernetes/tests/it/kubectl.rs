//! What people do by hand, and what they see.

use std::process::Stdio;

use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, BufReader};

use crate::cluster::{Cluster, until};

fn deployment(image: &str, environment: &Value) -> String {
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": { "name": "web" },
        "spec": {
            "selector": { "matchLabels": { "app": "web" } },
            "template": {
                "metadata": { "labels": { "app": "web" } },
                "spec": { "containers": [{ "name": "web", "image": image, "env": environment }] },
            },
        },
    })
    .to_string()
}

async fn container(cluster: &Cluster) -> Value {
    cluster.get("deployment/web").await["spec"]["template"]["spec"]["containers"][0].clone()
}

#[tokio::test]
async fn what_is_applied_is_merged_with_what_is_there() {
    let Some(cluster) = Cluster::start().await else { return };
    let apply = async |manifest: &str| cluster.kubectl_with(&["apply", "-f", "-"], manifest).await.done();
    let both = json!([{ "name": "A", "value": "1" }, { "name": "B", "value": "2" }]);
    let first = deployment("web:1", &both);
    assert_eq!(apply(&first).await, "deployment.apps/web created\n");
    assert_eq!(apply(&first).await, "deployment.apps/web unchanged\n");
    let difference = cluster.kubectl_with(&["diff", "-f", "-"], &first).await;
    assert_eq!(difference.done(), "");

    cluster.kubectl(&["set", "env", "deployment/web", "C=3"]).await.done();
    assert_eq!(
        apply(&deployment("web:2", &json!([{ "name": "B", "value": "2" }]))).await,
        "deployment.apps/web configured\n"
    );
    let container = container(&cluster).await;
    assert_eq!(container["image"], "web:2");
    let names = container["env"].as_array().unwrap().iter().map(|variable| &variable["name"]);
    assert_eq!(names.collect::<Vec<_>>(), ["B", "C"], "A was taken back, C is somebody else's");
}

#[tokio::test]
async fn a_field_of_another_manager_is_a_conflict_until_it_is_forced() {
    let Some(cluster) = Cluster::start().await else { return };
    let apply = async |manager: &str, image: &str, more: &[&str]| {
        let arguments = [&["apply", "--server-side", "--field-manager", manager, "-f", "-"], more].concat();
        cluster.kubectl_with(&arguments, &deployment(image, &json!([]))).await
    };
    apply("one", "web:1", &[]).await.done();
    apply("two", "web:1", &[]).await.done();
    let why = apply("two", "web:2", &[]).await.refused();
    assert!(
        why.contains("conflict with \"one\"") && why.contains(r#"containers[name="web"].image"#),
        "{why}"
    );
    apply("two", "web:2", &["--force-conflicts"]).await.done();
    assert_eq!(container(&cluster).await["image"], "web:2");
}

#[tokio::test]
async fn every_kind_of_patch_changes_the_object_or_says_why_not() {
    let Some(cluster) = Cluster::start().await else { return };
    cluster.kubectl_with(&["create", "-f", "-"], &deployment("web:1", &json!([]))).await.done();
    let patch = async |kind: &str, patch: Value| {
        cluster.kubectl(&["patch", "deployment/web", "--type", kind, "-p", &patch.to_string()]).await
    };
    let containers = |image| json!({ "spec": { "template": { "spec": { "containers": [{ "name": "web", "image": image }] } } } });
    patch("strategic", containers("web:2")).await.done();
    assert_eq!(container(&cluster).await["image"], "web:2");
    patch("merge", json!({ "spec": { "replicas": 3 } })).await.done();
    let place = "/spec/template/spec/containers/0/image";
    patch("json", json!([{ "op": "replace", "path": place, "value": "web:3" }])).await.done();
    assert_eq!(container(&cluster).await["image"], "web:3");
    patch("json", json!([{ "op": "remove", "path": "/spec/nothing" }])).await.refused();
    let selector = json!({ "spec": { "selector": { "matchLabels": { "app": "other" } } } });
    assert!(patch("merge", selector).await.refused().contains("immutable"));
    assert_eq!(cluster.get("deployment/web").await["spec"]["replicas"], 3);
}

#[tokio::test]
async fn workloads_become_ready_or_stay_as_their_pods_ask() {
    let Some(cluster) = Cluster::start().await else { return };
    cluster.kubectl(&["create", "deployment", "web", "--image=web:1", "--replicas=2"]).await.done();
    cluster.kubectl(&["rollout", "status", "deployment/web", "--timeout=30s"]).await.done();
    let table = cluster.kubectl(&["get", "deployment", "--no-headers"]).await.done();
    assert_eq!(table.split_whitespace().take(4).collect::<Vec<_>>(), ["web", "2/2", "2", "2"]);

    cluster.kubectl(&["create", "job", "done", "--image=work:1"]).await.done();
    cluster.kubectl(&["create", "job", "broken", "--image=work:fails"]).await.done();
    cluster.kubectl(&["wait", "--for=condition=Complete", "job/done", "--timeout=30s"]).await.done();
    // A real cluster tries it six more times, with growing pauses.
    if cluster.server.is_some() {
        cluster.kubectl(&["wait", "--for=condition=Failed", "job/broken", "--timeout=30s"]).await.done();
    }
    cluster.kubectl(&["set", "image", "deployment/web", "web=web:never-ready"]).await.done();
    let why = cluster.kubectl(&["rollout", "status", "deployment/web", "--timeout=2s"]).await.refused();
    assert!(why.contains("timed out"), "{why}");
}

#[tokio::test]
async fn a_watch_tells_of_every_change_in_order() {
    let Some(cluster) = Cluster::start().await else { return };
    cluster.kubectl(&["create", "configmap", "old"]).await.done();
    let columns = "custom-columns=:type,:object.metadata.name,:object.data.a";
    let watch = [
        "get",
        "configmap",
        "--watch",
        "--output-watch-events",
        "-o",
        columns,
        "--field-selector",
        "metadata.name!=kube-root-ca.crt",
    ];
    let mut watching = cluster.kubectl_command(&watch).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(watching.stdout.take().unwrap()).lines();
    let mut next = async || {
        while let Some(line) = lines.next_line().await.unwrap() {
            if !line.trim().is_empty() {
                return line.split_whitespace().map(str::to_owned).collect::<Vec<_>>().join(" ");
            }
        }
        panic!("the watch ended")
    };
    assert_eq!(next().await, "ADDED old <none>");
    cluster.kubectl(&["create", "configmap", "new", "--from-literal=a=1"]).await.done();
    assert_eq!(next().await, "ADDED new 1");
    cluster.kubectl(&["patch", "configmap", "new", "-p", r#"{"data":{"a":"2"}}"#]).await.done();
    assert_eq!(next().await, "MODIFIED new 2");
    cluster.kubectl(&["delete", "configmap", "new"]).await.done();
    assert_eq!(next().await, "DELETED new 2");
}

#[tokio::test]
async fn definitions_add_kinds_and_a_namespace_takes_everything_with_it() {
    let Some(cluster) = Cluster::start().await else { return };
    let group = format!("{}.example.com", cluster.namespace);
    let definition = json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": { "name": format!("lamps.{group}") },
        "spec": {
            "group": group, "scope": "Namespaced",
            "names": { "plural": "lamps", "singular": "lamp", "kind": "Lamp" },
            "versions": [{ "name": "v1", "served": true, "storage": true, "schema": { "openAPIV3Schema": {
                "type": "object", "x-kubernetes-preserve-unknown-fields": true,
            }}}],
        },
    });
    cluster.kubectl_with(&["create", "-f", "-"], &definition.to_string()).await.done();
    let name = format!("crd/lamps.{group}");
    cluster.kubectl(&["wait", "--for=condition=Established", &name, "--timeout=30s"]).await.done();
    let lamp = json!({ "apiVersion": format!("{group}/v1"), "kind": "Lamp", "metadata": { "name": "a" }, "spec": { "on": true } });
    let resource = format!("lamps.{group}");
    until("the new kind can be made", async || {
        cluster.kubectl_with(&["apply", "-f", "-"], &lamp.to_string()).await.succeeded
    })
    .await;
    assert_eq!(cluster.get(&format!("{resource}/a")).await["spec"]["on"], true);

    cluster.kubectl(&["delete", "namespace", &cluster.namespace]).await.done();
    assert_eq!(cluster.kubectl(&["get", &resource, "-o", "name"]).await.done(), "");
    let why = cluster.kubectl(&["create", "configmap", "late"]).await.refused();
    assert!(why.contains("not found"), "{why}");
    cluster.kubectl(&["delete", &name]).await.done();
}
