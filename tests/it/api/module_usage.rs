//! Module usage: which reports become current, and who sees what.

use http::{Method, StatusCode};
use plumbline_core::platform::access::Role;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor, NO_CHANGES};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

const SOURCE: &str = "git::https://git.example.com/vpc.git";

fn report(source: &str, version: &str) -> Value {
    json!({ "dependencies": [{ "kind": "module", "source": source, "version": version }] })
}

/// Plans a run. Only a drift check finds no changes. Without a report, the executor is an older one.
async fn plan(world: &WorkspaceFixture, command: &str, report: Option<Value>) -> String {
    plan_with(world, command, report, if command == "drift" { NO_CHANGES } else { ADDS_ONE }).await
}

async fn plan_with(world: &WorkspaceFixture, command: &str, report: Option<Value>, json: &str) -> String {
    let id = world.trigger(command).await;
    let executor = FakeExecutor::start(&world.plane).await;
    if let Some(report) = report {
        assert_eq!(executor.call(Method::PUT, "plan/usage", report).await.0, StatusCode::NO_CONTENT);
    }
    assert_eq!(executor.plan(json).await.0, StatusCode::NO_CONTENT);
    id
}

async fn apply(world: &WorkspaceFixture, id: &str) {
    assert_eq!(world.post(&format!("approvals/{id}/approve"), json!({})).await.0, StatusCode::OK);
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    let late = executor.call(Method::PUT, "plan/usage", report(SOURCE, "late")).await;
    assert_eq!(late.0, StatusCode::UNPROCESSABLE_ENTITY);
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
}

/// The listed versions, and the number of workspaces with unknown usage.
async fn current(world: &WorkspaceFixture, query: &str) -> Value {
    let usage = world.read_as(&world.token, &format!("module-usage?{query}")).await;
    let versions: Vec<&Value> =
        usage["versions"].as_array().unwrap().iter().map(|one| &one["version"]).collect();
    json!([versions, usage["unknown_count"]])
}

#[tokio::test]
async fn only_applies_and_drift_checks_make_a_report_current_and_none_is_unknown() {
    let world = WorkspaceFixture::new().await;
    plan(&world, "plan", Some(report(SOURCE, "v0"))).await;
    let with_login = "git::https://me:token@git.example.com/vpc.git?sshkey=key";
    let run = plan(&world, "apply", Some(report(with_login, "v1"))).await;
    assert_eq!(current(&world, "").await, json!([[], 1]));

    apply(&world, &run).await;
    let usage = world.read_as(&world.token, "module-usage").await;
    assert_eq!(usage["versions"][0]["source"], SOURCE);
    assert_eq!(usage["versions"][0]["workspaces"][0]["run_id"], run);
    assert_eq!(current(&world, "source=VPC&version=1&kind=module").await, json!([["v1"], 0]));
    for query in ["source=dns", "version=2", "kind=provider"] {
        assert_eq!(current(&world, query).await, json!([[], 0]), "{query}");
    }

    plan(&world, "drift", Some(report(SOURCE, "v2"))).await;
    plan(&world, "drift", None).await;
    assert_eq!(current(&world, "").await, json!([["v2"], 0]));

    let unreported = plan(&world, "apply", None).await;
    apply(&world, &unreported).await;
    assert_eq!(current(&world, "source=vpc").await, json!([[], 1]));

    plan(&world, "drift", Some(json!({ "dependencies": [] }))).await;
    assert_eq!(current(&world, "").await, json!([[], 0]));
}

#[tokio::test]
async fn a_deployed_version_is_found_by_its_beginning_until_the_workspace_is_destroyed() {
    let world = WorkspaceFixture::new().await;
    let run = plan(&world, "apply", Some(report(SOURCE, "v0.24.1"))).await;
    apply(&world, &run).await;
    plan_with(&world, "drift", Some(report(SOURCE, "v0.25.0")), ADDS_ONE).await;

    assert_eq!(current(&world, "version=0.24").await, json!([["v0.24.1"], 0]));
    assert_eq!(current(&world, "version=0.2").await, json!([[], 0]));
    for path in ["module-usage", "module-usage/workspaces"] {
        let (status, problem) = world.get(&format!("{path}?version=~%3E0.24")).await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{problem}");
    }

    let run = plan(&world, "destroy", Some(report(SOURCE, "v0.25.0"))).await;
    apply(&world, &run).await;
    assert_eq!(current(&world, "").await, json!([[], 0]));
}

#[tokio::test]
async fn the_owner_of_a_shared_module_sees_only_counts_and_a_scoped_key_only_its_workspace() {
    let world = WorkspaceFixture::new().await;
    plan(&world, "drift", Some(report("localterraform.com/owner/theirs/aws//modules/private", "1.0.0")))
        .await;
    let other = world.add_workspace(json!({})).await;
    let scoped = world.read_as(&world.scoped_key(&other).await, "module-usage").await;
    assert_eq!((&scoped["versions"], &scoped["workspace_count"]), (&json!([]), &json!(1)));

    let owner = world.plane.unit("owner").await;
    super::module_rows::ensure(&world.plane, owner).await;
    let token = world.plane.member(owner, Role::Viewer).await;
    let usage = world.read_as(&token, "module-usage").await;
    let counted = &usage["other_business_units"][0];
    assert_eq!((&counted["version"], &counted["workspace_count"]), (&json!("1.0.0"), &json!(1)), "{usage}");
    let text = usage.to_string();
    assert!(!text.contains(&world.workspace) && !text.contains("private"), "{text}");
    assert_eq!(world.read_as(&token, "module-usage?source=private").await["other_business_units"], json!([]));
}

#[tokio::test]
async fn local_execution_and_a_failed_apply_of_other_versions_make_the_usage_unknown() {
    let world = WorkspaceFixture::new().await;
    plan(&world, "drift", Some(report(SOURCE, "v1"))).await;
    world.run_sql("UPDATE workspaces SET execution_mode = 'local'").await;
    assert_eq!(current(&world, "").await, json!([[], 1]));
    world.run_sql("UPDATE workspaces SET execution_mode = 'remote'").await;
    assert_eq!(current(&world, "").await, json!([["v1"], 0]));

    let run = plan(&world, "apply", Some(report(SOURCE, "v2"))).await;
    assert_eq!(world.post(&format!("approvals/{run}/approve"), json!({})).await.0, StatusCode::OK);
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    assert_eq!(executor.fail("permanent", "quota exceeded").await.0, StatusCode::NO_CONTENT);

    assert_eq!(current(&world, "").await, json!([[], 1]));
}

#[tokio::test]
async fn pages_list_unknown_workspaces_and_those_that_use_a_module_through_an_alias() {
    let world = WorkspaceFixture::new().await;
    let unit = "SELECT id, id, 'tfe.example.com', 'acme' FROM business_units";
    world
        .run_sql(&format!("INSERT INTO host_aliases (id, business_unit_id, host, organization) {unit}"))
        .await;
    plan(&world, "drift", Some(report("tfe.example.com/acme/vpc/aws", "1.0.0"))).await;
    let unknown = world.add_workspace(json!({})).await;
    let path = "module-usage/workspaces?source=default/vpc/aws&limit=1";

    let first = world.read_as(&world.token, path).await;
    let cursor = first["next_cursor"].as_str().unwrap();
    let second = world.read_as(&world.token, &format!("{path}&cursor={cursor}")).await;

    assert_eq!(first["items"][0]["id"], unknown);
    assert!(first["items"][0]["dependencies"].is_null(), "{first}");
    assert_eq!(second["items"][0]["dependencies"][0]["version"], "1.0.0", "{second}");
    assert!(second["next_cursor"].is_null(), "{second}");
}
