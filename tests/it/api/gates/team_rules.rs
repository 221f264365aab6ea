//! Approval rules that name teams, edits of rules, and votes that stop counting.

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::plane::slug;
use plumbline_test_support::polling::{INTERVAL, ensure, poll};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

const NOBODY: &str = "00000000-0000-0000-0000-000000000000";

struct User {
    token: String,
    id: String,
    email: Value,
}

async fn user(world: &WorkspaceFixture, role: Role) -> User {
    let token = world.plane.user(role).await;
    let me = world.plane.call("GET", "/api/v1/me", token.as_str(), None).await.2;
    User { token, id: me["id"].as_str().unwrap().to_owned(), email: me["email"].clone() }
}

async fn send(
    world: &WorkspaceFixture,
    method: &str,
    path: &str,
    body: Option<Value>,
) -> (StatusCode, Value) {
    let (path, headers) = (format!("/api/v1/{path}"), [("if-match", "*")]);
    let (status, _, answer) =
        world.plane.call_with(method, &path, world.token.as_str(), body, &headers).await;
    (status, answer)
}

async fn ok(world: &WorkspaceFixture, method: &str, path: &str, body: Option<Value>) -> Value {
    let (status, answer) = send(world, method, path, body).await;
    assert!(status.is_success(), "{method} {path}: {status} {answer}");
    answer
}

/// Returns the path of the new object, and the object.
async fn create(world: &WorkspaceFixture, place: &str, body: Value) -> (String, Value) {
    let made = ok(world, "POST", place, Some(body)).await;
    (format!("{place}/{}", made["id"].as_str().unwrap()), made)
}

async fn team(world: &WorkspaceFixture, name: &str, members: &[&User]) -> String {
    let members = Vec::from_iter(members.iter().map(|member| &member.email));
    create(world, "teams", json!({ "name": name, "members": members })).await.0
}

async fn rule(world: &WorkspaceFixture, team: &str, approvers_min: u8) -> (String, Value) {
    let body = json!({ "name": team, "risk_min": "no_op", "teams": [team], "approvers_min": approvers_min });
    create(world, "approval-rules", body).await
}

async fn grant_approval(world: &WorkspaceFixture, user: &User, workspace: &str) -> String {
    let body = json!({ "user": user.email, "rights": ["approve"], "selector": { "names": [workspace] } });
    create(world, "grants", body).await.0
}

/// Returns the run's status, or the detail of the refusal.
async fn approve(world: &WorkspaceFixture, user: &User, run: &str) -> String {
    let path = format!("/api/v1/approvals/{run}/approve");
    let (status, _, answer) = world.plane.call("POST", &path, user.token.as_str(), json!({})).await;
    answer[if status.is_success() { "status" } else { "detail" }].as_str().unwrap().to_owned()
}

async fn standing(world: &WorkspaceFixture, run: &str) -> Value {
    ok(world, "GET", &format!("runs/{run}/approvals"), None).await
}

#[tokio::test]
async fn each_of_two_teams_gives_its_own_approval() {
    let world = WorkspaceFixture::new().await;
    let (dba, sre) = (user(&world, Role::Operator).await, user(&world, Role::Operator).await);
    let outsider = user(&world, Role::Operator).await;
    for (name, member) in [("dba", &dba), ("sre", &sre)] {
        team(&world, name, &[member]).await;
        let (_, made) = rule(&world, name, 1).await;
        let shown = json!([made["approvers"], made["users"], made["teams"], made["obstacle"]]);
        assert_eq!(shown, json!([[member.id], [], [name], null]));
    }
    let run = world.planned().await;

    assert!(approve(&world, &outsider, &run).await.contains("requires an approver from team dba"));
    assert_eq!(approve(&world, &sre, &run).await, "awaiting_approval");
    let rules = &standing(&world, &run).await["rules"];
    let missing = json!([rules[0]["missing"], rules[1]["missing"]]);
    assert_eq!(missing, json!(["1 more approval required (from team dba)", null]));
    assert_eq!(approve(&world, &dba, &run).await, "applying");
}

#[tokio::test]
async fn a_vote_stops_counting_with_the_team_the_membership_the_account_or_the_grant() {
    let world = WorkspaceFixture::new().await;
    let (moved, left) = (user(&world, Role::Operator).await, user(&world, Role::Operator).await);
    let (disabled, revoked) = (user(&world, Role::Operator).await, user(&world, Role::Viewer).await);
    let (first, last) = (user(&world, Role::Operator).await, user(&world, Role::Operator).await);
    let dba = team(&world, "dba", &[&moved, &left, &disabled, &revoked, &first, &last]).await;
    let grant = grant_approval(&world, &revoked, "net").await;
    rule(&world, "dba", 2).await;
    let run = world.planned().await;
    let leave = json!({ "remove_memberships": [world.plane.unit("default").await] });

    for (voter, method, path, body, reason) in [
        (&moved, "DELETE", format!("{dba}/members/{}", moved.id), None, "an approver from team dba"),
        (&left, "PATCH", format!("users/{}", left.id), Some(leave), "no longer a member"),
        (&disabled, "POST", format!("users/{}/disable", disabled.id), None, "is disabled"),
        (&revoked, "DELETE", grant, None, "no longer has permission"),
    ] {
        assert_eq!(approve(&world, voter, &run).await, "awaiting_approval", "{reason}");
        assert_eq!(standing(&world, &run).await["rules"][0]["counted"], 1, "{reason}");
        ok(&world, method, &path, body).await;

        let now = standing(&world, &run).await;
        assert_eq!(json!([now["approvals"], now["rules"][0]["counted"]]), json!([[], 0]), "{now}");
        let vote =
            now["uncounted"].as_array().unwrap().iter().find(|vote| vote["user_id"] == voter.id.as_str());
        assert!(vote.unwrap()["reason"].as_str().unwrap().contains(reason), "{now}");
    }
    assert_eq!(approve(&world, &first, &run).await, "awaiting_approval");
    assert_eq!(approve(&world, &last, &run).await, "applying");

    ok(&world, "POST", &format!("users/{}/disable", first.id), None).await;
    assert_eq!(
        standing(&world, &run).await["uncounted"],
        json!([]),
        "the votes of a decided run are history"
    );
}

#[tokio::test]
async fn a_removal_that_commits_during_the_final_approval_prevents_the_apply() {
    const WAITERS: &str = "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";
    let world = WorkspaceFixture::new().await;
    let (removed, last) = (user(&world, Role::Operator).await, user(&world, Role::Operator).await);
    let membership = format!("{}/members/{}", team(&world, "dba", &[&removed, &last]).await, removed.id);
    rule(&world, "dba", 2).await;
    let run = world.planned().await;
    assert_eq!(approve(&world, &removed, &run).await, "awaiting_approval");

    // Both requests stop at their audit entry: first the uncommitted removal, then the approval, which has counted two votes.
    let mut conn = world.plane.db().conn().await.unwrap();
    let barrier = conn.begin().await.unwrap();
    barrier.query("SELECT 1 FROM audit_heads FOR UPDATE", &[]).await.unwrap();
    let approval = async {
        world.plane.until_a_lock_is_waited_for().await;
        approve(&world, &last, &run).await
    };
    let release = async {
        let watcher = world.plane.db().conn().await.unwrap();
        poll(std::time::Duration::from_secs(30), INTERVAL, || async {
            let waiters: i64 = watcher.query_one(WAITERS, &[]).await.unwrap().get(0);
            ensure(waiters == 2, "the requests do not both wait")
        })
        .await;
        barrier.commit().await.unwrap();
    };
    let (_, status, ()) = tokio::join!(ok(&world, "DELETE", &membership, None), approval, release);

    assert_eq!((status.as_str(), world.live_tasks("run_apply").await), ("awaiting_approval", 0));
    let now = standing(&world, &run).await;
    let voters = json!([now["approvals"][0]["user_id"], now["uncounted"][0]["user_id"]]);
    assert_eq!(voters, json!([last.id, removed.id]));
    assert!(!world.audit_actions(&run).await.contains(&"run.approve".to_owned()));
}

#[tokio::test]
async fn an_edit_keeps_the_teams_is_audited_and_needs_another_approval_to_apply() {
    let world = WorkspaceFixture::new().await;
    let dba = user(&world, Role::Operator).await;
    let team = team(&world, "dba", &[&dba]).await;
    let (path, _) = rule(&world, "dba", 2).await;
    let run = world.planned().await;
    assert_eq!(approve(&world, &dba, &run).await, "awaiting_approval");

    let edited = ok(&world, "PATCH", &path, Some(json!({ "approvers_min": 1, "environment": "dev" }))).await;
    assert_eq!(json!([edited["teams"], edited["users"], edited["version"]]), json!([["dba"], [], 2]));
    let entry = ok(&world, "GET", "audit?action=approval_rule.update", None).await["items"][0].clone();
    let of = |side: &str| json!([entry["details"][side]["approvers_min"], entry["details"][side]["teams"]]);
    assert_eq!((of("before"), of("after")), (json!([2, ["dba"]]), json!([1, ["dba"]])));
    assert_eq!(
        (world.status(&run).await.as_str(), world.live_tasks("run_apply").await),
        ("awaiting_approval", 0)
    );
    assert_eq!(approve(&world, &dba, &run).await, "applying");

    let (full_path, outdated) = (format!("/api/v1/{path}"), [("if-match", "\"v1\"")]);
    let stale = world.plane.call_with("PATCH", &full_path, world.token.as_str(), json!({}), &outdated).await;
    assert_eq!(slug(&stale.2), "changed-meanwhile");
    assert_eq!(send(&world, "DELETE", &team, None).await.0, StatusCode::CONFLICT);
    let opened = ok(&world, "PATCH", &path, Some(json!({ "teams": [], "environment": null }))).await;
    assert_eq!(json!([opened["teams"], opened["approvers"], opened["environment"]]), json!([[], [], null]));
    ok(&world, "DELETE", &team, None).await;
}

#[tokio::test]
async fn a_rule_that_cannot_be_met_says_why_and_accepts_nobody_else() {
    let world = WorkspaceFixture::new().await;
    let (operator, viewer) = (user(&world, Role::Operator).await, user(&world, Role::Viewer).await);
    team(&world, "empty", &[]).await;
    team(&world, "dba", &[&operator, &viewer]).await;
    let (path, made) = rule(&world, "empty", 1).await;
    let run = world.planned().await;

    let empty = "team empty has no members";
    assert_eq!(json!([made["approvers"], made["obstacle"]]), json!([[NOBODY], empty]));
    assert_eq!(standing(&world, &run).await["rules"][0]["obstacle"], empty);
    assert!(approve(&world, &operator, &run).await.contains("from team empty"));

    let short = "it requires 2 approvals, but only 1 eligible user can approve; 1 of its users lacks permission to approve";
    grant_approval(&world, &viewer, "other").await;
    let edited = ok(&world, "PATCH", &path, Some(json!({ "teams": ["dba"], "approvers_min": 2 }))).await;
    assert_eq!(edited["obstacle"], short);
    assert_eq!(standing(&world, &run).await["rules"][0]["obstacle"], short);

    grant_approval(&world, &viewer, "net").await;
    assert_eq!(standing(&world, &run).await["rules"][0]["obstacle"], Value::Null);
    world.add_workspace(json!({ "name": "web" })).await;
    let listed = ok(&world, "GET", "approval-rules", None).await;
    assert_eq!(listed["items"][0]["obstacle"], format!("in 1 of its 2 workspaces, {short}"));
}

#[tokio::test]
async fn an_unknown_team_or_class_is_rejected_with_the_valid_values() {
    let world = WorkspaceFixture::new().await;
    let member = user(&world, Role::Operator).await;
    team(&world, "dba", &[&member]).await;
    let (path, mut made) = rule(&world, "dba", 1).await;
    for (field, value, valid) in
        [("teams", json!(["dbs"]), "existing teams: dba"), ("risk_min", json!("fatal"), "stateful_destroy")]
    {
        let mut body = json!({ "name": "new", "risk_min": "destroy" });
        body[field] = value;
        for (method, path) in [("POST", "approval-rules"), ("PATCH", path.as_str())] {
            let (status, problem) = send(&world, method, path, Some(body.clone())).await;
            assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!(field)));
            assert!(problem["detail"].as_str().unwrap().contains(valid), "{problem}");
        }
    }

    // A copy must not turn the team's current members into named users, who would outlast their removal.
    made["name"] = json!("copy");
    let (_, copy) = create(&world, "approval-rules", made).await;
    assert_eq!(json!([copy["teams"], copy["users"]]), json!([["dba"], []]));
}

#[tokio::test]
async fn a_rule_that_matches_no_workspace_says_why() {
    let world = WorkspaceFixture::new().await;
    world.add_workspace(json!({ "name": "web", "environment": "prod" })).await;
    let body = json!({ "name": "prod", "risk_min": "no_op", "environment": "PROD" });
    let (path, made) = create(&world, "approval-rules", body).await;
    assert_eq!(made["mismatch"], "none has the environment PROD (closest in use: prod, dev)");
    assert_eq!(ok(&world, "GET", "approval-rules", None).await["items"][0]["mismatch"], made["mismatch"]);

    let corrected = ok(&world, "PATCH", &path, Some(json!({ "environment": "prod" }))).await;
    assert_eq!(corrected["mismatch"], Value::Null);
    let limited = ok(&world, "PATCH", &path, Some(json!({ "workspace_id": world.workspace }))).await;
    assert_eq!(limited["mismatch"], "workspace net is in environment dev, not prod");

    ok(&world, "DELETE", &format!("workspaces/{}", world.workspace), None).await;
    let log = ok(&world, "GET", "audit?action=workspace.delete", None).await;
    assert_eq!(log["items"][0]["details"]["deleted_approval_rules"], json!(["prod"]));
}

#[tokio::test]
async fn the_user_who_chose_the_inputs_of_a_promoted_plan_is_an_author() {
    let variables = json!([{ "key": "size", "value": "2", "is_secret": false }]);
    for (field, value, is_author) in [
        ("variables", variables, true),
        ("options", json!({ "targets": ["a.b"] }), true),
        ("message", json!("no inputs"), false),
    ] {
        let world = WorkspaceFixture::new().await;
        let planner = user(&world, Role::Operator).await;
        create(&world, "approval-rules", json!({ "name": "two", "risk_min": "no_op", "not_author": true }))
            .await;
        let body = json!({ "workspace_id": world.workspace, "command": "plan", field: value });
        let plan = world.plane.call("POST", "/api/v1/runs", planner.token.as_str(), body).await.2;
        FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await;
        let promote = format!("runs/{}/promote", plan["id"].as_str().unwrap());
        let run = ok(&world, "POST", &promote, Some(json!({}))).await;
        FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await;

        let outcome = approve(&world, &planner, run["id"].as_str().unwrap()).await;
        assert!(outcome.contains(if is_author { "approval rule" } else { "applying" }), "{field}: {outcome}");
    }
}
