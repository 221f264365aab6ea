//! Stateful services on a real API server: namespaces, generated secrets, volume policies and stuck pods.

use std::path::Path;

use plumbline_test_support::executor::helm::world::helms;
use plumbline_test_support::kubernetes::{Cluster, unique};
use serde_json::{Value, json};

use super::live::{AT_REST, Live};

/// Claims that an uninstall would delete, one that it would keep, and one that the chart only mounts.
const MORE_CLAIMS: &str = "
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: files}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 3Gi}}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: kept, annotations: {helm.sh/resource-policy: keep}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 4Gi}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: store-1}
spec:
  serviceName: web
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
  selector: {matchLabels: {app: second}}
  template:
    metadata: {labels: {app: second}}
    spec:
      containers: [{name: web, image: 'web:1'}]
      volumes: [{name: mounted, persistentVolumeClaim: {claimName: mounted}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}
";

async fn start(helm: &Path, case: &str, extra_template: &str) -> Live<()> {
    Live::of_case(helm, Cluster::shared().kubeconfig(), case, extra_template).await
}

pub(super) fn kubectl(namespace: &str, line: &str) -> String {
    let args: Vec<&str> = line.split(' ').chain(["--namespace", namespace]).collect();
    let output = Cluster::shared().kubectl(&args);
    assert!(output.status.success(), "{line}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// The names of the objects of a kind that are not being deleted.
fn names(namespace: &str, kind: &str) -> Vec<String> {
    let list: Value = serde_json::from_str(&kubectl(namespace, &format!("get {kind} -o json"))).unwrap();
    let metadata = list["items"].as_array().unwrap().iter().map(|item| &item["metadata"]);
    let staying = metadata.filter(|metadata| metadata["deletionTimestamp"].is_null());
    staying.map(|metadata| metadata["name"].as_str().unwrap().to_owned()).collect()
}

/// Creates a claim that belongs to no instance.
fn create_claim(live: &Live<()>, namespace: &str, name: &str) {
    let spec = json!({ "accessModes": ["ReadWriteOnce"], "resources": { "requests": { "storage": "1Gi" } } });
    let claim = json!({ "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": { "name": name }, "spec": spec });
    let file = live.scratch.path().join("claim.json");
    std::fs::write(&file, claim.to_string()).unwrap();
    kubectl(namespace, &format!("create -f {}", file.display()));
}

/// Orders an instance and waits until it is ready. Returns its ID and its namespace.
async fn ready(live: &Live<()>) -> (String, String) {
    let id = live.world.order().await;
    live.settle().await;
    let instance = live.world.instance(&id).await;
    assert_eq!(instance["status"], "ready", "{}", live.events().await);
    (id, instance["namespace"].as_str().unwrap().to_owned())
}

/// Deletes an instance. Returns its retained claims, sorted, as `name storage`.
async fn delete(live: &Live<()>, id: &str) -> Vec<String> {
    live.world.call("DELETE", &format!("instances/{id}"), Value::Null).await;
    live.settle().await;
    retained(live, id).await
}

async fn retained(live: &Live<()>, id: &str) -> Vec<String> {
    let instance = live.world.instance(id).await;
    assert_eq!(instance["status"], "deleted", "{}", live.events().await);
    let line = |volume: &Value| format!("{} {}", volume["claim"], volume["storage"]).replace('"', "");
    let mut lines: Vec<String> =
        instance["retained_volumes"].as_array().into_iter().flatten().map(line).collect();
    lines.sort();
    lines
}

async fn error(live: &Live<()>, id: &str) -> String {
    live.world.instance(id).await["error"].as_str().unwrap_or_default().to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn two_instances_with_fixed_names_keep_their_passwords_and_report_their_volumes_on_expiry() {
    for helm in helms() {
        let live = start(&helm, "fixed-names", "").await;
        let world = &live.world;
        let catalog = live.charts.case_catalog("fixed-names", "secrets: { password: { length: 32 } }");
        let catalog = catalog.replace("label: first", "label: first, password: '{secret.password}'");
        world.apply(&catalog).await;
        let (first, namespace) = ready(&live).await;
        let (second, other_namespace) = ready(&live).await;
        let passwords = || {
            [&namespace, &other_namespace]
                .map(|at| kubectl(at, "get secret login -o jsonpath={.data.password}"))
        };
        let before = passwords();
        assert_ne!(before[0], before[1]);

        world.apply(&catalog.replace("label: first", "label: second")).await;
        live.settle().await;
        assert_eq!(kubectl(&namespace, "get configmap settings -o jsonpath={.data.label}"), "second");
        assert_eq!(passwords(), before);

        let (path, revisions) = (format!("instances/{first}"), names(&namespace, "secrets"));
        world.call("PATCH", &path, json!({ "size": "large" })).await;
        live.settle().await;
        assert!(error(&live, &first).await.contains("allowVolumeExpansion"), "{}", live.events().await);
        assert_eq!(world.instance(&first).await["size"], "small");
        assert_eq!(names(&namespace, "secrets"), revisions, "Helm was not started");

        world.call("PATCH", &path, json!({ "ttl": "1s" })).await;
        live.until("EXISTS (SELECT FROM instances WHERE status = 'deleted')").await;
        assert_eq!(retained(&live, &first).await, ["data-store-0 1Gi"]);
        assert_eq!(names(&namespace, "pvc"), ["data-store-0"]);

        // No scan has seen this instance running.
        kubectl(&other_namespace, "scale statefulset/store --replicas=0");
        let is_down = async || {
            live.scan().await;
            world.instance(&second).await["health_reason"] == "no workload is running"
        };
        live.until_it("the instance is down", is_down).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn with_access_to_one_namespace_an_upgrade_that_would_lose_data_is_refused_and_claims_are_retained() {
    let template = MORE_CLAIMS
        .replace("{name: files}", "{name: '{{ .Values.claim | default `files` }}'}")
        .replace("{name: store-1}", "{name: '{{ .Values.set | default `store-1` }}'}")
        .replace("whenDeleted: Delete", "whenDeleted: Retain");
    for helm in helms() {
        let (namespace, kubeconfig) = (unique("limited"), tempfile::NamedTempFile::new().unwrap());
        std::fs::write(&kubeconfig, Cluster::shared().namespace_kubeconfig(&namespace)).unwrap();
        let live = Live::of_case(&helm, kubeconfig.path(), "fixed-names", &template).await;
        let sizes = "    sizes:
      new-claim: { values: { storage: 1Gi, claim: renamed } }
      new-set: { values: { storage: 1Gi, set: renamed } }";
        let catalog = live.charts.case_catalog("fixed-names", &format!("helm.namespace: {namespace}"));
        live.world.apply(&catalog.replace("    sizes:", sizes)).await;
        let (id, _) = ready(&live).await;

        for (size, cause) in [
            ("new-claim", format!("delete PersistentVolumeClaim {namespace}/files and its data")),
            ("new-set", format!("stop using PersistentVolumeClaim {namespace}/data-store-1-0")),
        ] {
            live.world.call("PATCH", &format!("instances/{id}"), json!({ "size": size })).await;
            live.settle().await;
            assert!(error(&live, &id).await.contains(&cause), "{}", live.events().await);
        }
        assert_eq!(names(&namespace, "statefulsets"), ["store", "store-1"]);
        let volumes = delete(&live, &id).await;
        assert_eq!(volumes, ["data-store-0 1Gi", "data-store-1-0 2Gi", "files 3Gi", "kept 4Gi"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_hook_deletes_a_retained_claim_in_a_resize_a_fleet_upgrade_or_a_removal() {
    let delete_hook = "
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: archive, annotations: {helm.sh/hook: 'pre-install,post-delete'}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}
";
    for helm in helms() {
        let live = start(&helm, "hook-claim", delete_hook).await;
        let catalog = live.charts.case_catalog("hook-claim", "");
        live.world.apply(&catalog).await;
        let (id, namespace) = ready(&live).await;
        let uids = || kubectl(&namespace, "get pvc archive uploads -o jsonpath={.items[*].metadata.uid}");
        let (before, cause) = (uids(), format!("would delete PersistentVolumeClaim {namespace}/uploads"));

        live.world.call("PATCH", &format!("instances/{id}"), json!({ "size": "large" })).await;
        live.settle().await;
        assert!(error(&live, &id).await.contains(&cause), "{}", live.events().await);

        live.world.apply(&catalog.replace("level: trace", "level: info")).await;
        live.settle().await;
        assert_eq!(live.world.attention(&id).await, ["upgrade_refused"], "{}", live.events().await);
        assert_eq!(kubectl(&namespace, "get configmap settings -o jsonpath={.data.level}"), "trace");

        assert_eq!(delete(&live, &id).await, ["archive 2Gi", "uploads 1Gi"]);
        assert_eq!(uids(), before);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_kind_of_claim_is_retained_and_is_refused_to_the_next_order_in_a_shared_namespace() {
    for helm in helms() {
        let live = start(&helm, "fixed-names", MORE_CLAIMS).await;
        let (world, namespace) = (&live.world, unique("shared"));
        let catalog = live.charts.case_catalog("fixed-names", &format!("helm.namespace: {namespace}"));
        world.apply(&catalog).await;
        let (first, _) = ready(&live).await;
        create_claim(&live, &namespace, "mounted");
        let volumes = delete(&live, &first).await;
        assert_eq!(volumes, ["data-store-0 1Gi", "data-store-1-0 2Gi", "files 3Gi", "kept 4Gi"]);

        // Helm itself refuses the claims that were objects of the first release.
        kubectl(&namespace, "delete pvc files kept");
        world.apply(&catalog.replace("    sizes:", "    volumes: delete\n    sizes:")).await;
        let refused_order = async |cause: &str| {
            let id = world.order().await;
            live.settle().await;
            let error = error(&live, &id).await;
            assert!(error.contains(&format!("{namespace}/data-store-0, which {cause}")), "{error}");
            assert_eq!(delete(&live, &id).await, [""; 0]);
        };
        refused_order(&format!("belongs to instance {first}")).await;
        kubectl(&namespace, "label pvc data-store-0 plumbline.io/instance-");
        refused_order("was not created for this instance").await;
        assert_eq!(names(&namespace, "pvc"), ["data-store-0", "data-store-1-0", "mounted"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_delete_policy_deletes_the_claims_of_a_ready_and_a_failed_instance_and_no_others() {
    for helm in helms() {
        let live = start(&helm, "fixed-names", MORE_CLAIMS).await;
        let world = &live.world;
        let catalog = live.charts.case_catalog("fixed-names", "volumes: delete");
        world.apply(&catalog).await;
        let (id, namespace) = ready(&live).await;
        create_claim(&live, &namespace, "mounted");
        let release = live.release(&id).await;
        let backup = format!("data-{release}-0-backup");
        create_claim(&live, &namespace, &backup);
        // As an operator would, create a StatefulSet that is not in the chart.
        let set = MORE_CLAIMS.rsplit("---").next().unwrap().replace("store-1", &release);
        let file = live.scratch.path().join("set.yaml");
        std::fs::write(
            &file,
            set.replace("serviceName: web", "serviceName: web\n  replicas: 0").replace("Delete}", "Retain}"),
        )
        .unwrap();
        kubectl(&namespace, &format!("create -f {}", file.display()));
        create_claim(&live, &namespace, &format!("data-{release}-0"));
        assert_eq!(delete(&live, &id).await, [format!("{backup} 1Gi"), "mounted 1Gi".to_owned()]);
        assert_eq!(names(&namespace, "pvc"), [backup.as_str(), "mounted"]);
        assert!(names("default", "namespaces").contains(&namespace), "it still has a claim");

        world.apply(&catalog.replace("tag: \"1\"", "tag: never-ready").replace("10s", "5s")).await;
        let id = world.order().await;
        world.execute("UPDATE tasks SET attempts_max = 1").await;
        live.settle().await;
        let failed = world.instance(&id).await;
        let namespace = failed["namespace"].as_str().unwrap().to_owned();
        assert_eq!(failed["status"], "failed");
        assert!(names(&namespace, "pvc").contains(&"data-store-0".to_owned()), "{failed}");
        assert_eq!(delete(&live, &id).await, [""; 0]);
        assert!(!names("default", "namespaces").contains(&namespace), "{:?}", names(&namespace, "pvc,pods"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stuck_pod_is_replaced_after_a_failed_upgrade_and_a_down_instance_recovers_by_retry() {
    for helm in helms() {
        let live = start(&helm, "stuck-pod", "").await;
        let world = &live.world;
        let catalog = live.charts.case_catalog("stuck-pod", "");
        world.apply(&catalog).await;
        let (id, namespace) = ready(&live).await;
        let pod_is = async |wanted: &str| {
            let line = "get pods -o jsonpath={.items[*].spec.containers[0].image},{.items[*].status.phase}";
            live.until_it(wanted, async || kubectl(&namespace, line) == wanted).await;
        };
        let scan_finds = async |health: &str| {
            let has_health = async || {
                live.scan().await;
                world.instance(&id).await["health"] == health
            };
            live.until_it(health, has_health).await;
        };

        world.apply(&catalog.replace("tag: \"1\"", "tag: never-ready")).await;
        world.sweep().await;
        world.execute("UPDATE tasks SET attempts_max = 1").await;
        live.settle().await;
        assert_eq!(world.rollout().await["state"], "halted");
        pod_is("web:1,Running").await;
        world.apply(&catalog).await;
        world.resume().await;
        live.settle().await;
        scan_finds("healthy").await;

        kubectl(
            &namespace,
            &format!("set image statefulset/{} web=web:never-ready", live.release(&id).await),
        );
        pod_is("web:never-ready,Pending").await;
        scan_finds("down").await;
        let (status, answer) = world.call("POST", &format!("instances/{id}/retry"), Value::Null).await;
        assert!(status.is_success(), "{answer}");
        live.until(AT_REST).await;
        pod_is("web:1,Running").await;
        assert_eq!(world.instance(&id).await["health"], "healthy", "{}", live.events().await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_chart_that_rejects_the_values_of_an_upgrade_holds_the_instance_after_one_attempt() {
    for helm in helms() {
        let live =
            start(&helm, "hook-claim", r#"{{ if eq .Values.level "info" }}{{ fail "use trace" }}{{ end }}"#)
                .await;
        let catalog = live.charts.case_catalog("hook-claim", "");
        live.world.apply(&catalog).await;
        let (id, _) = ready(&live).await;

        live.world.apply(&catalog.replace("level: trace", "level: info")).await;
        live.settle().await;
        assert_eq!(live.world.attention(&id).await, ["upgrade_refused"], "{}", live.events().await);
        assert!(error(&live, &id).await.contains("use trace"));
    }
}
