//! Instances in a cluster: their whole life with the real helm, the ways in, and what a look at its releases finds.

use plumbline_test_support::api::cloud_accounts::aws;
use plumbline_test_support::executor::helm::world::{helms, one_helm};
use plumbline_test_support::ports::reserved_port;
use serde_json::{Value, json};

use super::charts::LOGIN;
use super::live::Live;

#[tokio::test(flavor = "multi_thread")]
async fn a_service_is_ordered_resized_patched_and_cleans_itself_up() {
    for helm in helms() {
        let live = Live::real(&helm).await;
        let world = &live.world;
        let id = world.order().await;
        live.settle().await;
        let (release, path) = (live.release(&id).await, format!("instances/{id}"));
        let ready = world.instance(&id).await;
        assert_eq!(ready["endpoint"], format!("http://{release}.{}.svc", live.namespace), "{ready}");
        assert_eq!(live.pods(&id).await, "1×web:1.0.0");
        assert!(!ready.to_string().contains("hunter2"), "{ready}");
        let (_, revealed) = world.call("GET", &format!("{path}/outputs"), Value::Null).await;
        assert_eq!(revealed["outputs"], json!({ "password": format!("hunter2-{release}") }));

        world.call("PATCH", &path, json!({ "size": "large" })).await;
        live.settle().await;
        assert_eq!(live.pods(&id).await, "3×web:1.0.0");

        world.apply(&live.catalog("2.0.0")).await;
        live.settle().await;
        let patched = world.instance(&id).await;
        assert_eq!(
            [&patched["chart_version"], &patched["events"][0]["kind"]],
            ["2.0.0", "verified"],
            "{patched}"
        );
        assert_eq!(live.pods(&id).await, "3×web:2.0.0");

        world.call("PATCH", &path, json!({ "ttl": "1s" })).await;
        live.until("EXISTS (SELECT FROM instances WHERE status = 'deleted')").await;
        assert_eq!([live.pods(&id).await, live.kubectl("get secrets -o name").await], ["", ""]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_private_chart_fails_with_the_reason_and_is_installed_once_the_catalogs_unit_has_a_login() {
    let Some(helm) = one_helm() else { return };
    let live = Live::real(&helm).await;
    let world = &live.world;
    world.apply(&live.catalog("1.0.0").replace("/public", "/private")).await;
    let id = world.order().await;
    live.settle().await;
    let failed = world.instance(&id).await;
    assert_eq!(failed["status"], "failed");
    assert!(failed["error"].as_str().unwrap().contains("add a Git credential"), "{failed}");
    assert_eq!(
        world.count("SELECT count(*) FROM finished_tasks WHERE outcome = 'dead' AND attempts = 5").await,
        1
    );

    let host = live.charts.url.trim_start_matches("http://");
    let login =
        json!({ "name": "charts", "kind": "token", "host": host, "username": LOGIN.0, "token": LOGIN.1 });
    world.register("git-credentials", login).await;
    world.call("POST", &format!("instances/{id}/retry"), Value::Null).await;
    live.settle().await;
    assert_eq!(world.status(&id).await, "ready", "{}", live.events().await);
}

/// The local cluster's kubeconfig, to be changed.
async fn kubeconfig(live: &Live) -> Value {
    serde_json::from_str(&live.kubectl("config view --raw -o json").await).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_on_eks_is_entered_with_the_account_of_the_catalogs_unit() {
    let Some(live) = Live::start().await else { return };
    let world = &live.world;
    let mut config = kubeconfig(&live).await;
    let args = ["eks", "get-token", "--cluster-name", "main"];
    let exec =
        json!({ "apiVersion": "client.authentication.k8s.io/v1beta1", "command": "aws", "args": args });
    config["users"][0]["user"] = json!({ "exec": exec });
    world.register("aws-accounts", aws()).await;
    let cluster =
        json!({ "name": "eks", "kubeconfig": config.to_string(), "aws_account_id": aws()["account_id"] });
    world.register("clusters", cluster).await;
    world.apply(&live.charts.catalog("1.0.0").replace("cluster: main", "cluster: eks")).await;
    let id = world.order().await;
    live.settle().await;
    assert_eq!(live.pods(&id).await, "1×web:1.0.0", "{}", live.events().await);
}

#[tokio::test(flavor = "multi_thread")]
async fn of_600_releases_only_the_vanished_one_is_installed_again_though_another_cluster_is_away() {
    let Some(live) = Live::start().await else { return };
    let world = &live.world;
    let lost = world.order().await;
    live.settle().await;
    live.helm(&format!("uninstall {}", live.release(&lost).await)).await;
    // As helm leaves them, in every status; the last is of no instance.
    let revision = |n: usize| {
        let status = ["deployed", "failed", "pending-install", "pending-upgrade", "pending-rollback"][n % 5];
        let labels = json!({ "owner": "helm", "name": format!("web-{n}"), "status": status });
        let metadata = json!({ "name": format!("sh.helm.release.v1.web-{n}.v1"), "labels": labels });
        json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata }).to_string()
    };
    let file = live.scratch.path().join("revisions.json");
    std::fs::write(&file, (2..=601).map(revision).collect::<String>()).unwrap();
    live.kubectl(&format!("create --validate=false -f {}", file.display())).await;
    world.insert_ready(600).await;
    let mut away = kubeconfig(&live).await;
    away["clusters"][0]["cluster"]["server"] = json!(format!("https://127.0.0.1:{}", reserved_port()));
    world.register("clusters", json!({ "name": "away", "kubeconfig": away.to_string() })).await;
    world.execute("UPDATE instances SET cluster_id = (SELECT id FROM clusters WHERE name = 'away') WHERE release_name = 'web-1'").await;

    live.scan().await;
    assert_eq!(world.count("SELECT count(*) FROM instance_events WHERE kind = 'release_missing'").await, 1);
    live.settle().await;
    live.scan().await;

    assert_eq!(live.pods(&lost).await, "1×web:1.0.0");
    let (_, fleet) = world.as_root("GET", "fleet", Value::Null).await;
    assert_eq!(fleet["services"][0]["instances"], json!({ "ready": 601 }));
    assert_eq!(
        [&fleet["unknown_releases"][0]["release_name"], &fleet["unseen_clusters"][0]["cluster"]],
        ["web-601", "away"]
    );
    assert_eq!(
        world.count("SELECT count(*) FROM finished_tasks WHERE result -> 'unknown' <> '[]'").await,
        1,
        "reported once"
    );
    live.kubectl("get secret sh.helm.release.v1.web-601.v1").await;
}
