//! Volumes that grow, on a real API server. The case has a claim of the chart and a claim of a StatefulSet.

use plumbline_test_support::executor::helm::world::helms;
use serde_json::json;

use super::store_case::{Store, StoreCase};

fn sizes(store: &Store<'_>) -> String {
    store.fields("pvc", "spec.resources.requests.storage")
}

#[tokio::test(flavor = "multi_thread")]
async fn claims_grow_under_running_pods_also_after_an_interruption_and_never_shrink() {
    for helm in helms() {
        let case = StoreCase::start(&helm).await;
        let store = case.order(json!({ "set": "db" })).await;
        let uids = store.fields("pvc,pods", "metadata.uid");

        let preview = store.preview(json!({ "storage": "2Gi" })).await;
        let changes = preview["changes"].as_array().unwrap();
        let growing = changes.iter().filter(|line| line.as_str().unwrap().ends_with("requests.storage"));
        assert_eq!((changes.len(), growing.count(), sizes(&store).as_str()), (2, 2, "1Gi 1Gi"), "{preview}");
        store.update(json!({ "storage": "2Gi" })).await;
        store.is_well().await;
        assert_eq!(sizes(&store), "2Gi 2Gi");
        store.update(json!({ "storage": "1Gi" })).await;
        store.shows(&[("error", "cannot shrink from 2Gi to 1Gi")]).await;

        // What an attempt leaves if it is killed while it recreates the set.
        store.kubectl(r#"patch pvc log-db-0 -p {"spec":{"resources":{"requests":{"storage":"3Gi"}}}}"#);
        store.kubectl("delete statefulset db --cascade=orphan");
        store.update(json!({ "storage": "3Gi" })).await;
        store.is_well().await;
        assert_eq!((sizes(&store).as_str(), store.fields("pvc,pods", "metadata.uid")), ("3Gi 3Gi", uids));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_previous_inputs_are_installed_on_grown_claims_after_helm_or_the_health_check_fails() {
    for helm in helms() {
        let case = StoreCase::start(&helm).await;
        let store = case.order(json!({ "set": "db" })).await;
        let (uids, values) = (store.fields("pvc", "metadata.uid"), store.helm("get values -o json"));

        for (size, failing) in [("2Gi", "postUpgrade"), ("3Gi", "test")] {
            store.update(json!({ "storage": size, failing: "fails" })).await;
            let difference = format!("has {size}, but the chart requests 1Gi");
            store.shows(&[("health", "healthy"), ("attention", &difference)]).await;
            assert_eq!(store.helm("get values -o json"), values);
        }
        let history = store.helm("history -o json");
        assert_eq!(history[2]["description"], "Rollback to 1", "{history}");

        store.update(json!({ "storage": "3Gi" })).await;
        store.is_well().await;
        assert_eq!((sizes(&store).as_str(), store.fields("pvc", "metadata.uid")), ("3Gi 3Gi", uids));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_claim_of_a_failed_order_is_reported_until_its_class_allows_the_expansion() {
    for helm in helms() {
        let case = StoreCase::start(&helm).await;
        let store = case.order(json!({ "set": "db", "persist": false, "tag": "never-ready" })).await;
        store.shows(&[("status", "failed")]).await;
        let allow = |is_allowed: bool| {
            store.kubectl(&format!(
                "patch storageclass {} -p {}",
                case.unique,
                json!({ "allowVolumeExpansion": is_allowed })
            ))
        };

        allow(false);
        store.update(json!({ "tag": "1", "storage": "5Gi" })).await;
        store
            .shows(&[("status", "ready"), ("attention", "log-db-0 has 1Gi, but the chart requests 5Gi")])
            .await;
        allow(true);
        store.update(json!({ "retentionDays": 2 })).await;
        store.is_well().await;
        assert_eq!(sizes(&store), "5Gi");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_update_that_adds_a_claim_and_fails_its_check_keeps_its_inputs_until_it_is_corrected() {
    for helm in helms() {
        let case = StoreCase::start(&helm).await;
        let store = case.order(json!({})).await;

        store.update(json!({ "set": "db", "test": "fails" })).await;
        store.shows(&[("inputs", r#""set":"db""#), ("attention", "upgrade_failed")]).await;
        assert_eq!(store.helm("get values -o json")["set"], "db");
        assert_ne!(case.live.world.rollout().await["state"], "halted");

        store.update(json!({ "test": null })).await;
        store.is_well().await;
        assert_eq!(sizes(&store), "1Gi 1Gi");
    }
}
