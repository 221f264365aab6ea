//! Changing an instance's name, inputs and expiry.

use http::StatusCode;
use plumbline_test_support::instances::world::CatalogFixture;
use serde_json::{Value, json};

async fn change(world: &CatalogFixture, id: &str, body: Value) -> (StatusCode, Value) {
    world.call("PATCH", &format!("instances/{id}"), body).await
}

/// A ready instance with the input `colour: red`, whose change to `blue` is queued.
async fn changing_to_blue(world: &CatalogFixture) -> String {
    let id = world.order_with(json!({ "colour": "red" })).await;
    world.work().await.done().await;
    let (status, changed) = change(world, &id, json!({ "inputs": { "colour": "blue" } })).await;
    assert_eq!(status, StatusCode::OK, "{changed}");
    id
}

/// Fails every attempt of the next task.
async fn exhaust(world: &CatalogFixture, id: &str) {
    for _ in 0..10 {
        world.work().await.fail("no such colour").await;
        world.plane.advance(world.plane.deps.limits.backoff_max).await;
        if world.events(id).await.iter().any(|kind| kind == "given_up") {
            return;
        }
    }
    panic!("the task was not dead-lettered");
}

#[tokio::test]
async fn a_name_is_unique_until_its_instance_is_deleted() {
    let world = CatalogFixture::start().await;
    let unnamed = world.ready().await;
    let before = world.instance(&unnamed).await;
    let release = before["release_name"].as_str().unwrap();
    assert_eq!(before["name"], release);
    let order = async |name: &str| {
        world.call("POST", "instances", json!({ "service_type": "web", "size": "small", "name": name })).await
    };
    let (_, shop) = order("shop").await;
    assert_eq!(shop["name"], "shop", "{shop}");
    world.work().await.done().await;

    for name in ["shop", release, "Shop", "", "-shop", &unnamed, &"a".repeat(64)] {
        let (status, refused) = order(name).await;
        assert_eq!((status.as_u16(), &refused["field"]), (422, &json!("name")), "{name}: {refused}");
    }
    assert_eq!(world.count("SELECT count(*) FROM instances").await, 2);
    assert_eq!(change(&world, &unnamed, json!({ "name": "shop" })).await.1["field"], "name");

    world.call("DELETE", &format!("instances/{}", shop["id"].as_str().unwrap()), Value::Null).await;
    world.work().await.done().await;
    assert_eq!(change(&world, &unnamed, json!({ "name": "shop" })).await.1["name"], "shop");
    assert_eq!(world.events(&unnamed).await, ["requested", "ready", "renamed"]);
    for (name, matches) in [("shop", 1), (release, 1), ("sho", 0)] {
        let (_, page) = world.call("GET", &format!("instances?name={name}"), Value::Null).await;
        assert_eq!(page["items"].as_array().unwrap().len(), matches, "{name}: {page}");
    }
}

#[tokio::test]
async fn new_inputs_are_installed_by_an_upgrade_that_excludes_other_changes() {
    let world = CatalogFixture::start().await;
    let id = changing_to_blue(&world).await;
    assert_eq!(world.instance(&id).await["is_upgrading"], true);
    let unset = json!({ "inputs": { "colour": null } });
    assert_eq!(change(&world, &id, unset.clone()).await.0, StatusCode::CONFLICT);

    let upgrade = world.work().await;
    assert_eq!(json!(upgrade.bundle.order.target.values), json!({ "replicas": 1, "colour": "blue" }));
    upgrade.done().await;
    world.work().await.done().await;
    assert_eq!(world.events(&id).await[2..], ["inputs_changed", "upgraded", "verified"]);
    assert_eq!(world.instance(&id).await["is_upgrading"], false);

    for inputs in [json!({ "colour": "green" }), json!({ "color": "red" }), json!({ "color": null })] {
        assert_eq!(change(&world, &id, json!({ "inputs": inputs })).await.1["field"], "inputs", "{inputs}");
    }
    assert_eq!(change(&world, &id, json!({ "inputs": { "colour": "blue" } })).await.0, StatusCode::OK);
    assert!(world.try_work().await.is_none(), "the same inputs need no upgrade");
    assert_eq!(change(&world, &id, unset).await.1["inputs"], json!({}));
}

#[tokio::test]
async fn a_refused_change_returns_to_the_installed_inputs() {
    let world = CatalogFixture::start().await;
    let id = changing_to_blue(&world).await;
    let refusal = json!({ "outputs": {}, "refused": "it would delete a volume claim" });
    assert_eq!(world.work().await.call("result", refusal).await.0, StatusCode::NO_CONTENT);

    let after = world.instance(&id).await;
    assert_eq!((&after["inputs"], &after["is_behind"]), (&json!({ "colour": "red" }), &json!(false)));
    assert_eq!(world.rollout().await["state"], "rolling");
    assert!(world.try_work().await.is_none());
}

#[tokio::test]
async fn inputs_that_fail_the_health_check_are_replaced_while_the_rollout_is_paused() {
    let world = CatalogFixture::start().await;
    let id = changing_to_blue(&world).await;
    world.as_root("POST", "catalog/web/pause", json!({})).await;
    world.work().await.done().await;
    exhaust(&world, &id).await;

    assert_eq!(world.instance(&id).await["inputs"], json!({ "colour": "red" }));
    assert_eq!(world.work().await.bundle.order.target.values["colour"], "red");
}

#[tokio::test]
async fn a_change_and_its_revert_that_time_out_are_tried_once_and_halt_no_rollout() {
    let world = CatalogFixture::start().await;
    let id = changing_to_blue(&world).await;
    for colour in ["blue", "red"] {
        let attempt = world.work().await;
        assert_eq!(attempt.bundle.order.target.values["colour"], colour);
        attempt
            .call("fail", json!({ "kind": "timed_out", "error": "not ready", "is_state_whole": true }))
            .await;
    }

    world.sweep().await;
    assert_eq!(world.count("SELECT count(*) FROM tasks").await, 0);
    assert_eq!(world.attention(&id).await, ["upgrade_failed"]);
    assert_eq!(world.fleet().await["status"], "needs_attention");
}

#[tokio::test]
async fn a_failed_instance_is_installed_again_with_corrected_inputs() {
    let world = CatalogFixture::start().await;
    let id = world.order_with(json!({ "colour": "red" })).await;
    exhaust(&world, &id).await;

    let (_, changed) = change(&world, &id, json!({ "inputs": { "colour": "blue" } })).await;
    assert_eq!(changed["status"], "provisioning", "{changed}");
    let install = world.work().await;
    assert_eq!(install.bundle.order.target.values["colour"], "blue");
    install.done().await;
    assert_eq!(world.status(&id).await, "ready");
}

#[tokio::test]
async fn a_failed_instance_is_installed_again_with_another_size() {
    let world = CatalogFixture::start().await;
    let id = world.order().await;
    exhaust(&world, &id).await;

    let (_, changed) = change(&world, &id, json!({ "size": "large" })).await;
    assert_eq!(changed["status"], "provisioning", "{changed}");
    let install = world.work().await;
    assert_eq!(install.bundle.order.target.values["replicas"], 3);
    install.done().await;
    let after = world.instance(&id).await;
    assert_eq!((&after["status"], &after["size"]), (&json!("ready"), &json!("large")), "{after}");
}

#[tokio::test]
async fn a_changed_expiry_is_an_event_with_both_times() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    let minute = |instance: &Value| instance["expires_at"].as_str().unwrap()[..16].replace('T', " ");
    let from = minute(&world.instance(&id).await);
    let to = minute(&change(&world, &id, json!({ "ttl": "2d" })).await.1);
    let event = world.instance(&id).await["events"][0].take();
    assert_eq!(event["kind"], "expiry_changed");
    assert_eq!(event["message"], format!("Expiry changed from {from} UTC to {to} UTC"));
}
