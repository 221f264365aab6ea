//! Schedules as people make, see and change them.

use std::time::Duration;

use easy_ext::ext;
use http::{HeaderMap, StatusCode};
use plumbline_core::platform::access::Role;
use plumbline_test_support::api::schedules::schedule;
use plumbline_test_support::plane::slug;
use plumbline_test_support::world::{WorkspaceFixture, post};
use serde_json::{Value, json};

#[ext(SchedulesExt)]
impl WorkspaceFixture {
    async fn edit(&self, schedule: &Value, seen: &str, change: Value) -> (StatusCode, HeaderMap, Value) {
        let path = format!("/api/v1/schedules/{}", schedule["id"].as_str().unwrap());
        self.plane.call_with("PATCH", &path, self.token.as_str(), change, &[("if-match", seen)]).await
    }
}

#[tokio::test]
async fn a_schedule_shows_its_next_three_times_and_none_while_it_is_paused() {
    let world = WorkspaceFixture::new().await;
    let made = world.schedule("hourly", json!({ "cron": "0 * * * *", "time_zone": "utc" })).await;
    assert_eq!(made["time_zone"], "UTC");
    let times: Vec<chrono::DateTime<chrono::Utc>> =
        serde_json::from_value(made["next_times"].clone()).unwrap();
    assert_eq!(times.len(), 3);
    assert!(times.windows(2).all(|pair| pair[1] - pair[0] == chrono::TimeDelta::hours(1)), "{times:?}");
    assert_eq!((&made["enabled"], &made["last"]), (&json!(true), &json!(null)));

    let (status, headers, paused) = world.edit(&made, "\"v1\"", json!({ "enabled": false })).await;
    assert_eq!((status, &paused["next_times"]), (StatusCode::OK, &json!([])), "{paused}");
    assert_eq!(headers["etag"], "\"v2\"");
    // Hours go by; what they missed is not made up for.
    world.plane.advance(Duration::from_secs(5 * 3600 + 60)).await;
    let (_, _, resumed) = world.edit(&made, "\"v2\"", json!({ "enabled": true })).await;
    let next: chrono::DateTime<chrono::Utc> =
        serde_json::from_value(resumed["next_times"][0].clone()).unwrap();
    assert!(next > times[2], "{next} comes after now, not after the pause began");
}

#[tokio::test]
async fn an_edit_names_what_it_saw_and_keeps_what_it_does_not_name() {
    let world = WorkspaceFixture::new().await;
    let made = world.schedule("nightly", json!({})).await;
    let other = world.schedule("other", json!({})).await;
    let (status, _, edited) = world.edit(&made, "\"v1\"", json!({ "cron": "30 4 * * *" })).await;
    assert_eq!(status, StatusCode::OK, "{edited}");
    assert_eq!((&edited["name"], &edited["cron"]), (&json!("nightly"), &json!("30 4 * * *")));

    let (status, _, problem) = world.edit(&made, "\"v1\"", json!({ "cron": "@daily" })).await;
    assert_eq!((status, slug(&problem)), (StatusCode::PRECONDITION_FAILED, "changed-meanwhile"));
    let (status, _, problem) = world.edit(&other, "*", json!({ "name": "nightly" })).await;
    assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "schedule-exists"));
    let path = format!("workspaces/{}/schedules", world.workspace);
    let (status, problem) = world.post(&path, schedule("nightly")).await;
    assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "schedule-exists"));

    for list in [path.as_str(), "schedules"] {
        let (_, page) = world.get(list).await;
        let names: Vec<&str> =
            page["items"].as_array().unwrap().iter().map(|one| one["name"].as_str().unwrap()).collect();
        assert_eq!(names, ["other", "nightly"], "{list}: newest first");
    }
}

#[tokio::test]
async fn what_cannot_run_is_refused_by_the_name_of_its_field() {
    let world = WorkspaceFixture::new().await;
    let path = format!("workspaces/{}/schedules", world.workspace);
    for (field, value) in [
        ("name", json!("")),
        ("name", json!("two\nlines")),
        ("command", json!("refresh")),
        ("cron", json!("0 0 30 2 *")),
        ("cron", json!("* * * * *")),
        ("cron", json!("every night")),
        ("cron", json!("0 3 * * * *")),
        ("time_zone", json!("Vienna")),
        ("enabled", json!("yes")),
    ] {
        let mut new = schedule("nightly");
        new[field] = value;
        let (status, problem) = world.post(&path, new.clone()).await;
        assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!(field)), "{new}");
    }
    for n in 0..50 {
        world.schedule(&n.to_string(), json!({})).await;
    }
    let (status, problem) = world.post(&path, schedule("one more")).await;
    assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "too-many-schedules"), "{problem}");
}

#[tokio::test]
async fn whoever_may_not_start_a_run_may_not_have_it_start_by_itself() {
    let world = WorkspaceFixture::new().await;
    let key = |capability: &str| json!({ "name": "k", "capability": capability });
    let (_, plans) = world.post("api-keys", key("plan")).await;
    let plans = plans["token"].as_str().unwrap().to_owned();
    let viewer = world.plane.user(Role::Viewer).await;
    let path = format!("/api/v1/workspaces/{}/schedules", world.workspace);
    let with = |name: &str, command: &str| {
        let mut new = schedule(name);
        new["command"] = command.into();
        new
    };
    for command in ["plan", "drift", "destroy"] {
        assert_eq!(post(&world.plane, &viewer, &path, with(command, command)).await.0, StatusCode::FORBIDDEN);
        let (status, answer) = post(&world.plane, &plans, &path, with(command, command)).await;
        let allowed = if command == "destroy" { StatusCode::FORBIDDEN } else { StatusCode::CREATED };
        assert_eq!(status, allowed, "{command}: {answer}");
    }

    // Neither by an edit, nor may it touch one that destroys.
    let (_, page) = world.get("schedules").await;
    let own = page["items"][0].clone();
    let teardown = world.schedule("teardown", json!({ "command": "destroy" })).await;
    for (schedule, change) in
        [(&own, json!({ "command": "destroy" })), (&teardown, json!({ "enabled": false }))]
    {
        let path = format!("/api/v1/schedules/{}", schedule["id"].as_str().unwrap());
        let any = [("if-match", "*")];
        let answer = world.plane.call_with("PATCH", &path, plans.as_str(), change, &any).await;
        assert_eq!(answer.0, StatusCode::FORBIDDEN, "{}", answer.2);
    }
    let path = format!("/api/v1/schedules/{}", teardown["id"].as_str().unwrap());
    assert_eq!(world.plane.call("DELETE", &path, plans.as_str(), None).await.0, StatusCode::FORBIDDEN);
    assert_eq!(world.again(&teardown).await["version"], 1);
}
