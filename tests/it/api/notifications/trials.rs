//! Test messages: they arrive, or the answer says why not.

use plumbline_core::platform::access::Role;
use plumbline_test_support::api::cloud_accounts::Desk;
use plumbline_test_support::ports::reserved_port;
use plumbline_test_support::receiver::Receiver;
use serde_json::{Value, json};

use super::{BOT, SIGNING, plane};
use crate::api::trials::TrialsExt as _;
use crate::smtpd::{Habit, PASSWORD, Smtpd, USER};

pub(super) async fn set(desk: &Desk, integration: &str, fields: Value) {
    let (status, _, answer) = desk.call("PUT", &format!("integrations/{integration}"), fields).await;
    assert_eq!(status, http::StatusCode::OK, "{answer}");
}

pub(super) async fn try_out(desk: &Desk, integration: &str) -> Value {
    desk.try_out(&format!("integrations/{integration}/test")).await
}

/// Why a test message did not arrive.
pub(super) async fn refusal(desk: &Desk, integration: &str) -> String {
    let found = try_out(desk, integration).await;
    assert_eq!(found["ok"], false, "{found}");
    found["detail"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn a_test_message_arrives_at_each_address_that_is_set() {
    let receiver = Receiver::start().await;
    let desk = Desk::on(plane(&receiver).await).await;
    for integration in ["teams", "smtp", "notification"] {
        let why = refusal(&desk, integration).await;
        assert!(why.starts_with(&format!("the channel is not configured; set {integration}.")), "{why}");
    }
    set(&desk, "teams", json!({ "webhook_url": format!("{}/teams", receiver.url) })).await;
    let own = json!({ "webhook_url": format!("{}/events", receiver.url), "secret": SIGNING });
    set(&desk, "notification", own).await;
    set(&desk, "slack", json!({ "webhook_url": format!("{}/hook", receiver.url) })).await;
    for (integration, path) in [("teams", "/teams"), ("notification", "/events"), ("slack", "/hook")] {
        let found = try_out(&desk, integration).await;
        assert_eq!(found["ok"], true, "{found}");
        let posted = receiver.take();
        assert_eq!((posted.len(), posted[0].path.as_str()), (1, path), "{posted:?}");
    }
    // With a bot, Slack is asked who it is, and the bot writes.
    set(&desk, "slack", json!({ "bot_token": BOT, "channel_id": "C0123" })).await;
    assert_eq!(try_out(&desk, "slack").await["team_name"], "Acme");
    let paths: Vec<String> = receiver.take().into_iter().map(|one| one.path).collect();
    assert_eq!(paths, ["/slack/auth.test", "/slack/chat.postMessage"]);
}

#[tokio::test]
async fn a_mail_host_is_believed_and_gets_a_password_only_under_a_certificate_that_is_trusted() {
    let host = Smtpd::start().await;
    let desk = Desk::on(plane(&Receiver::start().await).await).await;
    let own = json!({ "host": "localhost", "port": host.port, "from": "plumbline@example.com",
                      "to": "ada@example.com", "username": USER, "password": PASSWORD });
    set(&desk, "smtp", own).await;
    let untrusted =
        "the TLS certificate of localhost is not trusted: invalid peer certificate: UnknownIssuer";
    assert_eq!(refusal(&desk, "smtp").await, untrusted);
    set(&desk, "smtp", json!({ "authorities": host.authority("other") })).await;
    assert_eq!(refusal(&desk, "smtp").await, untrusted);
    set(&desk, "smtp", json!({ "authorities": host.authority("ca") })).await;
    assert_eq!(try_out(&desk, "smtp").await, json!({ "ok": true, "detail": null }));
    assert_eq!(host.take().len(), 1);

    host.be(Habit::Plain);
    let why = refusal(&desk, "smtp").await;
    assert!(why.starts_with("localhost does not support STARTTLS"), "{why}");
    host.be(Habit::Right);
    set(&desk, "smtp", json!({ "password": "hunter3" })).await;
    assert_eq!(refusal(&desk, "smtp").await, "localhost rejected the username or password (535)");
    host.be(Habit::Silent);
    assert_eq!(refusal(&desk, "smtp").await, "the connection to localhost timed out");
    set(&desk, "smtp", json!({ "port": reserved_port() })).await;
    assert_eq!(
        refusal(&desk, "smtp").await,
        "localhost cannot be reached: Connection refused (os error 111)"
    );
    assert_eq!(host.take().len(), 0);
}

#[tokio::test]
async fn no_channel_leads_to_an_inner_address_and_only_admins_try_one() {
    let receiver = Receiver::start().await;
    let mut desk = Desk::on(plane(&receiver).await).await;
    // As in production. What was set before stays, and is looked at again.
    set(&desk, "slack", json!({ "webhook_url": format!("{}/hook", receiver.url) })).await;
    desk.plane.deps.allow_private_addresses = false;
    assert_eq!(refusal(&desk, "slack").await, "the URL for 127.0.0.1 must use HTTPS");
    for host in ["127.0.0.1", "169.254.169.254", "10.0.0.1", "[fd00:ec2::254]"] {
        for integration in ["slack", "teams", "notification"] {
            set(&desk, integration, json!({ "webhook_url": format!("https://{host}/hook") })).await;
            let why = refusal(&desk, integration).await;
            assert!(why.starts_with(&format!("the host {host} resolves to a blocked IP address")), "{why}");
        }
        let bare = host.trim_matches(['[', ']']);
        set(&desk, "smtp", json!({ "host": bare, "from": "a@example.com", "to": "b@example.com" })).await;
        let why = refusal(&desk, "smtp").await;
        assert!(why.starts_with(&format!("the host {bare} resolves to a blocked IP address")), "{why}");
    }
    assert_eq!(receiver.take().len(), 0);
    let operator = desk.plane.user(Role::Operator).await;
    let (status, ..) = desk.call_as(&operator, "POST", "integrations/teams/test", None).await;
    assert_eq!(status, http::StatusCode::FORBIDDEN);
}
