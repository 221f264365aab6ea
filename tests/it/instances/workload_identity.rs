//! Catalog charts on an EKS cluster whose AWS account trusts only Plumbline's identity tokens.

use http::StatusCode;
use plumbline_core::platform::adapters::LocalLauncher;
use plumbline_runtime::Function;
use plumbline_test_support::api::cloud_accounts::{ACCOUNT, kubeconfig};
use plumbline_test_support::api::issuer_keys::{AUDIENCE, served_plane, trusting_aws, verify};
use plumbline_test_support::executor::helm::world::tool_dirs;
use plumbline_test_support::fake_sts::{FakeSts, Trust};
use plumbline_test_support::instances::workload_identity::{eks_cluster, eks_user};
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use plumbline_test_support::plane::slug;
use serde_json::{Value, json};

use super::live::Live;

fn on_eks(catalog: &str) -> String {
    catalog.replace("cluster: main", "cluster: eks")
}

/// Completes the next attempt, after checking the claims of its token and that it gets no other.
async fn complete(world: &CatalogFixture, id: &str, operation: &str) {
    let worker = world.work().await;
    let ask = async |wanted: &str| worker.call("identity-token", json!({ "for": wanted })).await;
    let (status, issued) = ask("cluster").await;
    assert_eq!(status, StatusCode::OK, "{issued}");
    let token = issued["token"].as_str().unwrap();
    let claims = verify(&world.plane.deps.public_url, token, AUDIENCE).await.unwrap();
    let operator = world.plane.unit("default").await;
    let expected = json!({
        "sub": format!("unit:{operator}:service:web:operation:{operation}"),
        "business_unit_id": operator, "business_unit": "default", "service": "web", "operation": operation,
        "instance_id": id, "instance_business_unit_id": world.blue, "phase": "instance", "workspace_id": null,
    });
    for (name, value) in expected.as_object().unwrap() {
        assert_eq!(&claims[name], value, "{name}");
    }
    assert_eq!(ask("aws").await.0, StatusCode::NOT_FOUND);

    if operation == "preview" {
        // A successful preview would have to report its changes.
        worker.fail("no such version").await;
    } else {
        worker.done().await;
    }
    let (status, late) = ask("cluster").await;
    assert_eq!((status, slug(&late)), (StatusCode::CONFLICT, "lease-not-live"));
    world.kill_executors().await;
}

#[tokio::test]
async fn a_live_attempt_gets_a_token_that_names_the_catalogs_unit_the_service_and_the_operation() {
    let world = CatalogFixture::on(served_plane().await, &kubeconfig("token: hunter2-kubernetes")).await;
    world.register("aws-accounts", trusting_aws()).await;
    world.register("clusters", eks_cluster()).await;
    world.apply(&on_eks(CATALOG)).await;

    let id = world.order().await;
    complete(&world, &id, "provision").await;
    world.apply(&on_eks(CATALOG).replace("1.0.0", "2.0.0")).await;
    world.sweep().await;
    complete(&world, &id, "upgrade").await;
    complete(&world, &id, "verify").await;
    let kept = world.order().await;
    complete(&world, &kept, "provision").await;
    world.call("DELETE", &format!("instances/{id}"), Value::Null).await;
    complete(&world, &id, "deprovision").await;
    world.preview(&on_eks(CATALOG).replace("1.0.0", "3.0.0")).await;
    complete(&world, &kept, "preview").await;

    let (path, unit) = ("/api/v1/audit?action=identity_token.issue", [("x-business-unit", "default")]);
    let (_, _, audited) = world.plane.call_with("GET", path, world.root.as_str(), None, &unit).await;
    assert_eq!(audited["items"][0]["details"]["instance_id"], kept, "{audited}");
}

/// Serves the issuer's documents beside the callback, and sends executors to the fake STS.
async fn enable_workload_identity(live: &mut Live, sts: &FakeSts) {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let plane = &mut live.world.plane;
    plane.deps.public_url = format!("http://{}", listener.local_addr().unwrap()).into();
    let api = plumbline_api::router(plane.as_function(Function::Api));
    let router = axum::Router::new()
        .route("/.well-known/{*rest}", axum::routing::any_service(api))
        .fallback_service(plumbline_callback::router(plane.as_function(Function::Callback)));
    tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
    let scratch = live.scratch.path().to_owned();
    let environment = vec![
        ("PLUMBLINE_TOOL_DIRS".to_owned(), tool_dirs(&scratch.join("helm"))),
        ("PLUMBLINE_STS_ENDPOINT".to_owned(), sts.url.clone()),
    ];
    live.launcher =
        LocalLauncher::new(plumbline_tests::bin("executor-task"), scratch.join("executors"), environment);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_chart_is_installed_with_renewed_sessions_of_a_role_that_trusts_only_tokens() {
    let Some(mut live) = Live::start().await else { return };
    let sts = FakeSts::start().await;
    enable_workload_identity(&mut live, &sts).await;
    let world = &live.world;
    let mut config: Value = serde_json::from_str(&live.kubectl("config view --raw -o json").await).unwrap();
    config["users"][0]["user"] = json!({ "exec": eks_user() });
    let mut cluster = eks_cluster();
    cluster["kubeconfig"] = json!(config.to_string());
    world.register("aws-accounts", trusting_aws()).await;
    world.register("clusters", cluster).await;
    world.apply(&on_eks(&live.charts.catalog("1.0.0"))).await;
    // Every session is due for renewal at once, instead of after 450 seconds.
    let short_sessions = "
        ALTER TABLE aws_accounts DROP CONSTRAINT aws_accounts_session_duration_seconds_check;
        UPDATE aws_accounts SET session_duration_seconds = 0";
    world.execute(short_sessions).await;
    let trust = Trust {
        issuer: world.plane.deps.public_url.to_string(),
        audience: AUDIENCE.into(),
        subject: format!("unit:{}:service:web:operation:provision", world.plane.unit("default").await),
    };
    sts.trusting_role(&format!("arn:aws:iam::{ACCOUNT}:role/apply"), trust);

    let id = world.order().await;
    live.settle().await;

    assert_eq!(world.status(&id).await, "ready", "{}", live.events().await);
    assert_eq!(world.count("SELECT count(*) FROM executors WHERE kind = 'instance_provision'").await, 1);
    let sessions = sts.sessions();
    assert!(sessions.len() > 1, "the session is renewed");
    for session in sessions {
        assert_eq!([&session.tags["plumbline:unit"], &session.tags["plumbline:instance"]], ["default", &id]);
    }

    live.scan().await;
    let (_, fleet) = world.as_root("GET", "fleet", Value::Null).await;
    assert!(fleet["unseen_clusters"][0]["error"].as_str().unwrap().contains("uses OIDC"), "{fleet}");
    assert_eq!(world.status(&id).await, "ready");
}
