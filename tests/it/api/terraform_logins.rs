//! `terraform login`, as the console and Terraform call it.

use std::time::Duration;

use axum::body::Body;
use http::{Request, StatusCode, header};
use plumbline_core::platform::access::Role;
use plumbline_test_support::api::terraform_logins::{CHALLENGE, VERIFIER, consent, token_form};
use plumbline_test_support::plane::{Answer, PASSWORD, TestPlane, read, slug};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

const LOGINS: &str = "/api/v1/terraform-logins";

/// Logs in with a session. Returns the key's ID and token.
pub(crate) async fn log_in(plane: &TestPlane, session: &str) -> (String, String) {
    let (status, _, issued) = exchange(plane, &approve(plane, session).await).await;
    assert_eq!((status, &issued["token_type"]), (StatusCode::OK, &json!("bearer")), "{issued}");
    let (_, _, own) = plane.call("GET", LOGINS, session, None).await;
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    (text(&own["items"][0]["id"]), text(&issued["access_token"]))
}

async fn approve(plane: &TestPlane, session: &str) -> String {
    let (status, _, consented) = plane.call("POST", LOGINS, session, consent()).await;
    assert_eq!(status, StatusCode::OK, "{consented}");
    token_form(&consented)
}

async fn exchange(plane: &TestPlane, form: &str) -> Answer {
    let request =
        Request::post("/api/oauth/token").header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
    read(plane.send(request.body(Body::from(form.to_owned())).unwrap()).await).await
}

async fn assert_refused(plane: &TestPlane, form: &str, error: &str) {
    let (status, _, body) = exchange(plane, form).await;
    assert_eq!((status, &body["error"]), (StatusCode::BAD_REQUEST, &json!(error)), "{form}");
}

async fn status(plane: &TestPlane, method: &str, path: &str, token: &str) -> StatusCode {
    plane.call(method, path, token, None).await.0
}

#[tokio::test]
async fn a_key_has_its_owners_current_role_for_30_days() {
    let plane = TestPlane::start().await;
    let viewer = plane.user(Role::Viewer).await;
    let (_, key) = log_in(&plane, &viewer).await;

    assert_eq!(status(&plane, "GET", "/api/v1/workspaces", &key).await, StatusCode::OK);
    assert_eq!(status(&plane, "GET", "/api/v1/tasks", &key).await, StatusCode::FORBIDDEN);
    plane.db().conn().await.unwrap().batch("UPDATE memberships SET role = 'admin'").await.unwrap();
    assert_eq!(status(&plane, "GET", "/api/v1/tasks", &key).await, StatusCode::OK);
    assert_eq!(plane.call("POST", LOGINS, key.as_str(), consent()).await.0, StatusCode::FORBIDDEN);
    let (_, _, log) = plane.call("GET", "/api/v1/audit?action=api_key.create", viewer.as_str(), None).await;
    assert_eq!(log["items"].as_array().map(Vec::len), Some(1), "{log}");
    assert!(plane.every_row().await.values().all(|rows| !rows.contains(&key)));

    plane.advance(Duration::from_secs(29 * 24 * 3600)).await;
    assert_eq!(status(&plane, "GET", "/api/v1/workspaces", &key).await, StatusCode::OK);
    plane.advance(Duration::from_secs(24 * 3600)).await;
    assert_eq!(status(&plane, "GET", "/api/v1/workspaces", &key).await, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn a_key_is_revoked_with_its_owners_sessions_and_gets_no_new_token() {
    let plane = TestPlane::start().await;
    let admin = plane.user(Role::Admin).await;
    let (id, bystander) = log_in(&plane, &plane.user(Role::Viewer).await).await;
    for action in ["regenerate", "rotate"] {
        let path = format!("/api/v1/api-keys/{id}/{action}");
        let (status, _, problem) = plane.call("POST", &path, admin.as_str(), json!({})).await;
        assert_eq!((status.as_u16(), &problem["field"]), (422, &json!("id")), "{action}");
    }

    let new = "a new and long passphrase";
    for (method, path, body) in [
        ("POST", "auth/logout-all", None),
        ("PUT", "me/password", Some(json!({ "current_password": PASSWORD, "new_password": new }))),
        ("DELETE", "users/ID/sessions", None),
        ("PUT", "users/ID/password", Some(json!({ "password": new }))),
    ] {
        let owner = plane.user(Role::Viewer).await;
        let (_, key) = log_in(&plane, &owner).await;
        let (_, _, me) = plane.call("GET", "/api/v1/me", owner.as_str(), None).await;
        let caller = if path.contains("ID") { &admin } else { &owner };
        let path = format!("/api/v1/{}", path.replace("ID", me["id"].as_str().unwrap()));
        let (answered, _, answer) = plane.call(method, &path, caller.as_str(), body).await;
        assert!(answered.is_success(), "{path}: {answer}");
        assert_eq!(status(&plane, "GET", "/api/v1/workspaces", &key).await, 401, "{path}");
    }
    assert_eq!(status(&plane, "GET", "/api/v1/workspaces", &bystander).await, StatusCode::OK);
    let (_, _, log) = plane.call("GET", "/api/v1/audit?action=api_key.revoke", admin.as_str(), None).await;
    assert_eq!(log["items"].as_array().map(Vec::len), Some(4), "{log}");
}

#[tokio::test]
async fn a_key_acts_only_in_the_business_unit_of_its_consent() {
    let plane = TestPlane::start().await;
    let session = plane.user(Role::Admin).await;
    let (_, key) = log_in(&plane, &session).await;
    let other = plane.unit("other").await;
    let join = format!(
        "INSERT INTO memberships (user_id, business_unit_id, role) SELECT user_id, '{other}', 'admin' FROM api_keys"
    );
    plane.db().conn().await.unwrap().batch(&join).await.unwrap();

    let path = "/api/v2/organizations/other/workspaces";
    assert_eq!(status(&plane, "GET", path, &session).await, StatusCode::OK);
    assert_eq!(status(&plane, "GET", path, &key).await, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_key_and_its_owners_session_are_one_approver() {
    let world = WorkspaceFixture::new().await;
    let rule = plumbline_test_support::api::gates::approval_rule("two");
    assert_eq!(world.post("approval-rules", rule).await.0, StatusCode::CREATED);
    let run = world.planned().await;
    let plane = &world.plane;
    let (first, second) = (plane.user(Role::Operator).await, plane.user(Role::Operator).await);
    let (first_key, second_key) = (log_in(plane, &first).await.1, log_in(plane, &second).await.1);

    let path = format!("/api/v1/approvals/{run}/approve");
    for (token, expected) in
        [(&first_key, "awaiting_approval"), (&first, "awaiting_approval"), (&second_key, "applying")]
    {
        let (_, _, answer) = plane.call("POST", &path, token.as_str(), json!({})).await;
        assert_eq!(world.get(&format!("runs/{run}")).await.1["status"], expected, "{answer}");
    }
}

#[tokio::test]
async fn only_the_announced_request_gets_a_code() {
    let plane = TestPlane::start().await;
    let viewer = plane.user(Role::Viewer).await;
    for (field, value) in [
        ("client_id", "other"),
        ("response_type", "token"),
        ("state", ""),
        ("code_challenge_method", "plain"),
        ("code_challenge", "short"),
        ("redirect_uri", "http://localhost:9999/login"),
        ("redirect_uri", "http://localhost:10011/login"),
        ("redirect_uri", "http://localhost:10000/other"),
        ("redirect_uri", "http://localhost:10000@example.com/login"),
        ("redirect_uri", "https://example.com:10000/login"),
    ] {
        let mut body = consent();
        body[field] = json!(value);
        let (status, _, problem) = plane.call("POST", LOGINS, viewer.as_str(), body).await;
        assert_eq!((status.as_u16(), &problem["field"]), (422, &json!(field)), "{value}");
    }
}

#[tokio::test]
async fn a_code_has_one_attempt() {
    let plane = TestPlane::start().await;
    let viewer = plane.user(Role::Viewer).await;
    for (right, wrong) in [(VERIFIER, CHALLENGE), ("10003/", "10004/"), ("=terraform-cli", "=other")] {
        let form = approve(&plane, &viewer).await;
        assert_refused(&plane, &form.replace(right, wrong), "invalid_grant").await;
        assert_refused(&plane, &form, "invalid_grant").await;
    }

    let form = approve(&plane, &viewer).await;
    assert_refused(&plane, "{}", "invalid_request").await;
    assert_refused(&plane, &form.replace("authorization_code", "password"), "unsupported_grant_type").await;
    let (first, second) = tokio::join!(exchange(&plane, &form), exchange(&plane, &form));
    let mut statuses = [first.0, second.0];
    statuses.sort();
    assert_eq!(statuses, [StatusCode::OK, StatusCode::BAD_REQUEST]);
}

#[tokio::test]
async fn a_code_ends_with_its_time_its_session_a_restore_and_its_membership() {
    let plane = TestPlane::start().await;
    let viewer = plane.user(Role::Viewer).await;
    let form = approve(&plane, &viewer).await;
    plane.advance(Duration::from_secs(5 * 60)).await;
    assert_refused(&plane, &form, "invalid_grant").await;

    let form = approve(&plane, &viewer).await;
    assert!(status(&plane, "POST", "/api/v1/auth/logout-all", &viewer).await.is_success());
    assert_refused(&plane, &form, "invalid_grant").await;

    let form = approve(&plane, &plane.user(Role::Viewer).await).await;
    plumbline_test_support::api::restores::recover(&plane).await;
    assert_refused(&plane, &form, "invalid_grant").await;

    let form = approve(&plane, &plane.user(Role::Viewer).await).await;
    plane.db().conn().await.unwrap().batch("DELETE FROM memberships").await.unwrap();
    assert_refused(&plane, &form, "invalid_grant").await;
}

#[tokio::test]
async fn users_list_and_revoke_only_their_own_logins_and_have_at_most_20() {
    let plane = TestPlane::start().await;
    let (viewer, admin) = (plane.user(Role::Viewer).await, plane.user(Role::Admin).await);
    let made = plane.call("POST", "/api/v1/api-keys", admin.as_str(), json!({ "name": "ci" })).await;
    assert_eq!(made.0, StatusCode::CREATED);
    for _ in 0..19 {
        log_in(&plane, &viewer).await;
    }
    let (id, key) = log_in(&plane, &viewer).await;
    let (_, _, problem) = plane.call("POST", LOGINS, viewer.as_str(), consent()).await;
    assert_eq!(slug(&problem), "too-many-logins");

    let path = format!("{LOGINS}/{id}");
    assert_eq!(plane.call("GET", LOGINS, admin.as_str(), None).await.2["items"], json!([]));
    assert_eq!(status(&plane, "DELETE", &path, &admin).await, StatusCode::NOT_FOUND);
    assert_eq!(status(&plane, "DELETE", &path, &viewer).await, StatusCode::NO_CONTENT);
    assert_eq!(status(&plane, "GET", "/api/v1/workspaces", &key).await, StatusCode::UNAUTHORIZED);
    log_in(&plane, &viewer).await;
}
