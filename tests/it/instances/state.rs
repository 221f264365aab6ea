//! What the server keeps for stateful instances: namespaces, generated secrets and retained volumes.

use std::time::Duration;

use plumbline_core::provisioning::instances::observations::Observed;
use plumbline_core::provisioning::instances::releases;
use plumbline_runtime::Function;
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use serde_json::{Value, json};

/// The default namespace, a generated password and a text input.
fn with_secret() -> String {
    let values = "values: { name: '{release}.{namespace}.{unit}', auth: '{secret.password}' }";
    CATALOG
        .replace("namespace: 'services-{unit}'", values)
        .replace("{ enum: [red, blue] }", "{ type: string }")
        .replace("quota:", "secrets: { password: { length: 20 } }\n    volumes: delete\n    quota:")
}

#[tokio::test]
async fn a_secret_is_generated_once_is_stored_only_encrypted_and_is_erased_with_its_instance() {
    let world = CatalogFixture::start().await;
    world.apply(&with_secret()).await;
    let template =
        json!({ "service_type": "web", "size": "small", "inputs": { "colour": "{{ .Values.auth }}" } });
    assert_eq!(world.call("POST", "instances", template).await.0, 422);

    let id = world.order_with(json!({ "colour": "{secret.password}" })).await;
    let first = world.work().await;
    let (order, release) = (&first.bundle.order, &first.bundle.order.release.name);
    let secret = order.target.values["auth"].as_str().unwrap().to_owned();
    assert!(secret.len() == 20 && first.bundle.secrets.contains(&secret));
    assert_eq!(order.target.values["name"], format!("{release}.services-{release}.blue"));
    assert_eq!(order.target.values["colour"], "{secret.password}");
    assert_eq!(
        json!([order.has_own_namespace, order.was_installed, order.volumes]),
        json!([true, false, "delete"])
    );
    first.fail("the cluster is unreachable").await;
    world.plane.advance(world.plane.deps.limits.backoff_max).await;
    world.work().await.done().await;

    let next = with_secret().replace("1.0.0", "2.0.0");
    world.preview(&next).await;
    let preview = world.work().await;
    assert_eq!(preview.bundle.order.target.values["auth"], secret);
    assert_eq!(preview.call("result", json!({ "unmade": [] })).await.0, 204);
    world.apply(&next).await;
    world.sweep().await;
    let upgrade = world.work().await;
    assert_eq!(upgrade.bundle.order.target.values["auth"], secret);
    assert_eq!(upgrade.call("result", json!({ "outputs": { "password": "another" } })).await.0, 204);
    assert_eq!(world.instance(&id).await["events"][1]["message"], "Outputs changed: password");
    world.work().await.done().await;
    for table in ["instances", "instance_events", "finished_tasks", "preview_targets", "audit_entries"] {
        let sql = format!("SELECT count(*) FROM {table} t WHERE t::text LIKE '%{secret}%'");
        assert_eq!(world.count(&sql).await, 0, "{table}");
    }

    world.call("DELETE", &format!("instances/{id}"), Value::Null).await;
    world.work().await.done().await;
    assert_eq!(world.count("SELECT count(secrets_sealed) FROM instances").await, 0);
    world.order().await;
    assert_ne!(world.work().await.bundle.order.target.values["auth"], secret);
}

#[tokio::test]
async fn an_existing_instance_keeps_its_namespace_and_adopts_its_output_as_the_secret() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    world.apply(&CATALOG.replace("services-{unit}", "services-{release}")).await;
    assert_eq!(world.instance(&id).await["is_behind"], false);

    world.apply(&with_secret()).await;
    world.sweep().await;
    let upgrade = world.work().await;
    let order = &upgrade.bundle.order;
    assert_eq!(
        json!([
            order.release.namespace,
            order.has_own_namespace,
            order.was_installed,
            order.target.values["auth"]
        ]),
        json!(["services-blue", false, true, "hunter2-output"])
    );
    upgrade.done().await;
    assert_eq!(world.events(&id).await, ["requested", "ready", "upgraded"]);
}

#[tokio::test]
async fn a_retained_volume_is_reported_until_a_later_scan_finds_it_gone() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    world.call("DELETE", &format!("instances/{id}"), Value::Null).await;
    let early = world.now().await;
    let volume = |claim: &str, is_retained: bool| json!({ "claim": claim, "storage": "1Gi", "is_retained": is_retained });
    let volumes =
        [volume("data-0", true), volume("data-0", true), volume("", true), volume("cache-0", false)];
    let removal = world.work().await;
    for status in [204, 409] {
        assert_eq!(removal.call("result", json!({ "volumes": volumes })).await.0, status);
    }
    assert_eq!(world.events(&id).await[3..], ["volumes_deleted", "volumes_retained", "deleted"]);
    let retained = world.instance(&id).await["retained_volumes"].take();
    let only = retained.as_array().filter(|all| all.len() == 1).map(|all| &all[0]).unwrap();
    assert_eq!([&only["cluster"], &only["namespace"], &only["claim"]], ["main", "services-blue", "data-0"]);
    assert_eq!(releases::enqueue_due(&world.plane.as_function(Function::Reconciler)).await.unwrap(), 1);

    world.plane.advance(Duration::from_secs(1)).await;
    let existing =
        Observed { claims: Some([("services-blue".into(), "data-0".into())].into()), ..Observed::default() };
    let gone = Observed { claims: Some([].into()), ..Observed::default() };
    world.observe(early, &gone).await;
    world.observe(world.now().await, &Observed { claims: None, ..Observed::default() }).await;
    world.observe(world.now().await, &existing).await;
    assert_eq!(world.as_root("GET", "fleet", Value::Null).await.1["retained_volumes"], retained);
    world.observe(world.now().await, &gone).await;
    assert_eq!(world.as_root("GET", "fleet", Value::Null).await.1["retained_volumes"], json!([]));
}

#[tokio::test]
async fn a_refused_resize_changes_nothing_and_a_refused_rollout_halts() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    let refuse = async || {
        let refusal = json!({ "refused": "the field is immutable" });
        assert_eq!(world.work().await.call("result", refusal).await.0, 204);
    };
    world.call("PATCH", &format!("instances/{id}"), json!({ "size": "large" })).await;
    refuse().await;
    world.sweep().await;
    let after = world.instance(&id).await;
    assert_eq!(
        json!([after["size"], after["is_behind"], after["error"]]),
        json!(["small", false, "the field is immutable"])
    );
    assert_eq!(world.count("SELECT count(*) FROM tasks").await, 0);

    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    world.sweep().await;
    refuse().await;
    assert_eq!(world.attention(&id).await, ["upgrade_refused"]);
    let ordered = world.order().await;
    refuse().await;
    assert_eq!(world.status(&ordered).await, "failed");
}
