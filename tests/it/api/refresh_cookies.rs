//! The refresh cookie of browser sessions.

use std::time::Duration;

use http::{HeaderMap, StatusCode, header};
use plumbline_core::platform::limits::Limits;
use plumbline_test_support::plane::{ADMIN_EMAIL, Answer, PASSWORD, TestPlane, slug};
use serde_json::json;

const TOKEN: &str = "/api/v1/auth/token";
const REFRESH: &str = "/api/v1/auth/refresh";
const LOGOUT: &str = "/api/v1/auth/logout";
/// The public URL of a test plane.
const OWN: (&str, &str) = ("origin", "http://127.0.0.1:9");
const CLEARED: &str = "plumbline_refresh_9=; Path=/api/v1/auth; Max-Age=0; HttpOnly; SameSite=Strict";

async fn start() -> TestPlane {
    let plane = TestPlane::start().await;
    plane.admin_token().await;
    plane
}

async fn sign_in(plane: &TestPlane, headers: &[(&str, &str)]) -> Answer {
    let body = json!({ "email": ADMIN_EMAIL, "password": PASSWORD, "cookie": true });
    plane.call_with("POST", TOKEN, None, body, headers).await
}

async fn refresh(plane: &TestPlane, cookie: &str) -> Answer {
    plane.call_with("POST", REFRESH, None, json!({ "cookie": true }), &[OWN, ("cookie", cookie)]).await
}

fn set_cookie(headers: &HeaderMap) -> Option<&str> {
    headers.get(header::SET_COOKIE).map(|value| value.to_str().unwrap())
}

/// What a browser sends back.
fn cookie(headers: &HeaderMap) -> String {
    set_cookie(headers).unwrap().split(';').next().unwrap().to_owned()
}

#[tokio::test]
async fn the_refresh_token_travels_only_in_the_cookie_and_rotates() {
    let plane = start().await;
    let (status, headers, pair) = sign_in(&plane, &[OWN]).await;
    assert_eq!((status, &pair["refresh_token"]), (StatusCode::OK, &json!("")), "{pair}");
    let first = cookie(&headers);
    assert!(first.starts_with("plumbline_refresh_9=plr_"), "{first}");
    let expected = format!("{first}; Path=/api/v1/auth; Max-Age=2592000; HttpOnly; SameSite=Strict");
    assert_eq!(set_cookie(&headers), Some(expected.as_str()));

    let (status, headers, pair) = refresh(&plane, &format!("plumbline_refresh_90=other; {first}; a=b")).await;
    assert_eq!((status, &pair["refresh_token"]), (StatusCode::OK, &json!("")), "{pair}");
    let second = cookie(&headers);
    assert_ne!(second, first);
    assert_eq!(plane.call("GET", "/api/v1/me", pair["access_token"].as_str(), None).await.0, StatusCode::OK);
    let by_cookie = plane.call_with("GET", "/api/v1/me", None, None, &[("cookie", second.as_str())]).await;
    assert_eq!(by_cookie.0, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn a_client_that_does_not_ask_for_the_cookie_neither_gets_nor_uses_it() {
    let plane = start().await;
    let body = json!({ "email": ADMIN_EMAIL, "password": PASSWORD });
    let (status, headers, pair) =
        plane.call_with("POST", TOKEN, None, body, &[("origin", "https://other.test")]).await;
    assert_eq!((status, set_cookie(&headers)), (StatusCode::OK, None));
    assert!(pair["refresh_token"].as_str().unwrap().starts_with("plr_"));

    let kept = cookie(&sign_in(&plane, &[OWN]).await.1);
    let (status, _, problem) =
        plane.call_with("POST", REFRESH, None, json!({}), &[OWN, ("cookie", kept.as_str())]).await;
    assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!("refresh_token")));
}

#[tokio::test]
async fn the_name_and_secure_attribute_follow_the_origin_in_the_browser() {
    let mut plane = start().await;
    for (public_url, origin, host, name, is_secure) in [
        ("https://plumbline.test", "https://plumbline.test", "internal:8080", "plumbline_refresh", true),
        (
            "https://plumbline.test",
            "http://localhost:8080",
            "localhost:8080",
            "plumbline_refresh_8080",
            false,
        ),
        ("http://plumbline.test", "http://plumbline.test", "plumbline.test", "plumbline_refresh", false),
        ("http://127.0.0.1:8080", "http://localhost:5173", "localhost:5173", "plumbline_refresh_5173", false),
    ] {
        plane.deps.public_url = public_url.into();
        let (status, headers, body) = sign_in(&plane, &[("origin", origin), ("host", host)]).await;
        assert_eq!(status, StatusCode::OK, "{origin}: {body}");
        let set = set_cookie(&headers).unwrap();
        assert_eq!((set.split('=').next(), set.ends_with("; Secure")), (Some(name), is_secure), "{origin}");
    }
}

#[tokio::test]
async fn another_origin_can_neither_set_nor_use_the_cookie() {
    let mut plane = start().await;
    plane.deps.public_url = "https://plumbline.test".into();
    let own = ("origin", "https://plumbline.test");
    let kept = cookie(&sign_in(&plane, &[own]).await.1);
    let body = json!({ "cookie": true });
    for origin in [
        "https://other.test",
        "https://a.plumbline.test",
        "https://plumbline.test:8443",
        "http://plumbline.test",
        "null",
        "",
    ] {
        let sent = [("origin", origin), ("host", "plumbline.test"), ("cookie", kept.as_str())];
        let refreshed = plane.call_with("POST", REFRESH, None, body.clone(), &sent).await;
        for (status, headers, problem) in [refreshed, sign_in(&plane, &sent).await] {
            let seen = (status, slug(&problem), set_cookie(&headers));
            assert_eq!(seen, (StatusCode::FORBIDDEN, "cross-origin", None), "{origin}");
        }
    }
    let refreshed = plane.call_with("POST", REFRESH, None, body, &[own, ("cookie", kept.as_str())]).await;
    assert_eq!(refreshed.0, StatusCode::OK, "the token was not used up");
}

#[tokio::test]
async fn a_refresh_without_a_cookie_is_a_401_that_is_not_throttled() {
    let limits = Limits { bcrypt_cost: 4, logins_per_minute: 3, ..Limits::default() };
    let plane = TestPlane::start_with(limits, 8).await;
    plane.admin_token().await;
    for _ in 0..20 {
        let (status, _, problem) = refresh(&plane, "unrelated=1").await;
        assert_eq!((status, slug(&problem)), (StatusCode::UNAUTHORIZED, "unauthenticated"));
    }
    assert_eq!(sign_in(&plane, &[OWN]).await.0, StatusCode::OK);
}

#[tokio::test]
async fn a_refused_refresh_clears_the_cookie_unless_another_tab_just_renewed_it() {
    let plane = start().await;
    let first = cookie(&sign_in(&plane, &[OWN]).await.1);
    let second = cookie(&refresh(&plane, &first).await.1);
    let (_, headers, problem) = refresh(&plane, &first).await;
    assert_eq!((slug(&problem), set_cookie(&headers)), ("refresh-raced", None));

    plane.advance(Duration::from_secs(60)).await;
    for (sent, expected) in [
        (first.as_str(), "refresh-reused"),
        (second.as_str(), "unauthenticated"),
        ("plumbline_refresh_9=malformed", "unauthenticated"),
    ] {
        let (status, headers, problem) = refresh(&plane, sent).await;
        let seen = (status, slug(&problem), set_cookie(&headers));
        assert_eq!(seen, (StatusCode::UNAUTHORIZED, expected, Some(CLEARED)));
    }
}

#[tokio::test]
async fn the_cookie_survives_a_password_change_and_ends_with_logout() {
    let plane = start().await;
    let (_, headers, pair) = sign_in(&plane, &[OWN]).await;
    let token = pair["access_token"].as_str();
    let change = json!({ "current_password": PASSWORD, "new_password": "another long passphrase" });
    assert_eq!(plane.call("PUT", "/api/v1/me/password", token, change).await.0, StatusCode::NO_CONTENT);
    let (status, headers, _) = refresh(&plane, &cookie(&headers)).await;
    assert_eq!(status, StatusCode::OK);
    let kept = cookie(&headers);

    let (status, headers, _) =
        plane.call_with("POST", LOGOUT, token, None, &[OWN, ("cookie", kept.as_str())]).await;
    assert_eq!((status, set_cookie(&headers)), (StatusCode::NO_CONTENT, Some(CLEARED)));
    assert_eq!(refresh(&plane, &kept).await.0, StatusCode::UNAUTHORIZED);
}
