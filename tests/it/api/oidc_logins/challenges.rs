//! Sign-in codes that are bound to the browser that asked for them.

use http::{StatusCode, header};
use plumbline_core::formats::digest::Sha256Digest;
use serde_json::json;

use super::{Browser, LOGIN, OidcFixture, ada};

const SECRET: &str = "kept in this tab's session storage";

fn challenge() -> String {
    format!("challenge={}", Sha256Digest::of(SECRET.as_bytes()))
}

#[tokio::test]
async fn a_bound_code_needs_the_browsers_secret() {
    let world = OidcFixture::start().await;
    world.idp.person(ada());
    let mut browser = Browser::default();
    let address = browser.leave(&world, &format!("?{}", challenge())).await;
    let back = browser.at_provider(&address).await;
    let code = browser.get(&world.plane, &back).await.code();

    for (body, expected) in [
        (json!({ "code": code }), 401),
        (json!({ "code": code, "browser_secret": "another tab's", "cookie": true }), 401),
        (json!({ "code": code, "browser_secret": SECRET, "cli_secret": SECRET }), 422),
    ] {
        assert_eq!(world.trade(body.clone()).await.0.as_u16(), expected, "{body}");
    }
    let (status, headers, pair) =
        world.trade(json!({ "code": code, "browser_secret": SECRET, "cookie": true })).await;
    assert_eq!((status, &pair["refresh_token"]), (StatusCode::OK, &json!("")), "{pair}");
    assert!(headers[header::SET_COOKIE].to_str().unwrap().starts_with("plumbline_refresh_9=plr_"));
}

#[tokio::test]
async fn an_unbound_code_signs_in_no_browser_but_still_serves_api_clients() {
    let world = OidcFixture::start().await;
    world.idp.person(ada());
    let code = Browser::default().sign_in(&world).await.code();

    for (body, expected) in [
        (json!({ "code": code, "browser_secret": SECRET, "cookie": true }), 401),
        (json!({ "code": code, "browser_secret": "" }), 401),
        (json!({ "code": code, "cookie": true }), 422),
    ] {
        let (status, headers, _) = world.trade(body.clone()).await;
        assert_eq!((status.as_u16(), headers.get(header::SET_COOKIE)), (expected, None), "{body}");
    }
    assert_eq!(world.trade(json!({ "code": code })).await.0, StatusCode::OK);
}

#[tokio::test]
async fn a_malformed_or_ambiguous_challenge_starts_no_sign_in() {
    let world = OidcFixture::start().await;
    let good = challenge();
    for query in [
        "challenge=".to_owned(),
        format!("{good}00"),
        format!("challenge={}", "z".repeat(64)),
        format!("{good}&{good}"),
        format!("{good}&cli_port=4711&cli_nonce={}", "A".repeat(43)),
    ] {
        let mut browser = Browser::default();
        let sent = browser.get(&world.plane, &format!("{LOGIN}?{query}")).await;
        assert_eq!((sent.error().as_str(), browser.cookie), ("oidc-challenge-invalid", None), "{query}");
    }
}
