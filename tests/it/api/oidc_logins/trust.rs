//! Providers whose claims differ from the usual ones, and identities that change.

use http::StatusCode;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::idp::{CLIENT_ID, Fault};
use serde_json::json;

use super::{Browser, OidcFixture, ada};

async fn refusal(world: &OidcFixture) -> String {
    Browser::default().sign_in(world).await.error()
}

#[tokio::test]
async fn only_an_address_in_a_trusted_domain_needs_no_verification() {
    let world = OidcFixture::start().await;
    let (admin, key) = (world.plane.admin_token().await, "auth.oidc.trusted_email_domains");
    for value in ["*.example.com", "@example.com", "example.com,", "example.com example.org"] {
        let (path, body) = (format!("/api/v1/runtime-config/{key}"), json!({ "value": value }));
        let (status, ..) =
            world.plane.call_with("PUT", &path, admin.as_str(), body, &[("if-match", "*")]).await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{value}");
    }
    world.set(key, json!("example.org, Example.com")).await;

    for email in ["di@sub.example.com", "di@example.com.test", "di@notexample.com"] {
        world.idp.person(json!({ "sub": email, "email": email }));
        assert_eq!(refusal(&world).await, "oidc-email-unverified", "{email}");
    }
    world.idp.person(json!({ "sub": "di", "email": "di@EXAMPLE.com" }));
    assert_eq!(world.who_signs_in().await["email"], "di@example.com");
    world.idp.person(json!({ "sub": "ed", "email": "ed@example.org", "email_verified": false }));
    assert_eq!(world.who_signs_in().await["email"], "ed@example.org");
}

#[tokio::test]
async fn a_token_can_have_trusted_audiences_besides_the_client() {
    let world = OidcFixture::start().await;
    world.idp.person(ada());
    world.set("auth.oidc.trusted_audiences", json!("project-1,project-2")).await;
    for audiences in [json!(["project-1"]), json!([CLIENT_ID, "project-1", "other"])] {
        world.idp.set_fault(Fault::Claim("aud", audiences));
        assert_eq!(refusal(&world).await, "oidc-refused");
    }
    world.idp.set_fault(Fault::Claim("aud", json!([CLIENT_ID, "project-2"])));
    world.sign_in().await;
}

#[tokio::test]
async fn groups_come_from_a_nested_claim_unless_one_has_the_literal_name() {
    let world = OidcFixture::start().await;
    world.map(json!({ "ops": { "default": "operator" } })).await;
    world.set("auth.oidc.role_claim", json!("resource_access.plumbline.prod.roles")).await;
    let mut ada = ada();
    ada["resource_access"] = json!({ "plumbline.prod": { "roles": ["Ops"] } });
    world.idp.person(ada.clone());
    let user = world.who_signs_in().await;
    assert_eq!(user["memberships"][0]["role"], "operator");
    let sign_on = world.as_admin("GET", &format!("users/{}/sign-on", user["id"].as_str().unwrap())).await;
    assert_eq!(sign_on["groups"], json!(["ops"]));

    ada["resource_access.plumbline.prod.roles"] = json!([]);
    world.idp.person(ada);
    assert_eq!(world.who_signs_in().await["memberships"][0]["role"], "viewer");
}

#[tokio::test]
async fn a_new_subject_gets_the_account_after_an_unlink_or_with_a_new_client() {
    let world = OidcFixture::start().await;
    let become_subject = |subject: &str| {
        let mut ada = ada();
        ada["sub"] = json!(subject);
        world.idp.person(ada);
    };
    become_subject("first");
    let (id, tokens) = (world.who_signs_in().await["id"].take(), world.sign_in().await);

    become_subject("second");
    assert_eq!(refusal(&world).await, "oidc-account-linked");
    world.as_admin("DELETE", &format!("users/{}/sign-on", id.as_str().unwrap())).await;
    assert_eq!(world.me(tokens["access_token"].as_str().unwrap()).await.0, StatusCode::UNAUTHORIZED);
    assert_eq!(world.who_signs_in().await["id"], id);

    become_subject("third");
    let conn = world.plane.db().conn().await.unwrap();
    conn.execute("UPDATE users SET oidc_client_id = NULL", &[]).await.unwrap();
    assert_eq!(refusal(&world).await, "oidc-account-linked", "a link of an earlier release has no client");
    conn.execute("UPDATE users SET oidc_client_id = 'replaced'", &[]).await.unwrap();
    assert_eq!(world.who_signs_in().await["id"], id);
    become_subject("fourth");
    assert_eq!(refusal(&world).await, "oidc-account-linked");
}
