//! What a catalog edit does to existing instances, and how defaults are applied.

use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use serde_json::{Value, json};

fn with_inputs(properties: &str) -> String {
    CATALOG.replace("colour: { enum: [red, blue] }", properties)
}

/// The effects of a diff, such as `held 1`. Applying the file must report the same.
async fn effects(world: &CatalogFixture, catalog: &str) -> Vec<String> {
    let (_, diff) = world.as_root("POST", "catalog/diff", json!({ "catalog": catalog })).await;
    assert_eq!(world.apply(catalog).await["instances"], diff["instances"]);
    world.sweep().await;
    let effect = |group: &Value| format!("{} {}", group["effect"].as_str().unwrap(), group["count"]);
    diff["instances"].as_array().unwrap().iter().map(effect).collect()
}

/// Completes an upgrade and its health check. Returns the installed values.
async fn upgrade(world: &CatalogFixture) -> Value {
    let attempt = world.work().await;
    attempt.done().await;
    world.work().await.done().await;
    json!(attempt.bundle.order.target.values)
}

#[tokio::test]
async fn an_instance_with_a_renamed_input_is_named_and_held_until_its_owner_updates_it() {
    let world = CatalogFixture::start().await;
    world.apply(&with_inputs("retentionDays: { default: 365 }")).await;
    let id = world.ready().await;
    // An input that a user has set is never dropped, even if it equals the default.
    world.patch(&id, json!({ "name": "orders", "inputs": { "retentionDays": 365 } })).await;
    let renamed = with_inputs("keepDays: { default: 1 }").replace("1.0.0", "2.0.0");

    assert_eq!(effects(&world, &renamed).await, ["held 1"]);
    assert_eq!(world.apply(&renamed).await["instances"][0]["names"], json!(["blue/orders"]));
    world.preview(&renamed).await;
    assert!(world.try_work().await.is_none());
    assert_eq!(world.fleet().await["status"], "left_behind");
    assert_eq!(world.attention(&id).await, ["held"]);
    for change in [json!({ "size": "large" }), json!({ "inputs": { "keepDays": 365 } })] {
        let (_, refused) = world.call("PATCH", &format!("instances/{id}"), change).await;
        assert!(refused["detail"].as_str().unwrap().contains("--unset retentionDays"), "{refused}");
    }

    world.patch(&id, json!({ "inputs": { "keepDays": 365, "retentionDays": null } })).await;
    assert_eq!(upgrade(&world).await, json!({ "replicas": 1, "keepDays": 365 }));
    assert_eq!(world.fleet().await["status"], "up_to_date");
}

#[tokio::test]
async fn a_removed_size_a_volume_policy_and_a_removed_service_are_counted() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    assert_eq!(effects(&world, &CATALOG.replace("small:", "tiny:")).await, ["held 1"]);
    assert_eq!(world.fleet().await["behind"], 1);

    assert_eq!(effects(&world, &format!("{CATALOG}    volumes: delete\n")).await, ["volume_policy 1"]);
    assert_eq!(world.instance(&id).await["volumes"], "delete");
    assert_eq!(world.fleet().await["status"], "up_to_date");

    assert_eq!(effects(&world, "services: {}").await, ["retired 1"]);
    assert_eq!(world.fleet().await["status"], "retired");
    assert_eq!(world.attention(&id).await, ["retired"]);
}

#[tokio::test]
async fn a_corrected_endpoint_and_a_new_output_reach_instances_during_a_pause() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    world.as_root("POST", "catalog/web/pause", json!({})).await;
    let edited =
        CATALOG.replace(".svc", ".svc:81").replace("outputs: {", "outputs: { user: { secret: a, key: b },");
    assert_eq!(effects(&world, &edited).await, ["refresh 1"]);

    world.work().await.refuse("Secret a has no key b").await;
    assert_eq!(world.attention(&id).await, ["outputs_outdated"]);
    world.plane.advance(std::time::Duration::from_secs(61)).await;
    world.sweep().await;
    let refresh = world.work().await;
    assert_eq!(
        (json!(refresh.bundle.order.follow_up), refresh.bundle.order.outputs.len()),
        (json!({ "work": "refresh" }), 2)
    );
    refresh.done().await;
    assert!(world.instance(&id).await["endpoint"].as_str().unwrap().ends_with(":81"));
    assert!(world.attention(&id).await.is_empty() && effects(&world, &edited).await.is_empty());
}

#[tokio::test]
async fn an_instance_keeps_its_default_and_gets_a_new_one_by_an_upgrade() {
    let world = CatalogFixture::start().await;
    world.apply(&with_inputs("days: { default: 365 }")).await;
    let id = world.ready().await;
    assert!(effects(&world, &with_inputs("days: { default: 1 }")).await.is_empty());

    assert_eq!(
        effects(&world, &with_inputs("days: { default: 1 }, backups: { default: true }")).await,
        ["upgrade 1"]
    );
    assert_eq!(world.instance(&id).await["inputs"], json!({ "days": 365 }));
    assert_eq!(upgrade(&world).await, json!({ "replicas": 1, "days": 365, "backups": true }));
    assert_eq!(world.instance(&id).await["inputs"], json!({ "days": 365, "backups": true }));
    assert_eq!(world.patch(&id, json!({ "inputs": { "days": null } })).await["inputs"]["days"], 1);
}

#[tokio::test]
async fn the_diff_names_a_new_secret_and_a_later_preview_does_not_bind_the_running_rollout() {
    let world = CatalogFixture::start().await;
    world.ready().await;
    let edited = CATALOG.replace("replicas: 1", "key: '{secret.key}'") + "    secrets: { key: {} }\n";
    let reason = world.apply(&edited).await["instances"][0]["reason"].take();
    assert_eq!(reason, "to version 1.0.0, with a new random value for the secrets key");

    world.preview(&edited).await;
    world.work().await.refuse("no").await;
    world.sweep().await;
    assert_eq!(world.work().await.bundle.order.seen_shapes, None);
}

#[tokio::test]
async fn a_tenants_preview_shows_the_paused_version_and_binds_no_rollout() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    world.as_root("POST", "catalog/web/pause", json!({})).await;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    let before = world.instance(&id).await;
    assert_eq!(before["upgrades_to"], "2.0.0");

    let path = format!("instances/{id}/previews");
    let (_, preview) =
        world.call("POST", &path, json!({ "size": "large", "inputs": { "colour": "red" } })).await;
    let attempt = world.work().await;
    assert_eq!(json!(attempt.bundle.order.target.values), json!({ "replicas": 3, "colour": "red" }));
    attempt.report(json!({ "unmade": ["update Deployment web"] })).await;
    let (_, result) =
        world.call("GET", &format!("{path}/{}", preview["id"].as_str().unwrap()), Value::Null).await;
    assert_eq!(
        json!([result["is_pending"], result["version"], result["changes"]]),
        json!([false, "2.0.0", ["update Deployment web"]])
    );
    assert_eq!(world.instance(&id).await, before);

    world.resume().await;
    world.sweep().await;
    assert_eq!(world.work().await.bundle.order.seen_shapes, None);
}
