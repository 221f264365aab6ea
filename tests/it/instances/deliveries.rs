//! Outputs delivered as Secrets, and what cluster scans notice of Secrets and claims.

use std::collections::BTreeMap;

use plumbline_core::formats::ids::ClusterId;
use plumbline_core::platform::db::Query as _;
use plumbline_core::provisioning::instances::{live, releases};
use plumbline_runtime::Function;
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use serde_json::{Value, json};

async fn cluster(world: &CatalogFixture) -> ClusterId {
    world.plane.db().conn().await.unwrap().query_one("SELECT id FROM clusters", &[]).await.unwrap().get(0)
}

async fn scan_secrets(world: &CatalogFixture, source: &str, copy: &str) {
    let versions = serde_json::from_value(json!({ "services-blue/auth": source, "apps/db": copy })).unwrap();
    let deps = world.plane.as_function(Function::Outbound);
    live::compare_secrets(&deps, cluster(world).await, world.now().await, &versions).await.unwrap();
}

/// Completes a delivery. Returns its password, or null for a removal.
async fn deliver(world: &CatalogFixture) -> Value {
    let attempt = world.work().await;
    let mut delivery = json!(attempt.bundle.order.follow_up);
    assert_eq!(json!([attempt.bundle.order.release.namespace, delivery["secret"]]), json!(["apps", "db"]));
    attempt.report(json!({ "secret_versions": { "db": "1" } })).await;
    delivery["data"]["password"].take()
}

#[tokio::test]
async fn a_secret_follows_its_source_is_restored_and_goes_with_its_instance() {
    let world = CatalogFixture::start().await;
    let (_, assigned) = world.assign("blue").await;
    let path = format!("catalog/namespaces/{}", assigned["id"].as_str().unwrap());
    let id = world.order().await;
    world.patch(&id, json!({ "deliver_to": ["apps/db"] })).await;
    let read = |password, version| json!({ "outputs": { "password": password }, "secret_versions": { "auth": version } });
    world.work().await.report(read("first", "1")).await;
    assert_eq!(world.instance(&id).await["is_refreshing"], true);
    assert_eq!(deliver(&world).await, "first");
    scan_secrets(&world, "1", "1").await;
    assert!(world.try_work().await.is_none());

    scan_secrets(&world, "2", "1").await;
    world.work().await.report(read("second", "2")).await;
    assert_eq!(deliver(&world).await, "second");
    scan_secrets(&world, "2", "edited").await;
    assert_eq!(deliver(&world).await, "second");

    assert_eq!(world.as_root("DELETE", &path, Value::Null).await.0, 422);
    world.call("DELETE", &format!("instances/{id}"), Value::Null).await;
    world.work().await.done().await;
    assert_eq!(deliver(&world).await, Value::Null);
    assert_eq!(world.as_root("DELETE", &path, Value::Null).await.0, 204);
}

#[tokio::test]
async fn a_target_must_be_a_free_name_in_a_namespace_of_the_unit() {
    let world = CatalogFixture::start().await;
    let (first, second) = (world.ready().await, world.ready().await);
    world.assign("blue").await;
    assert_eq!([world.assign("blue").await.0, world.assign("default").await.0], [200, 422]);
    let foreign = json!({ "cluster": "main", "namespace": "theirs", "business_unit": "default" });
    world.as_root("POST", "catalog/namespaces", foreign).await;
    assert_eq!(world.call("GET", "catalog/namespaces", Value::Null).await.1.as_array().unwrap().len(), 1);
    world.patch(&first, json!({ "deliver_to": ["main/apps/db"] })).await;

    for target in
        ["apps/db", "theirs/db", "other/apps/x", "db", "apps/", "apps/..", "apps/sh.helm.release.v1.a.v1"]
    {
        let (_, refused) =
            world.call("PATCH", &format!("instances/{second}"), json!({ "deliver_to": [target] })).await;
        assert_eq!(refused["field"], "deliver_to", "{target}: {refused}");
    }
    world.work().await.refuse("namespace apps does not exist").await;
    assert_eq!(world.attention(&first).await, ["delivery_failed"]);
    assert_eq!(world.rollout().await["state"], "rolling");
}

#[tokio::test]
async fn a_lost_claim_stops_the_reinstallation_until_a_user_accepts_it() {
    let world = CatalogFixture::start().await;
    let id = world.order().await;
    let on = |uid: &str| json!({ "live": { "claims": { "data": uid } } });
    let before = world.now().await;
    world.work().await.report(on("1")).await;
    assert_eq!(world.instance(&id).await["health"], "unknown");
    let (deps, cluster) = (world.plane.as_function(Function::Outbound), cluster(&world).await);
    for (began_at, status) in [(before, "ready"), (world.now().await, "failed")] {
        assert!(world.attention(&id).await.is_empty());
        live::compare_claims(&deps, cluster, began_at, &BTreeMap::new()).await.unwrap();
        releases::compare(&deps, cluster, began_at, &[]).await.unwrap();
        assert_eq!(world.status(&id).await, status);
    }
    assert_eq!(world.attention(&id).await, ["data_lost"]);

    let retry = format!("/api/v1/instances/{id}/retry");
    for (query, status) in [("", 409), ("?accept_data_loss=false", 409), ("?accept_data_loss=true", 202)] {
        let path = format!("{retry}{query}");
        assert_eq!(world.plane.call_with("POST", &path, world.operator.as_str(), None, &[]).await.0, status);
    }
    world.work().await.report(on("2")).await;
    assert!(world.attention(&id).await.is_empty());
    // An operation notices a replacement that no scan has seen.
    world.patch(&id, json!({ "size": "large" })).await;
    world.work().await.report(on("3")).await;
    assert_eq!(world.attention(&id).await, ["data_lost"]);
    // Nothing but a retry may start on an empty volume.
    world.work().await.report(on("3")).await;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    world.sweep().await;
    assert!(world.try_work().await.is_none());
    assert_eq!(world.call("PATCH", &format!("instances/{id}"), json!({ "size": "small" })).await.0, 409);
}

#[tokio::test]
async fn a_claim_that_is_missing_after_an_upgrade_is_lost_unless_the_instance_is_healthy() {
    let installed = json!({ "live": { "claims": { "data": "1" } } });
    let without = |health: Value| json!({ "live": { "health": health } });
    let down = without(json!({ "down": "no pod is ready" }));
    for (upgraded, verified, is_lost) in [
        (installed.clone(), down.clone(), true),
        (installed.clone(), without(json!("unknown")), true),
        (down.clone(), down.clone(), true),
        (down, without(json!("healthy")), false),
    ] {
        let world = CatalogFixture::start().await;
        let id = world.order().await;
        world.work().await.report(installed.clone()).await;
        world.patch(&id, json!({ "size": "large" })).await;
        world.work().await.report(upgraded).await;
        world.work().await.report(verified).await;

        let deps = world.plane.as_function(Function::Outbound);
        live::compare_claims(&deps, cluster(&world).await, world.now().await, &BTreeMap::new())
            .await
            .unwrap();
        assert_eq!(world.attention(&id).await.contains(&"data_lost".to_owned()), is_lost);
    }
}

#[tokio::test]
async fn a_secret_stays_until_its_replacement_is_written() {
    let world = CatalogFixture::start().await;
    world.assign("blue").await;
    let id = world.ready().await;
    world.patch(&id, json!({ "deliver_to": ["apps/db"] })).await;
    deliver(&world).await;
    world.patch(&id, json!({ "deliver_to": ["apps/taken"] })).await;
    world.work().await.refuse("it exists").await;
    assert!(world.try_work().await.is_none());
    assert_eq!(world.instance(&id).await["is_refreshing"], false);

    world.patch(&id, json!({ "deliver_to": ["apps/taken"] })).await;
    world.work().await.done().await;
    assert_eq!(deliver(&world).await, Value::Null);
}
