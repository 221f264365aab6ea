//! What a catalog would do to the fleet, and what a rollout is held to afterwards.

use plumbline_test_support::executor::helm::world::one_helm;
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use serde_json::{Value, json};

use super::live::Live;

const IMAGE: &str = "update Deployment {namespace}/{release}: spec.template.spec.containers[0].image";

/// How many have each shape.
async fn groups(live: &Live<()>, catalog: &str) -> Value {
    let path = live.world.preview(catalog).await;
    live.settle().await;
    let (_, preview) = live.world.as_root("GET", &path, Value::Null).await;
    assert_eq!(preview["pending"], 0);
    let groups = preview["groups"].as_array().unwrap().iter();
    groups.map(|group| json!([group["instances"], group["shape"], group["error"]])).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn instances_are_grouped_by_shape_and_one_that_nobody_saw_is_held_unchanged() {
    let Some(helm) = one_helm() else { return };
    let live = Live::real(&helm).await;
    let world = &live.world;
    let (plain, scaled) = (world.order().await, world.order().await);
    world.order_with(json!({ "odd": "2.0.0" })).await;
    live.settle().await;
    let next = live.catalog("2.0.0").replace("max_in_flight: 3", "max_in_flight: 1");
    let odd = json!([1, ["create ConfigMap {namespace}/{release}", IMAGE], null]);
    assert_eq!(groups(&live, &next).await, json!([[2, [IMAGE], null], odd]));
    assert_eq!(live.pods(&plain).await, "1×web:1.0.0", "a preview changes nothing");

    let release = live.release(&scaled).await;
    live.kubectl(&format!(r#"patch deployment {release} -p {{"spec":{{"replicas":9}}}}"#)).await;
    world.apply(&next).await;
    live.settle().await;
    let held = world.instance(&scaled).await["attention"][0].take();
    assert!(
        held["code"] == "upgrade_refused" && held["summary"].as_str().unwrap().contains("spec.replicas"),
        "{held}"
    );
    assert_eq!([live.pods(&plain).await, live.pods(&scaled).await], ["1×web:2.0.0", "9×web:1.0.0"]);

    let shrunk = ["update Deployment {namespace}/{release}: spec.replicas", IMAGE];
    assert_eq!(groups(&live, &next).await, json!([[1, shrunk, null]]));
    world.resume().await;
    live.settle().await;
    assert_eq!(world.count("SELECT count(*) FROM instances WHERE installed_version = '2.0.0'").await, 3);
}

#[tokio::test]
async fn a_preview_that_fails_troubles_no_tenant_allows_nothing_and_is_spent_with_its_version() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    let (before, next) = (world.instance(&id).await, CATALOG.replace("1.0.0", "2.0.0"));
    let path = world.preview(&next).await;
    for _ in 0..2 {
        assert_eq!(world.as_root("GET", &path, Value::Null).await.1["pending"], 1);
        world.work().await.fail("no such version").await;
        world.plane.advance(world.plane.deps.limits.backoff_max).await;
    }
    assert_eq!(world.as_root("GET", &path, Value::Null).await.1["groups"][0]["error"], "no such version");
    assert_eq!(world.instance(&id).await, before);
    for (catalog, seen) in [(next.as_str(), Some(Vec::new())), (CATALOG, None), (&next, None)] {
        world.apply(catalog).await;
        world.sweep().await;
        let upgrade = world.work().await;
        assert_eq!(upgrade.bundle.order.seen_shapes, seen);
        upgrade.done().await;
        world.work().await.done().await;
    }
}
