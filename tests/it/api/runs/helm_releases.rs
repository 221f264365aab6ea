//! The owner of a Helm release, and Helm values from variables.

use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::plans::summarise;
use plumbline_test_support::api::cloud_accounts::cluster;

use super::*;

/// Adds a Helm workspace with its own registration of one cluster, and selects it.
async fn add_chart(world: &mut WorkspaceFixture, name: &str) {
    let (_, made) =
        world.post("clusters", json!({ "name": name, "kubeconfig": cluster()["kubeconfig"] })).await;
    world.workspace =
        world.add_workspace(json!({ "name": name, "kind": "helm", "cluster_id": made["id"] })).await;
}

async fn refusal(executor: &FakeExecutor<'_>) -> Value {
    let (status, mut answer) =
        executor.call(Method::POST, "release", json!({ "namespace": "shop", "name": "web" })).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    answer["refusal"].take()
}

async fn report_plan(planner: &FakeExecutor<'_>) -> (StatusCode, Value) {
    planner.step(1, json!({ "status": "succeeded", "commit": "c".repeat(40) })).await;
    planner.step(3, json!({ "status": "succeeded", "tool_version": "3.19.0" })).await;
    planner.step(planner.position(names::HELM_DIFF), json!({ "status": "running" })).await;
    planner.report_plan(ADDS_ONE, summarise(ADDS_ONE.as_bytes()).ok()).await
}

/// A run of the selected workspace that awaits approval.
async fn plan(world: &WorkspaceFixture) -> String {
    let run = world.trigger("apply").await;
    let planner = FakeExecutor::start(&world.plane).await;
    assert_eq!(refusal(&planner).await, Value::Null);
    assert_eq!(report_plan(&planner).await.0, StatusCode::NO_CONTENT);
    run
}

async fn approve<'a>(world: &'a WorkspaceFixture, run: &str) -> FakeExecutor<'a> {
    let (status, answer) = world.post(&format!("approvals/{run}/approve"), json!({})).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    FakeExecutor::start(&world.plane).await
}

async fn set(world: &WorkspaceFixture, variable: Value) -> StatusCode {
    world.post(&format!("workspaces/{}/variables", world.workspace), variable).await.0
}

#[tokio::test]
async fn of_two_first_applies_of_a_release_only_one_begins_and_the_other_learns_the_owner() {
    let mut world = WorkspaceFixture::new().await;
    add_chart(&mut world, "first").await;
    let first = plan(&world).await;
    add_chart(&mut world, "second").await;
    let second = plan(&world).await;
    let (first, second) = (approve(&world, &first).await, approve(&world, &second).await);

    let (one, other) = tokio::join!(first.begin_apply(), second.begin_apply());

    let mut statuses = [one.0, other.0];
    statuses.sort();
    assert_eq!(statuses, [StatusCode::NO_CONTENT, StatusCode::UNPROCESSABLE_ENTITY]);
    let (name, owner, loser) =
        if one.0.is_success() { ("first", first, second) } else { ("second", second, first) };
    let why = refusal(&loser).await.to_string();
    assert!(why.contains(&format!("shop/web is managed by the workspace {name};")), "{why}");
    assert_eq!(refusal(&owner).await, Value::Null);
}

/// A kubeconfig with the usual address that trusts these certificates.
fn trusting(certificates: &[&str]) -> String {
    let pem = |body: &&str| format!("-----BEGIN CERTIFICATE-----\n{body}\n-----END CERTIFICATE-----\n");
    let pems = Vec::from_iter(certificates.iter().map(pem)).concat();
    let data = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, pems);
    let plain = cluster()["kubeconfig"].as_str().unwrap().to_owned();
    if data.is_empty() {
        plain
    } else {
        plain.replace("server:", &format!("certificate-authority-data: {data}\n    server:"))
    }
}

#[tokio::test]
async fn one_address_is_two_clusters_only_if_the_pools_and_the_certificate_authorities_differ() {
    let cases: [(&str, &[&str], bool); 4] = [
        ("dc", &["BBBB"], true),
        ("none", &["BBBB"], false),
        ("dc", &["BBBB", "AA\nAA"], false),
        ("dc", &[], false),
    ];
    for (owners_pool, certificates, is_free) in cases {
        let mut world = WorkspaceFixture::new().await;
        world.post("pools", json!({ "name": "dc" })).await;
        for (name, pool, kubeconfig) in
            [("owner", owners_pool, trusting(certificates)), ("second", "none", trusting(&["AAAA"]))]
        {
            let (status, made) =
                world.post("clusters", json!({ "name": name, "kubeconfig": kubeconfig })).await;
            assert_eq!(status, StatusCode::CREATED, "{made}");
            let chart = json!({ "name": name, "kind": "helm", "cluster_id": made["id"], "pool": pool });
            world.workspace = world.add_workspace(chart).await;
        }
        let own = r#"UPDATE workspaces SET helm_release = '{"namespace": "shop", "name": "web"}' WHERE name = 'owner'"#;
        world.run_sql(own).await;
        world.trigger("plan").await;

        let why = refusal(&FakeExecutor::start(&world.plane).await).await;

        assert_eq!(why.is_null(), is_free, "{owners_pool} {certificates:?}: {why}");
    }
}

#[tokio::test]
async fn an_apply_gets_the_helm_values_of_its_plan() {
    let mut world = WorkspaceFixture::new().await;
    add_chart(&mut world, "shop").await;
    let secret = json!({ "key": "helm:auth.password", "value": "hunter2-hunter2", "is_secret": true });
    assert_eq!(set(&world, secret).await, StatusCode::CREATED);
    let run = world.trigger("apply").await;
    let planner = FakeExecutor::start(&world.plane).await;
    assert_eq!(planner.bundle.variables[0].key, "helm:auth.password");

    refusal(&planner).await;
    assert_eq!(report_plan(&planner).await.0, StatusCode::NO_CONTENT);

    for key in ["helm:image.tag", "region"] {
        assert_eq!(set(&world, json!({ "key": key, "value": "2" })).await, StatusCode::CREATED);
    }
    let executor = approve(&world, &run).await;
    assert_eq!(executor.bundle.variables.len(), 1, "the apply gets the planned values");
    refusal(&executor).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    let shown = world.run(&run).await.to_string();
    assert!(shown.contains("Variables changed since the plan: helm:image.tag\""), "{shown}");
}

#[tokio::test]
async fn helm_values_are_validated_and_do_not_reach_terraform() {
    let world = WorkspaceFixture::new().await;
    for invalid in [
        json!({ "key": "helm:a..b", "value": "1" }),
        json!({ "key": "helm:a", "value": "{ a = 1 }", "is_hcl": true }),
        json!({ "key": "helm:a", "value": "1", "category": "env" }),
    ] {
        assert_eq!(set(&world, invalid).await, StatusCode::UNPROCESSABLE_ENTITY);
    }
    assert_eq!(set(&world, json!({ "key": "helm:a", "value": "1" })).await, StatusCode::CREATED);

    let run = world.trigger("plan").await;

    assert!(FakeExecutor::start(&world.plane).await.bundle.variables.is_empty());
    let shown = world.run(&run).await.to_string();
    assert!(shown.contains("Helm values have no effect in a Terraform workspace: helm:a"), "{shown}");
}

#[tokio::test]
async fn the_plan_and_the_apply_of_a_run_share_a_key_that_no_other_run_gets() {
    async fn key(executor: &FakeExecutor<'_>) -> String {
        let (_, keys) = executor.call(Method::POST, "plan-keys", json!({})).await;
        keys["current"].as_str().unwrap().to_owned()
    }
    let mut world = WorkspaceFixture::new().await;
    add_chart(&mut world, "shop").await;
    let run = world.trigger("apply").await;
    let planner = FakeExecutor::start(&world.plane).await;
    let planned = key(&planner).await;
    assert_eq!(report_plan(&planner).await.0, StatusCode::NO_CONTENT);
    assert_eq!(key(&approve(&world, &run).await).await, planned);

    add_chart(&mut world, "other").await;
    world.trigger("plan").await;
    assert_ne!(key(&FakeExecutor::start(&world.plane).await).await, planned);
}
