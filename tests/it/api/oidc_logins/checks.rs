//! Checking a provider before its settings are saved.

use std::time::Duration;

use http::StatusCode;
use plumbline_test_support::idp::{CLIENT_ID, CLIENT_SECRET, Idp, Mood};
use plumbline_test_support::plane::slug;
use serde_json::{Value, json};

use super::{CALLBACK, OidcFixture};

async fn candidate(world: &OidcFixture, idp: &Idp) -> Value {
    let admin = world.plane.admin_token().await;
    let (status, _, setup) = world.plane.call("GET", "/api/v1/admin/single-sign-on", &*admin, None).await;
    assert_eq!(status, StatusCode::OK, "{setup}");
    assert_eq!(setup["default_redirect_uri"], format!("http://127.0.0.1:9{CALLBACK}"));
    json!({
        "ticket": setup["check_ticket"], "issuer": idp.issuer, "client_id": CLIENT_ID, "client_secret": CLIENT_SECRET,
        "redirect_uri": setup["default_redirect_uri"],
    })
}

async fn check(world: &OidcFixture, candidate: &Value) -> (StatusCode, Value) {
    let (status, _, body) =
        world.plane.call("POST", "/api/v1/auth/oidc/check", None, candidate.clone()).await;
    (status, body)
}

#[tokio::test]
async fn a_check_names_the_wrong_setting_and_leaves_the_current_provider_alone() {
    let (world, next) = (OidcFixture::start().await, Idp::start().await);
    let mut candidate = candidate(&world, &next).await;
    assert_eq!(check(&world, &candidate).await, (StatusCode::NO_CONTENT, Value::Null));

    for (mood, reason) in [
        (Mood::Fails(404), "HTTP 404"),
        (Mood::Fails(503), "cannot reach"),
        (Mood::Pretends(format!("{}/", next.issuer)), "trailing slash"),
        (Mood::Babbles, "not valid"),
        (Mood::Publishes(json!({ "kty": "oct" })), "RS256"),
        (Mood::SendsTo("ftp://127.0.0.1/authorize".into()), "HTTPS"),
    ] {
        next.set_mood(mood);
        let (_, problem) = check(&world, &candidate).await;
        assert_eq!((slug(&problem), &problem["field"]), ("oidc-check-failed", &json!("issuer")), "{reason}");
        assert!(problem["detail"].as_str().unwrap().contains(reason), "{problem}");
    }

    next.set_mood(Mood::Right);
    candidate["client_secret"] = json!("a mistyped secret");
    let (status, problem) = check(&world, &candidate).await;
    assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!("client_secret")));
    assert_eq!(world.idp.asked(), 0);
}

#[tokio::test]
async fn a_ticket_alone_checks_the_stored_provider() {
    let world = OidcFixture::start().await;
    let mut stored = json!({ "ticket": candidate(&world, &world.idp).await["ticket"] });
    assert_eq!(check(&world, &stored).await.0, StatusCode::NO_CONTENT);
    world.idp.set_mood(Mood::Fails(503));
    assert_eq!(slug(&check(&world, &stored).await.1), "oidc-check-failed");

    let other = Idp::start().await;
    stored["issuer"] = json!(other.issuer);
    assert_eq!((check(&world, &stored).await.0, other.asked()), (StatusCode::UNPROCESSABLE_ENTITY, 0));
}

#[tokio::test]
async fn a_check_without_a_current_ticket_contacts_no_provider() {
    let world = OidcFixture::start().await;
    let expired = candidate(&world, &world.idp).await;
    let mut made_up = expired.clone();
    made_up["ticket"] = json!("made:up");
    world.plane.advance(Duration::from_secs(61)).await;
    for candidate in [expired, made_up] {
        let (status, problem) = check(&world, &candidate).await;
        assert_eq!((status, slug(&problem)), (StatusCode::FORBIDDEN, "oidc-check-ticket-invalid"));
    }
    assert_eq!(world.idp.asked(), 0);
}
