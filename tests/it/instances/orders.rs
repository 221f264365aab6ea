//! Ordering, looking, changing and deleting, as people do it.

use futures::future::join_all;
use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use serde_json::{Value, json};

#[tokio::test]
async fn an_instance_is_ordered_installed_used_and_removed_and_says_what_became_of_it() {
    let world = CatalogFixture::start().await;
    let order =
        json!({ "service_type": "web", "size": "small", "ttl": "12h", "inputs": { "colour": "red" } });
    let answer = world.plane.call("POST", "/api/v1/instances", world.operator.as_str(), order).await;
    let (status, headers, made) = answer;
    assert_eq!((status, &made["status"]), (StatusCode::ACCEPTED, &json!("requested")), "{made}");
    let id = made["id"].as_str().unwrap().to_owned();
    assert_eq!(headers["location"], format!("/api/v1/instances/{id}"));

    let worker = world.work().await;
    assert_eq!(world.status(&id).await, "provisioning");
    let order = &worker.bundle.order;
    assert_eq!(json!(order.target.values), json!({ "replicas": 1, "colour": "red" }));
    assert_eq!(
        (order.release.namespace.as_str(), order.outputs[0].secret.as_str()),
        ("services-blue", order.release.name.as_str())
    );
    worker.done().await;

    let ready = world.instance(&id).await;
    assert_eq!((&ready["status"], &ready["chart_version"]), (&json!("ready"), &json!("1.0.0")), "{ready}");
    let release = ready["release_name"].as_str().unwrap();
    assert_eq!(ready["endpoint"], json!(format!("http://{release}.services-blue.svc")));
    assert!(!ready.to_string().contains("hunter2-output"), "outputs are masked: {ready}");
    let (status, outputs) = world.call("GET", &format!("instances/{id}/outputs"), Value::Null).await;
    assert_eq!((status, outputs), (StatusCode::OK, json!({ "outputs": { "password": "hunter2-output" } })));
    assert_eq!(world.count("SELECT count(*) FROM audit_entries WHERE action = 'instance.reveal'").await, 1);

    let (status, going) = world.call("DELETE", &format!("instances/{id}"), Value::Null).await;
    assert_eq!((status, &going["status"]), (StatusCode::ACCEPTED, &json!("deleting")), "{going}");
    world.work().await.done().await;
    let gone = world.instance(&id).await;
    assert_eq!((&gone["status"], &gone["outputs"]), (&json!("deleted"), &json!({})));
    let kinds: Vec<&str> = gone["events"]
        .as_array()
        .unwrap()
        .iter()
        .rev()
        .map(|event| event["kind"].as_str().unwrap())
        .collect();
    assert_eq!(kinds, ["requested", "ready", "deleting", "deleted"]);
}

#[tokio::test]
async fn what_the_catalog_does_not_offer_is_refused_by_the_field() {
    let world = CatalogFixture::start().await;
    for (change, field) in [
        (json!({ "service_type": "oracle" }), "service_type"),
        (json!({ "size": "huge" }), "size"),
        (json!({ "ttl": "31d" }), "ttl"),
        (json!({ "ttl": "1s" }), "ttl"),
        (json!({ "inputs": { "colour": "green" } }), "inputs"),
        (json!({ "inputs": { "image": "evil" } }), "inputs"),
    ] {
        let mut order = json!({ "service_type": "web", "size": "small" });
        order.as_object_mut().unwrap().extend(change.as_object().unwrap().clone());
        let (status, refused) = world.call("POST", "instances", order).await;
        assert_eq!(
            (status, &refused["field"]),
            (StatusCode::UNPROCESSABLE_ENTITY, &json!(field)),
            "{refused}"
        );
    }
    assert_eq!(world.count("SELECT count(*) FROM instances").await, 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn fifty_orders_at_once_are_all_answered_and_the_quota_is_exact() {
    let world = CatalogFixture::start().await;
    world.apply(&CATALOG.replace("quota: 1000", "quota: 40")).await;
    let orders =
        (0..50).map(|_| world.call("POST", "instances", json!({ "service_type": "web", "size": "small" })));
    let answers = join_all(orders).await;
    let with = |wanted| answers.iter().filter(|(status, _)| *status == wanted).count();
    assert_eq!((with(StatusCode::ACCEPTED), with(StatusCode::CONFLICT)), (40, 10));
    assert_eq!(world.count("SELECT count(*) FROM tasks WHERE kind = 'instance_provision'").await, 40);
    assert_eq!(world.count("SELECT count(DISTINCT release_name) FROM instances").await, 40);
}

#[tokio::test]
async fn another_units_instance_does_not_exist_and_a_viewer_orders_nothing() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    let green = world.plane.unit("green").await;
    let stranger = world.plane.member(green, Role::Admin).await;
    let viewer = world.plane.member(world.blue, Role::Viewer).await;
    for (method, path) in [
        ("GET", format!("instances/{id}")),
        ("DELETE", format!("instances/{id}")),
        ("GET", format!("instances/{id}/outputs")),
        ("POST", format!("instances/{id}/retry")),
    ] {
        let path = format!("/api/v1/{path}");
        let (status, _, answer) = world.plane.call(method, &path, stranger.as_str(), None).await;
        assert_eq!(status, StatusCode::NOT_FOUND, "{method} {path}: {answer}");
        let (status, _, answer) = world.plane.call(method, &path, viewer.as_str(), None).await;
        let wanted =
            if path.ends_with(&id) && method == "GET" { StatusCode::OK } else { StatusCode::FORBIDDEN };
        assert_eq!(status, wanted, "{method} {path}: {answer}");
    }
    assert_eq!(world.status(&id).await, "ready");
}

#[tokio::test]
async fn another_size_is_an_upgrade_at_once_and_a_longer_life_counts_from_now() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    let path = format!("instances/{id}");
    let (status, changed) = world.call("PATCH", &path, json!({ "size": "large", "ttl": "30d" })).await;
    assert_eq!((status, &changed["is_behind"]), (StatusCode::OK, &json!(true)), "{changed}");
    // A person asked for it, so it does not wait for the rollout.
    let (status, _) = world.as_root("POST", "catalog/web/pause", json!({ "reason": "a holiday" })).await;
    assert_eq!(status, StatusCode::OK);
    let upgrade = world.work().await;
    assert_eq!(json!(upgrade.bundle.order.target.values), json!({ "replicas": 3 }));
    upgrade.done().await;
    world.work().await.done().await;
    let after = world.instance(&id).await;
    assert_eq!((&after["size"], &after["is_behind"]), (&json!("large"), &json!(false)), "{after}");
    let (status, refused) = world.call("PATCH", &path, json!({ "ttl": null })).await;
    assert_eq!((status, &refused["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!("ttl")), "{refused}");
}

#[tokio::test]
async fn a_catalog_is_changed_by_whoever_saw_the_newest_one_and_every_version_is_kept() {
    let world = CatalogFixture::start().await;
    let newer = CATALOG.replace("A web server", "The web server");
    for (based_on, wanted) in [(0, StatusCode::CONFLICT), (1, StatusCode::OK), (1, StatusCode::CONFLICT)] {
        let body = json!({ "catalog": newer, "based_on": based_on });
        let (status, answer) = world.as_root("PUT", "catalog", body).await;
        assert_eq!(status, wanted, "{based_on}: {answer}");
    }
    let (_, versions) = world.as_root("GET", "catalog/versions", Value::Null).await;
    let texts: Vec<&str> =
        versions.as_array().unwrap().iter().map(|one| one["catalog"].as_str().unwrap()).collect();
    assert_eq!(texts, [newer.as_str(), CATALOG]);
    for (text, why) in [
        (CATALOG.replace("cluster: main", "cluster: other"), "no cluster"),
        (CATALOG.replace("quota:", "maintenance_window: { days: [mon], from: '01:00', to: '02:00', zone: Mars/Base }\n    quota:"), "Mars/Base"),
        ("services: [".into(), "catalog"),
    ] {
        let (status, refused) = world.as_root("PUT", "catalog", json!({ "catalog": text })).await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{refused}");
        assert!(refused.to_string().contains(why), "{refused}");
    }
    // What is no longer offered cannot be ordered, and what is there stays.
    let id = world.ready().await;
    world.apply("services: {}").await;
    let (status, _) =
        world.call("POST", "instances", json!({ "service_type": "web", "size": "small" })).await;
    assert_eq!((status, world.status(&id).await.as_str()), (StatusCode::UNPROCESSABLE_ENTITY, "ready"));
}
