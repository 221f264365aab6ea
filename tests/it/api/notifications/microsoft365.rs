//! Email through Microsoft 365: the client credentials grant of Microsoft Entra ID, then XOAUTH2.

use std::collections::BTreeMap;

use axum::routing::post;
use axum::{Json, Router};
use http::StatusCode;
use plumbline_core::Endpoints;
use plumbline_test_support::api::cloud_accounts::Desk;
use plumbline_test_support::plane::TestPlane;
use serde_json::{Value, json};

use super::trials::{refusal, set, try_out};
use crate::smtpd::{ACCESS_TOKEN, Habit, MAILBOX, PASSWORD, Smtpd};

const TENANT: &str = "0f9619ff-8b86-d011-b42d-00cf4fc964ff";
const CLIENT: &str = "0f9619ff-8b86-d011-b42d-00cf4fc964fe";
const SECRET: &str = "hunter2~of+the&application";

async fn token(body: String) -> (StatusCode, Json<Value>) {
    let form: BTreeMap<String, String> = url::form_urlencoded::parse(body.as_bytes()).into_owned().collect();
    let expected = json!({ "grant_type": "client_credentials", "client_id": CLIENT, "client_secret": SECRET,
                           "scope": "https://outlook.office365.com/.default" });
    if json!(form) == expected {
        let issued = json!({ "token_type": "Bearer", "expires_in": 3599, "access_token": ACCESS_TOKEN });
        return (StatusCode::OK, Json(issued));
    }
    let error =
        json!({ "error": "invalid_client", "error_description": "AADSTS7000215: Invalid client secret." });
    (StatusCode::UNAUTHORIZED, Json(error))
}

/// A plane whose Microsoft Entra ID is a fake on loopback.
async fn plane() -> TestPlane {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let azure_directories = format!("http://{}", listener.local_addr().unwrap());
    let router = Router::new().route(&format!("/{TENANT}/oauth2/v2.0/token"), post(token));
    tokio::spawn(async move { axum::serve(listener, router).await });
    let mut plane = TestPlane::start().await;
    plane.deps.allow_private_addresses = true;
    plane.deps.endpoints = Endpoints { azure_directories, ..Endpoints::default() }.into();
    plane
}

#[tokio::test]
async fn an_application_signs_in_with_oauth_where_passwords_are_disabled() {
    let host = Smtpd::start().await;
    host.be(Habit::Microsoft365);
    let desk = Desk::on(plane().await).await;
    let settings = json!({ "host": "localhost", "port": host.port, "from": MAILBOX, "to": "ada@example.com",
                           "username": MAILBOX, "password": PASSWORD, "authorities": host.authority("ca") });
    set(&desk, "smtp", settings).await;
    assert_eq!(refusal(&desk, "smtp").await, "localhost rejected the username or password (535)");

    for (change, reason) in [
        (
            json!({ "oauth_tenant_id": TENANT, "oauth_client_id": CLIENT }),
            "set all or none of smtp.oauth_tenant_id, smtp.oauth_client_id, smtp.oauth_client_secret",
        ),
        (
            json!({ "oauth_client_secret": "hunter2~wrong" }),
            "Azure rejected the service principal: invalid_client, AADSTS7000215",
        ),
        (
            json!({ "oauth_client_secret": SECRET, "username": "ada@example.com" }),
            "localhost rejected the application's OAuth sign-in to the mailbox (535)",
        ),
    ] {
        set(&desk, "smtp", change).await;
        assert_eq!(refusal(&desk, "smtp").await, reason);
    }

    // The mailbox defaults to the sender.
    set(&desk, "smtp", json!({ "username": null })).await;
    assert_eq!(try_out(&desk, "smtp").await, json!({ "ok": true, "detail": null }));
    let mails = host.take();
    let [mail] = mails.as_slice() else { panic!("one mail: {mails:?}") };
    assert!(mail.is_encrypted && mail.user.as_deref() == Some(MAILBOX), "{mail:?}");
}
