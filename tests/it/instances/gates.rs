//! The gates of the catalog's business unit apply to orders, resizes and previews.

use http::StatusCode;
use plumbline_test_support::executor::helm::world::one_helm;
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use serde_json::{Value, json};

use super::live::Live;

const NO_TRACE: &str = include_str!("../../fixtures/cases/files/policies/no-trace.rego");

async fn set(world: &CatalogFixture, integration: &str, body: Value) {
    let path = format!("/api/v1/integrations/{integration}");
    let headers = [("x-business-unit", "default"), ("if-match", "*")];
    let answer = world.plane.call_with("PUT", &path, world.root.as_str(), body, &headers).await;
    assert_eq!(answer.0, StatusCode::OK, "{}", answer.2);
}

#[tokio::test]
async fn an_existing_service_only_warns_until_an_admin_enforces_the_scan() {
    let world = CatalogFixture::start().await;
    world.order().await;
    let worker = world.work().await;
    let modes = async || worker.call("gates", json!({})).await.1["modes"].take();
    assert_eq!(modes().await, json!({ "scan": "enforce", "policy": "off", "budget": "off" }));
    world.execute("UPDATE services SET predates_chart_scan = true").await;
    assert_eq!(modes().await["scan"], "warn");
    set(&world, "checkov", json!({ "existing_charts": "enforce" })).await;
    assert_eq!(modes().await["scan"], "enforce");
    set(&world, "checkov", json!({ "block_on": "serious" })).await;
    assert_eq!(worker.call("gates", json!({})).await.1["scan"]["blocks_only_serious"], true);
}

#[tokio::test]
async fn findings_are_one_event_for_the_tenant_and_those_of_a_preview_are_none() {
    let world = CatalogFixture::start().await;
    let id = world.order().await;
    let (worker, findings) = (world.work().await, json!({ "lines": ["Warning (scan): CKV_K8S_8"] }));
    for _ in 0..2 {
        assert_eq!(worker.call("findings", findings.clone()).await.0, StatusCode::NO_CONTENT);
    }
    worker.done().await;

    let path = world.preview(&CATALOG.replace("1.0.0", "2.0.0")).await;
    assert_eq!(world.work().await.call("findings", findings).await.0, StatusCode::NO_CONTENT);
    let listed = json!([{ "service_type": "web", "message": "Warning (scan): CKV_K8S_8", "instances": 1 }]);
    assert_eq!(world.as_root("GET", &path, Value::Null).await.1["findings"], listed);
    assert_eq!(world.events(&id).await.iter().filter(|kind| *kind == "gate_findings").count(), 1);
}

/// The chart renders a ConfigMap in the version that the input `odd` names.
async fn forbid_config_maps(live: &Live<()>) {
    let world = &live.world;
    let rego = NO_TRACE.replace(r#"; input.data.level == "trace""#, "");
    world.register("policies", json!({ "name": "limits", "severity": "block", "rego": rego })).await;
    live.until("EXISTS (SELECT FROM policies WHERE version_in_use IS NOT NULL)").await;
    set(world, "opa", json!({ "mode": "enforce", "use_bundled": false })).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_policy_refuses_an_order_before_the_cluster_is_changed_until_it_is_waived() {
    let Some(helm) = one_helm() else { return };
    let live = Live::real(&helm).await;
    let world = &live.world;
    forbid_config_maps(&live).await;

    let id = world.order_with(json!({ "odd": "1.0.0" })).await;
    live.settle().await;
    let refused = world.instance(&id).await;
    assert_eq!(refused["status"], "failed", "{}", live.events().await);
    let finding = "on ConfigMap {namespace}/{release}: no trace level";
    assert!(refused["error"].as_str().unwrap().contains(finding), "{refused}");
    assert_eq!(live.kubectl(&format!("get namespace {} --ignore-not-found", live.namespace)).await, "");

    let resource = "ConfigMap {namespace}/{release}";
    let waiver = json!({ "gate": "policy", "rule": "limits/*", "resource": resource, "reason": "debugging", "days": 1 });
    world.register("gate-waivers", waiver).await;
    let id = world.order_with(json!({ "odd": "1.0.0" })).await;
    live.settle().await;
    assert_eq!(world.status(&id).await, "ready", "{}", live.events().await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_policy_that_refuses_an_upgrade_keeps_the_version_and_holds_the_instance() {
    let Some(helm) = one_helm() else { return };
    let live = Live::real(&helm).await;
    let world = &live.world;
    forbid_config_maps(&live).await;
    let id = world.order_with(json!({ "odd": "2.0.0" })).await;
    live.settle().await;

    world.apply(&live.catalog("2.0.0")).await;
    live.settle().await;

    let (instance, rollout) = (world.instance(&id).await, world.rollout().await);
    assert_eq!(
        [&instance["status"], &instance["chart_version"]],
        ["ready", "1.0.0"],
        "{}",
        live.events().await
    );
    assert_eq!(live.pods(&id).await, "1×web:1.0.0");
    assert_eq!(
        [&rollout["state"], &instance["attention"][0]["code"]],
        ["rolling", "upgrade_refused"],
        "{rollout}"
    );
    let reason = instance["attention"][0]["summary"].as_str().unwrap();
    assert!(reason.contains("the policy gate failed") && reason.contains("no trace level"), "{reason}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scan_of_the_catalog_finds_what_would_refuse_an_order_and_installs_nothing() {
    let Some(helm) = one_helm() else { return };
    let live = Live::real(&helm).await;
    let world = &live.world;
    forbid_config_maps(&live).await;
    let scan = async |version: &str| {
        let example = "examples: [{ odd: 2.0.0 }]\n      properties:";
        let catalog = live.catalog(version).replace("properties:", example);
        let (status, scan) = world.as_root("POST", "catalog/scans", json!({ "catalog": catalog })).await;
        assert_eq!(status, 202, "{scan}");
        live.settle().await;
        let path = format!("catalog/previews/{}", scan["id"].as_str().unwrap());
        world.as_root("GET", &path, Value::Null).await.1
    };
    let errors = |scan: &Value| {
        Vec::from_iter(scan["groups"].as_array().unwrap().iter().map(|one| one["error"].clone()))
    };

    let (passed, refused) = (scan("1.0.0").await, scan("2.0.0").await);

    assert!(!errors(&passed).is_empty() && errors(&passed).iter().all(Value::is_null), "{passed}");
    assert!(json!(errors(&refused)).to_string().contains("no trace level"), "{refused}");
    assert_eq!(world.as_root("GET", "instances", Value::Null).await.1["items"], json!([]));
    assert_eq!(live.kubectl(&format!("get namespace {} --ignore-not-found", live.namespace)).await, "");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gate_blocks_no_repair() {
    let Some(helm) = one_helm() else { return };
    let live = Live::real(&helm).await;
    let world = &live.world;
    let id = world.order_with(json!({ "odd": "1.0.0" })).await;
    live.settle().await;
    forbid_config_maps(&live).await;
    live.kubectl(&format!("delete deployment {}", live.release(&id).await)).await;
    live.scan().await;

    assert_eq!(world.call("POST", &format!("instances/{id}/retry"), Value::Null).await.0, 202);
    live.settle().await;

    assert_eq!(live.pods(&id).await, "1×web:1.0.0", "{}", live.events().await);
    assert_eq!(world.instance(&id).await["health"], "healthy");
}
