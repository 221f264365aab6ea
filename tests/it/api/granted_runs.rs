//! What a grant allows where it depends on the request, and when it stops allowing it.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::delivery::schedules::sweeps::start_due;
use plumbline_core::platform::access::Role;
use plumbline_runtime::Function;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::plane::slug;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

const HOUR: Duration = Duration::from_secs(3600);
const SETS_A_VALUE: &str = r#"{"format_version":"1.2","complete":true,"errored":false,"resource_changes":[
    {"address":"terraform_data.a","mode":"managed","type":"terraform_data","name":"a",
     "change":{"actions":["create"],"before":null,"after":{"input":"planned-value"},"after_unknown":{},
               "before_sensitive":false,"after_sensitive":{}}}]}"#;

struct Viewer<'w> {
    world: &'w WorkspaceFixture,
    token: String,
    id: String,
    email: String,
}

impl<'w> Viewer<'w> {
    async fn new(world: &'w WorkspaceFixture) -> Self {
        let token = world.plane.user(Role::Viewer).await;
        let me = world.read_as(&token, "me").await;
        Self { world, token, id: id(&me), email: me["email"].as_str().unwrap().to_owned() }
    }

    async fn with(world: &'w WorkspaceFixture, right: &str) -> Self {
        let viewer = Self::new(world).await;
        grant(world, ("user", &viewer.id), right).await;
        viewer
    }

    /// The body of a request that must succeed.
    async fn ok(&self, method: &str, path: &str, body: impl Into<Option<Value>>) -> Value {
        let (status, answer) = self.call(method, path, body.into()).await;
        assert!(status.is_success() || status.is_redirection(), "{method} {path}: {status} {answer}");
        answer
    }

    /// Requires a 403 whose detail contains `names`.
    async fn refused(&self, method: &str, path: &str, body: impl Into<Option<Value>>, names: &str) {
        let (status, problem) = self.call(method, path, body.into()).await;
        assert_eq!((status, slug(&problem)), (StatusCode::FORBIDDEN, "forbidden"), "{path}: {problem}");
        assert!(problem["detail"].as_str().unwrap().contains(names), "{path}: {problem}");
        let names_grant = problem["detail"].as_str().unwrap().contains("plumb access explain");
        assert_eq!(problem["grantable"] == true, names_grant, "{path}: {problem}");
        assert!(!names_grant || problem["required_role"].is_null(), "{path}: {problem}");
    }

    async fn call(&self, method: &str, path: &str, body: Option<Value>) -> (StatusCode, Value) {
        let (path, token) = (format!("/api/v1/{path}"), self.token.as_str());
        let answer = self.world.plane.call_with(method, &path, token, body, &[("if-match", "*")]).await;
        (answer.0, answer.2)
    }
}

fn id(value: &Value) -> String {
    value["id"].as_str().unwrap().to_owned()
}

/// Grants a right on the fixture's workspace, and returns the grant's path.
async fn grant(world: &WorkspaceFixture, (kind, who): (&str, &str), right: &str) -> String {
    let new = json!({ kind: who, "rights": [right], "selector": { "names": ["net"] } });
    let (status, created) = world.post("grants", new).await;
    assert_eq!(status, StatusCode::CREATED, "{created}");
    format!("grants/{}", id(&created))
}

async fn delete(world: &WorkspaceFixture, path: &str) {
    let answer = world.plane.call("DELETE", &format!("/api/v1/{path}"), world.token.as_str(), None).await;
    assert_eq!(answer.0, StatusCode::NO_CONTENT, "{}", answer.2);
}

fn run(world: &WorkspaceFixture, command: &str) -> Value {
    json!({ "workspace_id": world.workspace, "command": command })
}

fn with(mut body: Value, field: &str, value: Value) -> Value {
    body[field] = value;
    body
}

fn allowed_actions(run: &Value) -> Vec<&str> {
    let actions = run["actions"].as_object().unwrap().iter();
    let mut names: Vec<_> =
        actions.filter(|one| one.1["allowed"] == true).map(|one| one.0.as_str()).collect();
    names.sort_unstable();
    names
}

#[tokio::test]
async fn plan_covers_plan_only_runs_with_their_values_and_nothing_that_applies() {
    let world = WorkspaceFixture::new().await;
    let (planner, viewer) = (Viewer::with(&world, "plan").await, Viewer::new(&world).await);
    let plan = id(&planner.ok("POST", "runs", with(run(&world, "plan"), "branch", json!("feature"))).await);
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(SETS_A_VALUE).await.0, StatusCode::NO_CONTENT);

    let changes = format!("runs/{plan}/plan/changes");
    assert!(planner.ok("GET", &changes, None).await.to_string().contains("planned-value"));
    assert!(!viewer.ok("GET", &changes, None).await.to_string().contains("planned-value"));
    planner.refused("GET", &format!("runs/{plan}/artifacts/plan_json"), None, "grant of read_state").await;
    let comment = planner.ok("POST", &format!("runs/{plan}/comments"), json!({ "text": "ready" })).await;
    planner.ok("DELETE", &format!("runs/{plan}/comments/{}", id(&comment)), None).await;
    let again = id(&planner.ok("POST", &format!("runs/{plan}/repeat"), json!({})).await);
    planner.ok("POST", &format!("runs/{again}/cancel"), json!({})).await;

    for command in ["apply", "destroy"] {
        planner.refused("POST", "runs", run(&world, command), "grant of apply on").await;
    }
    let apply = world.trigger("apply").await;
    planner.refused("POST", &format!("runs/{apply}/cancel"), json!({}), "grant of apply on").await;
    viewer.refused("GET", &format!("runs/{plan}/plan/text"), None, "plumb access explain").await;
}

#[tokio::test]
async fn read_state_covers_unredacted_artifacts_and_no_logs() {
    let world = WorkspaceFixture::new().await;
    let (reader, run) = (Viewer::with(&world, "read_state").await, world.planned().await);
    reader.ok("GET", &format!("runs/{run}/artifacts/plan_json?redirect=false"), None).await;
    reader.refused("GET", &format!("runs/{run}/artifacts/log-1"), None, "plan or apply or approve").await;
}

#[tokio::test]
async fn apply_starts_and_approve_decides_and_neither_does_both() {
    let world = WorkspaceFixture::new().await;
    let (applier, approver) = (Viewer::with(&world, "apply").await, Viewer::with(&world, "approve").await);
    let started = id(&applier.ok("POST", "runs", run(&world, "apply")).await);
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(SETS_A_VALUE).await.0, StatusCode::NO_CONTENT);

    let seen = applier.ok("GET", &format!("runs/{started}"), None).await;
    assert_eq!(allowed_actions(&seen), ["cancel", "comment"]);
    assert!(seen["actions"]["approve"]["reason"].as_str().unwrap().contains("grant of approve"), "{seen}");
    let seen = approver.ok("GET", &format!("runs/{started}"), None).await;
    assert_eq!(allowed_actions(&seen), ["approve", "comment", "reject"]);

    let (approve, emergency) = (format!("approvals/{started}/approve"), json!("outage"));
    applier.refused("POST", &approve, json!({}), "grant of approve").await;
    applier
        .refused("POST", "runs", with(run(&world, "apply"), "break_glass", emergency.clone()), "admin")
        .await;
    approver.refused("POST", &approve, json!({ "break_glass": emergency }), "admin").await;
    assert_eq!(approver.ok("POST", &approve, json!({})).await["status"], "applying");
}

#[tokio::test]
async fn approving_an_empty_plan_in_advance_needs_the_approve_right() {
    let world = WorkspaceFixture::new().await;
    let applier = Viewer::with(&world, "apply").await;
    let automatic = with(run(&world, "apply"), "auto_approve_if_no_changes", json!(true));
    applier.refused("POST", "runs", automatic.clone(), "grant of apply and approve").await;

    let original = id(&world.post("runs", automatic).await.1);
    applier.ok("POST", &format!("runs/{original}/cancel"), json!({})).await;
    let repeat = format!("runs/{original}/repeat");
    assert_eq!(applier.ok("POST", &repeat, json!({})).await["auto_approve_if_no_changes"], false);
    grant(&world, ("user", &applier.id), "approve").await;
    assert_eq!(applier.ok("POST", &repeat, json!({})).await["auto_approve_if_no_changes"], true);
}

#[tokio::test]
async fn removing_a_team_member_or_a_grant_takes_effect_on_the_next_request() {
    let world = WorkspaceFixture::new().await;
    let (leaver, stayer) = (Viewer::new(&world).await, Viewer::new(&world).await);
    let team = json!({ "name": "network", "members": [leaver.email, stayer.email] });
    let (status, team) = world.post("teams", team).await;
    assert_eq!(status, StatusCode::CREATED, "{team}");
    let granted = grant(&world, ("team", "network"), "plan").await;
    leaver.ok("POST", "runs", run(&world, "plan")).await;

    delete(&world, &format!("teams/{}/members/{}", id(&team), leaver.id)).await;
    leaver.refused("POST", "runs", run(&world, "plan"), "grant of plan").await;
    stayer.ok("POST", "runs", run(&world, "plan")).await;

    delete(&world, &granted).await;
    stayer.refused("POST", "runs", run(&world, "plan"), "grant of plan").await;
}

#[tokio::test]
async fn a_schedule_pauses_when_the_grant_that_allowed_it_ends_until_another_user_takes_it_over() {
    let world = WorkspaceFixture::new().await;
    let planner = Viewer::new(&world).await;
    let granted = grant(&world, ("user", &planner.id), "plan").await;
    let new = json!({ "name": "hourly", "cron": "0 * * * *", "command": "plan" });
    let schedules = format!("workspaces/{}/schedules", world.workspace);
    let schedule = planner.ok("POST", &schedules, new.clone()).await;
    let path = format!("schedules/{}", id(&schedule));
    planner.refused("POST", &schedules, with(new, "command", json!("destroy")), "grant of apply on").await;
    planner.refused("PATCH", &path, json!({ "command": "destroy" }), "grant of apply on").await;
    let after_an_hour = async || {
        world.plane.advance(HOUR).await;
        assert_eq!(start_due(&world.plane.as_function(Function::Reconciler)).await.unwrap(), 1);
        world.again(&schedule).await
    };

    let fired = after_an_hour().await;
    let first = fired["last"]["run_id"].as_str().unwrap();
    assert_eq!(world.post(&format!("runs/{first}/cancel"), json!({})).await.0, StatusCode::OK);

    delete(&world, &granted).await;
    let paused = after_an_hour().await;
    assert_eq!(paused["enabled"], false, "{paused}");
    assert!(paused["last"]["refusal"].as_str().unwrap().starts_with("paused"), "{paused}");

    let admin = Viewer { token: world.token.clone(), ..planner };
    admin.ok("PATCH", &path, json!({ "enabled": true })).await;
    let resumed = after_an_hour().await;
    assert!(resumed["last"]["run_id"].as_str().is_some_and(|run| run != first), "{resumed}");
}

#[tokio::test]
async fn a_grant_changes_only_the_schedules_that_a_grant_allowed() {
    let world = WorkspaceFixture::new().await;
    let (planner, teammate) = (Viewer::with(&world, "plan").await, Viewer::with(&world, "plan").await);
    let schedules = format!("workspaces/{}/schedules", world.workspace);
    let new = |name: &str| json!({ "name": name, "cron": "@hourly", "command": "drift" });
    let of_admin = format!("schedules/{}", id(&world.post(&schedules, new("admin")).await.1));
    let of_planner = format!("schedules/{}", id(&planner.ok("POST", &schedules, new("own")).await));
    let yearly = json!({ "cron": "@yearly" });

    planner.refused("PATCH", &of_admin, yearly.clone(), "a grant cannot change it").await;
    planner.refused("DELETE", &of_admin, None, "a grant cannot change it").await;
    assert_eq!(world.get(&of_admin).await.1["cron"], "@hourly");
    teammate.ok("PATCH", &of_planner, yearly).await;
    planner.ok("DELETE", &of_planner, None).await;
}

#[tokio::test]
async fn edit_variables_reveals_no_secret_and_reaches_no_other_owner() {
    let world = WorkspaceFixture::new().await;
    let editor = Viewer::with(&world, "edit_variables").await;
    let own = format!("workspaces/{}/variables", world.workspace);
    let other = format!("workspaces/{}/variables", world.add_workspace(json!({})).await);
    let secret = json!({ "key": "token", "value": "a-long-planted-secret", "is_secret": true });

    for owner in ["variables", &other] {
        let path = format!("{own}/{}", id(&world.post(owner, secret.clone()).await.1));
        for (method, body) in [("PATCH", Some(json!({ "value": "changed" }))), ("DELETE", None)] {
            assert_eq!(
                editor.call(method, &path, body).await.0,
                StatusCode::NOT_FOUND,
                "{method} of {owner}"
            );
        }
    }
    let path = format!("{own}/{}", id(&world.post(&own, secret).await.1));
    let (status, problem) = editor.call("PATCH", &path, Some(json!({ "is_secret": false }))).await;
    assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{problem}");
    let edited = editor.ok("PATCH", &path, json!({ "description": "API token" })).await;
    assert!(!edited.to_string().contains("planted"), "{edited}");
}
