//! Looks for drift, with an executor that the test plays: what they say of a workspace, and when they say nothing.

mod additions;
mod evidence;
mod fleet;
mod rehearsals;
mod repairs;
mod reports;
mod verdicts;

use easy_ext::ext;
use http::StatusCode;
use plumbline_core::platform::limits::Limits;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

const CLEAN: &str = r#"{"format_version":"1.2","complete":true,"errored":false,"output_changes":{
    "now":{"actions":["update"],"before":"then","after_unknown":true}}}"#;
const DRIFTED: &str = r#"{"format_version":"1.2","complete":true,"errored":false,"resource_drift":[
    {"address":"terraform_data.a","mode":"managed","change":{"actions":["update"]}}]}"#;

#[ext(DriftExt)]
impl WorkspaceFixture {
    /// What is known of the workspace: status, whether there is a time, and whether it is in doubt.
    async fn drift(&self) -> (String, bool, bool) {
        let (_, workspace) = self.get(&format!("workspaces/{}", self.workspace)).await;
        let status = workspace["drift_status"].as_str().unwrap().to_owned();
        (status, workspace["drift_checked_at"].is_string(), workspace["is_drift_stale"] == json!(true))
    }

    /// A look whose plan is this.
    async fn look(&self, plan: &str) -> Value {
        let id = self.trigger("drift").await;
        let answer = FakeExecutor::start(&self.plane).await.plan(plan).await;
        assert_eq!(answer.0, StatusCode::NO_CONTENT, "{}", answer.1);
        self.run(&id).await
    }

    async fn messages(&self) -> i64 {
        self.plane.count("SELECT count(*) FROM tasks WHERE kind = 'notification'").await
    }
}

/// Queues notifications of these events. No test sends them.
async fn subscribe(world: &WorkspaceFixture, events: &str) {
    let (path, hook) = ("/api/v1/integrations/notification", "https://hooks.example.com/");
    let wanted = json!({ "webhook_url": hook, "events": events });
    let set = world.plane.call_with("PUT", path, world.token.as_str(), wanted, &[("if-match", "*")]).await;
    assert_eq!(set.0, StatusCode::OK, "{}", set.2);
}

async fn execute(world: &WorkspaceFixture, statements: &str) {
    world.plane.db().conn().await.unwrap().batch(statements).await.unwrap();
}

fn is(status: &str, checked: bool, stale: bool) -> (String, bool, bool) {
    (status.to_owned(), checked, stale)
}

#[tokio::test]
async fn a_look_says_whether_things_are_as_the_state_says_and_new_drift_is_told_once() {
    let world = WorkspaceFixture::new().await;
    subscribe(&world, "drifted").await;
    assert_eq!(world.drift().await, is("unknown", false, false));

    let run = world.look(CLEAN).await;
    assert_eq!((&run["status"], &run["has_changes"]), (&json!("planned"), &json!(false)), "{run}");
    assert_eq!((world.drift().await, world.messages().await), (is("clean", true, false), 0));

    let run = world.look(DRIFTED).await;
    assert_eq!((&run["has_changes"], &run["plan_summary"]["drift"]), (&json!(true), &json!(1)), "{run}");
    assert_eq!((world.drift().await, world.messages().await), (is("drifted", true, false), 1));
    world.look(DRIFTED).await;
    assert_eq!(world.messages().await, 1, "it was told already");
    world.look(CLEAN).await;
    world.look(DRIFTED).await;
    assert_eq!(world.messages().await, 2, "it is new again");

    let (_, looks) = world.get("runs?command=drift").await;
    assert_eq!(looks["items"].as_array().unwrap().len(), 5);
    assert_eq!(world.get("runs?command=plan").await.1["items"], json!([]));
    let promote = format!("runs/{}/promote", run["id"].as_str().unwrap());
    assert_eq!(world.post(&promote, json!({})).await.0, StatusCode::CONFLICT, "there is nothing to apply");
}

#[tokio::test]
async fn a_look_that_fails_leaves_the_last_good_result_in_doubt() {
    let world = WorkspaceFixture::new().await;
    world.trigger("drift").await;
    let fail = async || FakeExecutor::start(&world.plane).await.fail("permanent", "no credentials").await.0;
    assert_eq!(fail().await, StatusCode::NO_CONTENT);
    assert_eq!(world.drift().await, is("unknown", false, false), "there is nothing to doubt");
    world.look(CLEAN).await;
    world.trigger("drift").await;
    assert_eq!(fail().await, StatusCode::NO_CONTENT);
    assert_eq!(world.drift().await, is("clean", true, true));
    // A plan that nobody can read is no good look either.
    let id = world.trigger("drift").await;
    let executor = FakeExecutor::start(&world.plane).await;
    executor.pin().await;
    assert_eq!(executor.report_plan("{}", None).await.0, StatusCode::NO_CONTENT);
    assert_eq!(world.run(&id).await["has_changes"], json!(true), "what is unreadable is never nothing");
    assert_eq!(world.drift().await, is("clean", true, true));
    world.look(CLEAN).await;
    assert_eq!(world.drift().await, is("clean", true, false));
}

#[tokio::test]
async fn a_look_during_an_apply_or_at_an_old_state_says_nothing() {
    let world = WorkspaceFixture::new().await;
    world.look(CLEAN).await;
    let (_, apply) = world.applying().await;
    world.look(DRIFTED).await;
    assert_eq!(world.drift().await, is("clean", true, true), "it saw half of a change");
    assert_eq!(apply.apply_done().await.0, StatusCode::NO_CONTENT);
    assert_eq!(world.drift().await, is("clean", true, false), "a full apply leaves no drift");
    world.look(CLEAN).await;
    assert_eq!(world.drift().await, is("clean", true, false));

    world.trigger("drift").await;
    let looking = FakeExecutor::start(&world.plane).await;
    world.move_state(7).await;
    assert_eq!(looking.plan(DRIFTED).await.0, StatusCode::NO_CONTENT);
    assert_eq!(world.drift().await, is("clean", true, true), "it compared with a state that is past");
}

#[tokio::test]
async fn a_look_never_waits_holds_nothing_and_asks_no_gate() {
    let limits = Limits { bcrypt_cost: 4, ..Limits::default() };
    let world =
        WorkspaceFixture::on(plumbline_test_support::plane::TestPlane::start_with(limits, 8).await).await;
    let holder = world.trigger("apply").await;
    let id = world.trigger("drift").await;
    let run = world.run(&id).await;
    assert_eq!((&run["waiting"], &run["status"]), (&json!(null), &json!("pending")), "{run}");
    let (_, workspace) = world.get(&format!("workspaces/{}", world.workspace)).await;
    assert_eq!(workspace["active_run_id"], json!(holder));
    let first = FakeExecutor::start(&world.plane).await;
    let second = FakeExecutor::start(&world.plane).await;
    let looking = if first.bundle.run_id.to_string() == id { first } else { second };
    assert_eq!(looking.bundle.gates.modes, plumbline_core::delivery::gates::GateModes::OFF);
    assert_eq!(looking.plan(CLEAN).await.0, StatusCode::NO_CONTENT);
    let body =
        json!({ "workspace_id": world.workspace, "command": "drift", "options": { "targets": ["a.b"] } });
    let (status, problem) = world.post("runs", body).await;
    assert_eq!(
        (status, &problem["field"]),
        (StatusCode::UNPROCESSABLE_ENTITY, &json!("options")),
        "{problem}"
    );
}
