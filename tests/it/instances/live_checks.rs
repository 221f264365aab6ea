//! The checks before and after an operation, refreshed outputs and failed deletions, on a real API server.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use plumbline_test_support::executor::helm::world::{helms, one_helm};
use plumbline_test_support::kubernetes::{Cluster, unique};
use serde_json::{Value, json};

use super::live::Live;
use super::stateful::kubectl;
use super::store_case::StoreCase;

#[tokio::test(flavor = "multi_thread")]
async fn a_custom_resource_keeps_its_claim_and_its_ready_condition_counts() {
    for helm in helms() {
        let case = StoreCase::start(&helm).await;
        let store = case.order(json!({ "cr": true })).await;
        store.shows(&[("status", "ready"), ("health", "unknown")]).await;
        let group = format!("{}.example.com", case.unique);
        let uid = store.fields(&format!("databases.{group}"), "metadata.uid");
        let owner =
            json!({ "apiVersion": format!("{group}/v1"), "kind": "Database", "name": "data", "uid": uid });
        let claim = json!({
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": { "name": "owned", "ownerReferences": [owner] },
            "spec": { "accessModes": ["ReadWriteOnce"], "resources": { "requests": { "storage": "1Gi" } } },
        });
        case.create(&store.namespace, &claim.to_string());

        let preview = store.preview(json!({ "claim": "other" })).await;
        store.update(json!({ "claim": "other" })).await;
        let cause = format!("would delete PersistentVolumeClaim {}/owned", store.namespace);
        store.shows(&[("error", &cause), ("error", preview["error"].as_str().unwrap())]).await;
        assert_eq!(store.fields("pvc", "metadata.name"), "owned");

        let status = json!({ "status": { "conditions": [{ "type": "Ready", "status": "False" }] } });
        store.kubectl(&format!("patch databases.{group} data --type=merge -p {status}"));
        case.live.scan().await;
        store.shows(&[("health", "down"), ("health_reason", "Database data: Ready=False")]).await;
        store.call("PATCH", "", json!({ "size": "large" })).await;
        // Helm 4 waits for the condition itself, and has its own wording.
        store.shows(&[("size", "small"), ("error", "not ready within"), ("error", "Database")]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_kept_claim_stays_mounted_and_a_release_that_lost_it_is_not_reinstalled() {
    for helm in helms() {
        let case = StoreCase::start(&helm).await;
        let store = case.order(json!({ "keep": true })).await;
        let cause = format!("stop using PersistentVolumeClaim {}/data", store.namespace);
        for inputs in [json!({ "claim": "data2" }), json!({ "persist": false }), json!({ "mount": false })] {
            store.update(inputs).await;
            store.shows(&[("error", &cause), ("inputs", r#"{"keep":true}"#)]).await;
        }
        assert_eq!(store.helm("status -o json")["version"], 1);

        store.helm("uninstall");
        store.kubectl("delete pvc data");
        case.live.scan().await;
        case.live.settle().await;
        store.shows(&[("status", "failed"), ("attention", "data_lost")]).await;
        assert_eq!(store.fields("pvc", "metadata.name"), "");
        store.call("POST", "/retry?accept_data_loss=true", Value::Null).await;
        store.is_well().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_update_or_a_rollout_finds_a_lost_claim_before_it_changes_anything() {
    let Some(helm) = one_helm() else { return };
    let case = StoreCase::start(&helm).await;
    let world = &case.live.world;
    let (updated, upgraded) = (case.order(json!({})).await, case.order(json!({})).await);
    updated.kubectl("delete pvc data --wait=false");
    upgraded.kubectl("delete pvc data --wait=false");

    updated.update(json!({ "retentionDays": 7 })).await;
    world.apply(&case.catalog.replace("{ unique:", "{ tag: v2, unique:")).await;
    case.live.settle().await;
    for store in [&updated, &upgraded] {
        store.shows(&[("status", "ready"), ("inputs", "{}"), ("error", "deleted or replaced: data")]).await;
        assert_eq!(world.attention(&store.id).await, ["data_lost"]);
        assert_eq!(store.helm("status -o json")["version"], 1);
    }
    assert_eq!(world.rollout().await["state"], "rolling");
    case.live.scan().await;
    assert_eq!(world.count("SELECT count(*) FROM instance_events WHERE kind = 'data_lost'").await, 2);

    // Kubernetes keeps a claim while a pod mounts it.
    updated.kubectl("delete deployments --all");
    updated.kubectl("delete pvc data --ignore-not-found --timeout=60s");
    updated.call("POST", "/retry?accept_data_loss=true", Value::Null).await;
    updated.is_well().await;
    upgraded.call("DELETE", "", Value::Null).await;
    upgraded.shows(&[("status", "deleted")]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_paused_stateful_set_loses_a_claim_that_is_deleted_before_the_health_check() {
    const DELAY_CHECKS: &str = "
        CREATE FUNCTION delay() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.run_after := plumbline_now() + interval ''1 day''; RETURN NEW; END';
        CREATE TRIGGER delay BEFORE INSERT ON tasks FOR EACH ROW WHEN (NEW.kind = 'instance_verify') EXECUTE FUNCTION delay()";
    let Some(helm) = one_helm() else { return };
    let case = StoreCase::start(&helm).await;
    let world = &case.live.world;
    let store = case.order(json!({ "set": "app", "replicas": 2 })).await;
    store.update(json!({ "replicas": 1 })).await;
    store.kubectl("delete pvc log-app-1 --timeout=60s");
    case.live.scan().await;
    store.call("POST", "/refresh", Value::Null).await;
    store.is_well().await;

    world.execute(DELAY_CHECKS).await;
    world.patch(&store.id, json!({ "inputs": { "replicas": 0 } })).await;
    case.live.until("EXISTS (SELECT FROM tasks WHERE kind = 'instance_verify')").await;
    store.kubectl("delete pvc log-app-0 --timeout=60s");
    world.execute("DROP TRIGGER delay ON tasks; UPDATE tasks SET run_after = plumbline_now()").await;
    case.live.settle().await;
    case.live.scan().await;
    store.shows(&[("attention", "data_lost"), ("attention", "log-app-0")]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_kind_that_the_scan_cannot_list_makes_health_unknown_unless_it_is_down() {
    let Some(helm) = one_helm() else { return };
    let (case, name) = (StoreCase::start(&helm).await, unique("scanner"));
    let (world, cluster) = (&case.live.world, Cluster::shared());
    let kubeconfig = cluster.namespace_kubeconfig(&name);
    let kinds = "secrets,persistentvolumeclaims,pods,deployments.apps,statefulsets.apps,daemonsets.apps";
    kubectl(&name, &format!("create clusterrole {name} --verb=list --resource={kinds}"));
    kubectl(
        &name,
        &format!("create clusterrolebinding {name} --clusterrole={name} --serviceaccount={name}:deployer"),
    );
    let user = format!("--as=system:serviceaccount:{name}:deployer");
    let can_list = ["auth", "can-i", "list", "secrets", "--all-namespaces", user.as_str()];
    case.live.until_it("the role is bound", async || cluster.kubectl(&can_list).status.success()).await;
    world.register("clusters", json!({ "name": "limited", "kubeconfig": kubeconfig })).await;

    let (unseen, seen) = (case.order(json!({})).await, case.order(json!({})).await);
    let (plain, with_job) = (case.order(json!({})).await, case.order(json!({ "job": "works" })).await);
    unseen.kubectl("delete configmap conf");
    seen.kubectl("delete configmap conf");
    seen.call("POST", "/refresh", Value::Null).await;
    world.execute("UPDATE instances SET cluster_id = (SELECT id FROM clusters WHERE name = 'limited')").await;
    case.live.scan().await;

    unseen.shows(&[("status", "ready"), ("health", "unknown")]).await;
    seen.shows(&[("health", "down"), ("health_reason", "ConfigMap conf: not found")]).await;
    let (_, fleet) = world.as_root("GET", "fleet", Value::Null).await;
    assert!(fleet["unseen_clusters"].to_string().contains("cannot list jobs"), "{fleet}");
    plain.shows(&[("health", "unknown")]).await;

    let grant = json!([{ "op": "add", "path": "/rules/-", "value": { "apiGroups": [""], "resources": ["configmaps"], "verbs": ["list"] } }]);
    kubectl(&name, &format!("patch clusterrole {name} --type=json -p {grant}"));
    let can_list = ["auth", "can-i", "list", "configmaps", "--all-namespaces", user.as_str()];
    case.live.until_it("the role is extended", async || cluster.kubectl(&can_list).status.success()).await;
    case.live.scan().await;
    plain.is_well().await;
    with_job.shows(&[("health", "unknown")]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_instance_that_lacks_an_object_other_than_a_job_is_down_until_a_retry() {
    for helm in helms() {
        let case = StoreCase::start(&helm).await;
        let store = case.order(json!({ "job": "works" })).await;
        store.kubectl("delete job job");
        store.kubectl("label configmap conf app.kubernetes.io/managed-by-");
        case.live.scan().await;
        store.is_well().await;

        let down = [("health", "down"), ("health_reason", "ConfigMap conf: not found")];
        store.kubectl("delete configmap conf");
        case.live.scan().await;
        store.shows(&down).await;
        store.call("POST", "/refresh", Value::Null).await;
        store.shows(&down).await;

        store.call("POST", "/retry", Value::Null).await;
        case.live.scan().await;
        store.is_well().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_fails_on_a_failed_job_an_unready_pod_or_a_failed_test_and_can_be_corrected() {
    for helm in helms() {
        let case = StoreCase::start(&helm).await;
        let store = case.order(json!({ "job": "fails", "test": "fails" })).await;
        store.shows(&[("status", "failed"), ("error", "job")]).await;
        store.update(json!({ "job": "works", "tag": "never-ready" })).await;
        store.shows(&[("status", "failed"), ("error", "0 of 1 pods are ready")]).await;
        store.update(json!({ "tag": "1" })).await;
        store.shows(&[("status", "failed"), ("error", "helm test")]).await;
        store.update(json!({ "test": "works", "claim": "renamed" })).await;
        store.is_well().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_changed_password_reaches_the_outputs_and_the_delivered_secret_but_no_other_secret() {
    for helm in helms() {
        let (case, team) = (StoreCase::start(&helm).await, unique("team"));
        kubectl(&team, &format!("create namespace {team}"));
        kubectl(&team, "create secret generic taken --from-literal=password=theirs");
        let assignment = json!({ "cluster": "main", "namespace": team, "business_unit": "blue" });
        assert!(case.live.world.as_root("POST", "catalog/namespaces", assignment).await.0.is_success());
        let passwords = || {
            let encoded = kubectl(&team, "get secrets -o jsonpath={.items[*].data.password}");
            Vec::from_iter(
                encoded
                    .split(' ')
                    .map(|one| String::from_utf8(BASE64_STANDARD.decode(one).unwrap()).unwrap()),
            )
        };
        let store = case.order(json!({})).await;
        store
            .call("PATCH", "", json!({ "deliver_to": [format!("{team}/db"), format!("{team}/taken")] }))
            .await;
        case.live.until_it("delivered", async || store.get().await["is_refreshing"] == false).await;
        store.shows(&[("deliveries", "was not delivered for this instance")]).await;
        assert_eq!(passwords(), ["first-password", "theirs"]);

        store.kubectl(r#"patch secret auth -p {"stringData":{"password":"second-password"}}"#);
        case.live.scan().await;
        case.live.until_it("delivered again", async || passwords() == ["second-password", "theirs"]).await;
        assert_eq!(
            store.call("GET", "/outputs", Value::Null).await["outputs"]["password"],
            "second-password"
        );

        store.kubectl("delete secret auth");
        store.call("POST", "/refresh", Value::Null).await;
        store.shows(&[("attention", "cannot read output password")]).await;
        store.call("DELETE", "", Value::Null).await;
        case.live.until_it("removed", async || passwords() == ["theirs"]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deletion_whose_hook_fails_can_be_cancelled_or_finished_without_hooks() {
    for helm in helms() {
        let case = StoreCase::start(&helm).await;
        let store = case.order(json!({ "preDelete": "fails" })).await;
        let (claim, path) =
            (store.fields("pvc", "metadata.uid"), format!("instances/{}/force-delete", store.id));

        store.call("DELETE", "", Value::Null).await;
        store
            .shows(&[("status", "deleting"), ("attention", "deletion_failed"), ("error", "pre-delete")])
            .await;
        assert_eq!(store.helm("status -o json")["info"]["status"], "deployed");
        store.call("POST", "/cancel-deletion", Value::Null).await;
        store.update(json!({ "retentionDays": 7 })).await;
        store.is_well().await;

        store.call("DELETE", "", Value::Null).await;
        let (status, response) =
            case.live.world.as_root("POST", &path, json!({ "mode": "skip_hooks" })).await;
        assert!(status.is_success(), "{response}");
        case.live.settle().await;
        store.shows(&[("status", "deleted")]).await;
        assert_eq!(store.fields("pvc,deployments", "metadata.uid"), claim);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pending_backup_claim_is_installed_and_an_expired_job_counts() {
    for helm in helms() {
        let case = ring_case(&helm).await;
        let ring = case.order(json!({ "backup": true, "job": "fails" })).await;
        ring.shows(&[("status", "failed"), ("error", "Job migrate-"), ("error", "Failed=True")]).await;
        ring.update(json!({ "job": "works" })).await;
        ring.is_well().await;
        assert_eq!(ring.fields("pvc", "status.phase"), "Pending Bound");

        ring.update(json!({ "job": "fails" })).await;
        ring.shows(&[("inputs", "works")]).await;
        assert_eq!(ring.helm("get values -o json")["job"], "works", "{}", case.live.events().await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stateful_set_reports_its_unused_claims_and_the_remedy_for_an_immutable_field() {
    for helm in helms() {
        let case = ring_case(&helm).await;
        let world = &case.live.world;
        let ring = case.order(json!({ "versioned": true, "replicas": 3 })).await;
        ring.update(json!({ "replicas": 1 })).await;
        ring.shows(&[("health", "healthy"), ("attention", "unused: data-ring-1, data-ring-2;")]).await;
        ring.kubectl("delete pvc data-ring-1 data-ring-2");
        ring.call("POST", "/refresh", Value::Null).await;
        ring.is_well().await;

        let (claim, launches) = (ring.fields("pvc", "metadata.uid"), "SELECT count(*) FROM executors");
        let before = world.count(launches).await;
        world.apply(&case.catalog.replace("tag: '1'", "tag: '2'")).await;
        case.live.settle().await;
        let remedy = format!("delete statefulset ring --namespace {} --cascade=orphan", ring.namespace);
        ring.shows(&[("status", "ready"), ("attention", &remedy)]).await;
        assert_eq!(world.count(launches).await, before + 1, "{}", case.live.events().await);

        ring.kubectl(&remedy);
        world.resume().await;
        case.live.settle().await;
        ring.is_well().await;
        assert_eq!(ring.fields("pods", "spec.containers[0].image"), "ring:2", "{}", case.live.events().await);
        assert_eq!(ring.fields("pvc", "metadata.uid"), claim);
    }
}

/// The `ring` case, with the usual number of attempts.
async fn ring_case(helm: &std::path::Path) -> StoreCase {
    let live = Live::of_case(helm, Cluster::shared().kubeconfig(), "ring", "").await;
    let catalog = live.charts.case_catalog("ring", "");
    live.world.apply(&catalog).await;
    StoreCase { live, catalog, unique: String::new() }
}
