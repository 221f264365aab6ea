//! Who must approve what.

use std::time::Duration;

use easy_ext::ext;
use http::StatusCode;
use plumbline_core::formats::plans::RiskClass;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::api::gates::approval_rule;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor, NO_CHANGES};
use plumbline_test_support::plane::slug;
use plumbline_test_support::world::{WorkspaceFixture, post};
use serde_json::{Value, json};

#[ext(ApprovalsExt)]
impl WorkspaceFixture {
    async fn rule(&self, rule: Value) -> String {
        let (status, made) = self.post("approval-rules", rule).await;
        assert_eq!(status, StatusCode::CREATED, "{made}");
        made["id"].as_str().unwrap().to_owned()
    }

    async fn approve_as(&self, token: &str, run: &str) -> (StatusCode, Value) {
        post(&self.plane, token, &format!("/api/v1/approvals/{run}/approve"), json!({})).await
    }

    async fn planned_at(&self, risk: RiskClass) -> String {
        let run = self.trigger("apply").await;
        let executor = FakeExecutor::start(&self.plane).await;
        executor.pin().await;
        executor.upload_plan(ADDS_ONE).await;
        let summary = plumbline_core::delivery::runs::summarise(ADDS_ONE.as_bytes()).ok();
        let (status, answer) = executor.plan_done_at(ADDS_ONE, summary, Some(risk)).await;
        assert_eq!(status, StatusCode::NO_CONTENT, "{answer}");
        assert_eq!(self.run(&run).await["risk"], risk.as_str());
        run
    }

    async fn me(&self, token: &str) -> Value {
        self.plane.call("GET", "/api/v1/me", token, None).await.2["id"].clone()
    }
}

#[tokio::test]
async fn two_people_are_two_people_however_often_one_of_them_clicks() {
    let world = WorkspaceFixture::new().await;
    world.rule(approval_rule("two")).await;
    let run = world.planned().await;
    let second = world.plane.user(Role::Operator).await;
    for _ in 0..3 {
        let (status, waits) = world.approve_as(&world.token, &run).await;
        assert_eq!((status, &waits["status"]), (StatusCode::OK, &json!("awaiting_approval")), "{waits}");
    }
    // By another credential it is the same person.
    let key = world.plane.call(
        "POST",
        "/api/v1/api-keys",
        world.token.as_str(),
        json!({ "name": "k", "capability": "apply" }),
    );
    let key = key.await.2["token"].as_str().unwrap().to_owned();
    assert_eq!(world.approve_as(&key, &run).await.1["status"], "awaiting_approval");
    let (_, standing) = world.get(&format!("runs/{run}/approvals")).await;
    assert_eq!(standing["approvals"].as_array().unwrap().len(), 1, "{standing}");
    assert_eq!((&standing["rules"][0]["counted"], &standing["rules"][0]["needed"]), (&json!(1), &json!(2)));
    let (status, goes_on) = world.approve_as(&second, &run).await;
    assert_eq!((status, &goes_on["status"]), (StatusCode::OK, &json!("applying")), "{goes_on}");
}

#[tokio::test]
async fn twenty_people_who_approve_at_once_start_one_apply() {
    let world = WorkspaceFixture::new().await;
    let rule = json!({ "name": "ten", "risk_min": "no_op", "approvers_min": 10 });
    world.rule(rule).await;
    let run = world.planned().await;
    let mut people = Vec::new();
    for _ in 0..20 {
        people.push(world.plane.user(Role::Operator).await);
    }
    let all = futures::future::join_all(people.iter().map(|token| world.approve_as(token, &run))).await;
    let waiting =
        all.iter().filter(|(status, run)| *status == StatusCode::OK && run["status"] == "awaiting_approval");
    let late = all.iter().filter(|(status, _)| *status == StatusCode::CONFLICT);
    assert!(waiting.count() <= 9 && late.count() == 10, "{all:?}");
    assert_eq!((world.status(&run).await.as_str(), world.live_tasks("run_apply").await), ("applying", 1));
}

#[tokio::test]
async fn a_rule_counts_only_whom_it_names_and_never_the_author_where_it_says_so() {
    let world = WorkspaceFixture::new().await;
    let named = world.plane.user(Role::Operator).await;
    let other = world.plane.user(Role::Operator).await;
    let author = json!({ "name": "not the author", "risk_min": "no_op", "not_author": true });
    let author = world.rule(author).await;
    let run = world.planned().await;
    let (status, problem) = world.approve_as(&world.token, &run).await;
    assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "approval-not-counted"), "{problem}");
    assert!(problem["detail"].as_str().unwrap().contains("not the author"), "{problem}");
    let path = format!("/api/v1/approval-rules/{author}");
    assert_eq!(world.plane.call("DELETE", &path, world.token.as_str(), None).await.0, StatusCode::NO_CONTENT);
    let people = json!({ "name": "people", "risk_min": "no_op", "approvers": [world.me(&named).await] });
    world.rule(people).await;
    for token in [&world.token, &other] {
        assert_eq!(slug(&world.approve_as(token, &run).await.1), "approval-not-counted");
    }
    assert_eq!(world.approve_as(&named, &run).await.1["status"], "applying");
}

#[tokio::test]
async fn rules_hold_for_the_risk_the_place_and_the_hours_that_they_name() {
    let world = WorkspaceFixture::new().await;
    // The clock of a plane stands where the machine's does: the window is built around it.
    let conn = world.plane.db().conn().await.unwrap();
    let now = conn
        .query_one("SELECT (extract(isodow FROM plumbline_now() AT TIME ZONE 'Asia/Tokyo'))::integer", &[]);
    let today = now.await.unwrap().get::<_, i32>(0);
    drop(conn);
    let days = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
    let in_three_days = days[usize::try_from(today + 2).unwrap() % 7];
    let hours = json!({ "days": [in_three_days], "from": "00:00", "to": "23:59", "zone": "Asia/Tokyo" });
    for (rule, risk, holds) in [
        (json!({ "name": "r", "risk_min": "destroy", "approvers_min": 2 }), RiskClass::Replace, false),
        (json!({ "name": "r", "risk_min": "destroy", "approvers_min": 2 }), RiskClass::Destroy, true),
        (
            json!({ "name": "r", "risk_min": "no_op", "approvers_min": 2, "environment": "prod" }),
            RiskClass::Destroy,
            false,
        ),
        (
            json!({ "name": "r", "risk_min": "no_op", "approvers_min": 2, "environment": "dev" }),
            RiskClass::Additive,
            true,
        ),
        (
            json!({ "name": "r", "risk_min": "no_op", "approvers_min": 2, "workspace_id": world.workspace }),
            RiskClass::Additive,
            true,
        ),
        (json!({ "name": "r", "risk_min": "no_op", "window": hours }), RiskClass::Additive, true),
    ] {
        let id = world.rule(rule.clone()).await;
        let run = world.planned_at(risk).await;
        let (status, answer) = world.approve_as(&world.token, &run).await;
        let went_on = status == StatusCode::OK && answer["status"] == "applying";
        assert_eq!(went_on, !holds, "{rule} {risk}: {answer}");
        if went_on {
            let apply = FakeExecutor::start(&world.plane).await;
            assert_eq!(apply.begin_apply().await.0, StatusCode::NO_CONTENT);
            assert_eq!(apply.apply_done().await.0, StatusCode::NO_CONTENT);
        } else {
            assert_eq!(world.post(&format!("runs/{run}/cancel"), json!({})).await.0, StatusCode::OK);
        }
        let path = format!("/api/v1/approval-rules/{id}");
        world.plane.call("DELETE", &path, world.token.as_str(), None).await;
    }
}

#[tokio::test]
async fn an_emergency_needs_an_admin_and_a_reason_and_no_second_person() {
    let world = WorkspaceFixture::new().await;
    world.rule(approval_rule("two")).await;
    let run = world.planned().await;
    let path = format!("/api/v1/approvals/{run}/approve");
    let emergency = json!({ "break_glass": "the site is down" });
    let operator = world.plane.user(Role::Operator).await;
    assert_eq!(post(&world.plane, &operator, &path, emergency.clone()).await.0, StatusCode::FORBIDDEN);
    // What an emergency never opens: another plan than the one that was seen, and a state that has moved.
    let mut other_plan = emergency.clone();
    other_plan["digest"] = json!("ab".repeat(32));
    assert_eq!(slug(&post(&world.plane, &world.token, &path, other_plan).await.1), "digest-mismatch");
    let (status, approved) = post(&world.plane, &world.token, &path, emergency.clone()).await;
    assert_eq!((status, &approved["status"]), (StatusCode::OK, &json!("applying")), "{approved}");
    assert!(world.audit_actions(&run).await.contains(&"run.break_glass".to_owned()));
    let apply = FakeExecutor::start(&world.plane).await;
    apply.begin_apply().await;
    apply.apply_done().await;
    let stale = world.planned().await;
    world.move_state(9).await;
    let path = format!("/api/v1/approvals/{stale}/approve");
    assert_eq!(slug(&post(&world.plane, &world.token, &path, emergency).await.1), "stale-plan");
}

#[tokio::test]
async fn approvals_go_with_their_plan_and_an_empty_plan_needs_none() {
    let world = WorkspaceFixture::new().await;
    world.rule(approval_rule("two")).await;
    let run = world.planned().await;
    assert_eq!(world.approve_as(&world.token, &run).await.1["status"], "awaiting_approval");
    world.plane.advance(world.plane.deps.limits.plan_age + Duration::from_secs(1)).await;
    let later = world.plane.user(Role::Admin).await;
    assert_eq!(slug(&world.approve_as(&later, &run).await.1), "plan-expired");
    let world = WorkspaceFixture { token: later, ..world };
    assert_eq!(world.post(&format!("runs/{run}/cancel"), json!({})).await.0, StatusCode::OK);
    let body = json!({ "workspace_id": world.workspace, "command": "apply",
                       "auto_approve_if_no_changes": true, "auto_approve_skip_apply": true });
    let (_, empty) = world.post("runs", body).await;
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(NO_CHANGES).await.0, StatusCode::NO_CONTENT);
    assert_eq!(world.status(empty["id"].as_str().unwrap()).await, "applied");
}
