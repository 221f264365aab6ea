//! The server's part of a rehearsal, which shares the background slots with drift checks.

use std::time::Duration;

use http::{Method, StatusCode};
use plumbline_core::formats::notices::Notice;
use plumbline_runtime::Function;
use plumbline_test_support::executors::{FakeExecutor, external_report};
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::run_sweeps;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::fleet::{self, dispatch, set_interval, tick};

/// Without drift checks.
async fn fleet(slots: i32, names: &[&str]) -> WorkspaceFixture {
    let world = fleet::fleet(slots, names).await;
    set_interval(&world, 0).await;
    world
}

fn request(name: &str, version: &str) -> Value {
    json!({ "upgrade": { "kind": "provider", "name": name, "version": version } })
}

async fn start(world: &WorkspaceFixture) -> String {
    let (status, started) = world.post("rehearsals", request("hashicorp/aws", "6.46.0")).await;
    assert_eq!(status, StatusCode::ACCEPTED, "{started}");
    format!("rehearsals/{}", started["id"].as_str().unwrap())
}

async fn next(world: &WorkspaceFixture) -> FakeExecutor<'_> {
    dispatch(world).await;
    let executor = FakeExecutor::start(&world.plane).await;
    executor.pin().await;
    executor
}

async fn send(executor: &FakeExecutor<'_>, report: Value) {
    let (status, problem) = executor.call(Method::POST, "rehearsal", report).await;
    assert_eq!(status, StatusCode::NO_CONTENT, "{problem}");
}

fn tried(kind: &str, summary: &str) -> Value {
    let finding = json!({ "kind": kind, "summary": summary, "places": [], "count": 0 });
    json!({ "installation": "succeeded", "findings": [finding] })
}

fn unavailable(why: &str) -> Value {
    let finding = json!({ "kind": "not_compared", "summary": "not installed", "places": [why], "count": 1 });
    json!({ "installation": "failed", "findings": [finding] })
}

/// The status, and each group as `count kind summary`.
async fn report(world: &WorkspaceFixture, path: &str) -> (String, Vec<String>) {
    let report = world.get(path).await.1;
    let line = |group: &Value| {
        format!("{} {} {}", group["workspace_count"], group["kind"], group["summary"]).replace('"', "")
    };
    (
        report["status"].as_str().unwrap().to_owned(),
        report["groups"].as_array().unwrap().iter().map(line).collect(),
    )
}

#[tokio::test]
async fn only_a_report_without_doubt_counts_as_no_new_changes() {
    let mut world = fleet(4, &["a", "b", "c", "d", "e", "f", "g"]).await;
    let path = start(&world).await;
    let same = || tried("no_new_changes", "");

    send(&next(&world).await, same()).await;
    send(&next(&world).await, tried("changes", "db: open")).await;
    send(&next(&world).await, tried("pending_changes", "only a note")).await;
    next(&world).await.fail("permanent", "terraform plan exited with 1").await;
    let doubted = next(&world).await;
    doubted.report_notices(&[Notice::warning("mock_outputs", "This plan uses mock outputs")]).await;
    send(&doubted, same()).await;
    let cancelled = next(&world).await.bundle.run_id;
    world.post(&format!("runs/{cancelled}/cancel"), json!({})).await;
    assert_eq!(report(&world, &path).await.0, "running");
    let overtaken = next(&world).await;
    let (id, launch, bundle) = (overtaken.bundle.workspace_id, overtaken.launch, overtaken.bundle);
    world.workspace = id.to_string();
    world.move_state(2).await;
    send(&FakeExecutor::traded(&world.plane, launch, bundle), same()).await;

    let expected = [
        "1 not_compared an apply or a state change overlapped the plans",
        "1 not_compared the current plan is in doubt",
        "1 not_compared the current plan or its run failed",
        "1 not_compared the executor reported no comparison",
        "1 not_compared the run was cancelled",
        "1 not_compared the state has no resources",
        "1 changes db: open",
        "1 no_new_changes ",
    ];
    assert_eq!(report(&world, &path).await, ("finished".into(), expected.map(String::from).to_vec()));
    assert_eq!(world.get(&path).await.1["headline"], "Compared 2 of 8 workspaces with hashicorp/aws 6.46.0");
    let changed = world.get(&format!("{path}/workspaces?kind=changes")).await.1["items"].take();
    assert_eq!((changed.as_array().unwrap().len(), &changed[0]["name"]), (1, &json!("b")));
}

#[tokio::test]
async fn a_rehearsal_changes_no_view_and_its_runs_cannot_be_reused() {
    let world = fleet(4, &["a", "b"]).await;
    let kept = json!({ "name": "kept", "state_mode": "external" });
    let kept = world.add_workspace(kept).await;
    world.planned().await;
    let of_workspace = |id: &str| ["", "/health"].map(|below| format!("workspaces/{id}{below}"));
    let lists = [
        "workspaces",
        "runs",
        "runs?status=planned",
        "runs?q=main",
        "overview",
        "drift/summary",
        "module-usage",
    ];
    let paths =
        [&of_workspace(&world.workspace)[..], &of_workspace(&kept), &lists.map(String::from)].concat();
    let read = async || {
        let mut all = Vec::new();
        for path in &paths {
            all.push((path.clone(), world.get(path).await.1));
        }
        all
    };
    let before = read().await;
    start(&world).await;

    let planned = next(&world).await;
    assert_eq!(read().await, before, "while it runs");
    send(&planned, tried("replaces", "db: name")).await;
    next(&world).await.fail("permanent", "terraform plan exited with 1").await;
    let external = next(&world).await;
    let (_, verdict) = external.call(Method::POST, "external-state", external_report("app", Some(1))).await;
    assert!(verdict["upload"].is_null() && verdict["problem"].is_null(), "{verdict}");
    send(&external, tried("no_new_changes", "")).await;

    assert_eq!(read().await, before);
    assert_eq!(world.get("runs?trigger=rehearsal").await.1["items"].as_array().unwrap().len(), 3);
    for verb in ["promote", "repeat"] {
        let (status, problem) =
            world.post(&format!("runs/{}/{verb}", planned.bundle.run_id), json!({})).await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{problem}");
    }
}

#[tokio::test]
async fn one_run_tries_the_version_before_the_others_fill_the_background_slots() {
    let world = fleet(8, &["a", "b", "c", "d", "e"]).await;
    let unknown = start(&world).await;
    let first = next(&world).await;
    assert_eq!(world.live_tasks("run_plan").await, 1);
    send(&first, unavailable("no available releases match")).await;
    dispatch(&world).await;
    assert_eq!(
        (report(&world, &unknown).await.0.as_str(), world.live_tasks("run_plan").await),
        ("refused", 0)
    );

    let path = start(&world).await;
    send(&next(&world).await, tried("no_new_changes", "")).await;
    world.run_sql("DELETE FROM tasks").await;
    assert!(tick(&world).await, "a lost dispatch is requested again");
    send(&next(&world).await, unavailable("a pool has no mirror")).await;
    dispatch(&world).await;
    assert_eq!((report(&world, &path).await.0.as_str(), world.live_tasks("run_plan").await), ("running", 2));
    let own = world.trigger("plan").await;
    assert_eq!(FakeExecutor::start(&world.plane).await.bundle.run_id.to_string(), own);

    let (_, cancelled) = world.post(&format!("{path}/cancel"), json!({})).await;
    dispatch(&world).await;
    assert_eq!((&cancelled["status"], &cancelled["pending_count"]), (&json!("cancelled"), &json!(0)));
    assert_eq!(
        (&cancelled["counts"]["no_new_changes"], &cancelled["counts"]["not_compared"]),
        (&json!(1), &json!(5))
    );
    assert_eq!(world.live_tasks("run_plan").await, 1);

    world.plane.advance(Duration::from_secs(91 * 24 * 60 * 60)).await;
    run_sweeps(&world.plane.as_function(Function::Reconciler), &FakeLauncher::default()).await;
    world.run_sql("DO $$ BEGIN ASSERT NOT EXISTS (SELECT FROM rehearsal_workspaces); END $$").await;
}

#[tokio::test]
async fn a_request_that_could_compare_nothing_is_refused() {
    let world = fleet(4, &["a"]).await;
    let run = world.planned().await;
    let usage = json!([{ "kind": "provider", "source": "registry.opentofu.org/hashicorp/aws", "version": "5.100.0" }]);
    world
        .run_sql(&format!(
            "UPDATE runs SET module_usage = '{usage}'; UPDATE workspaces SET module_usage_run_id = '{run}'"
        ))
        .await;
    let mut without_state = request("hashicorp/aws", "6.46.0");
    without_state["selector"] = json!({ "names": ["net"] });
    let mut mistyped = request("hashicorp/aws", "6.46.0");
    mistyped["selector"] = json!({ "names": ["a", "tpyo"] });
    for (request, reason) in [
        (request("hashicorp/aws", "~> 6.0"), "must be an exact version"),
        (request("aws", "6.46.0"), "must be a source address"),
        (request("hashicorp/aws", "5.100.0"), "no selected workspace used another version"),
        (request("acme/aws", "6.46.0"), "no selected workspace used another version"),
        (mistyped, "is named tpyo"),
        (without_state, "the state has no resources"),
    ] {
        let (status, problem) = world.post("rehearsals", request).await;
        assert!(
            status == StatusCode::UNPROCESSABLE_ENTITY && problem.to_string().contains(reason),
            "{problem}"
        );
    }
    let (_, preview) = world.post("rehearsals/preview", request("HashiCorp/aws", "v6.46.0")).await;
    assert_eq!((&preview["workspace_count"], &preview["without_plan_role"]), (&json!(1), &json!(1)));
    assert_eq!(world.get("rehearsals").await.1["items"], json!([]));
}
