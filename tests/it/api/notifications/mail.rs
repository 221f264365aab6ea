//! Mail, to a host that speaks SMTP.

use std::time::Duration;

use serde_json::json;

use super::Office;
use crate::smtpd::{Habit, PASSWORD, Smtpd, USER};

#[tokio::test]
async fn mail_goes_encrypted_to_everybody_named_also_if_the_host_was_busy_first() {
    let host = Smtpd::start().await;
    let office = Office::open().await;
    office
        .set(
            "smtp",
            json!({ "host": "localhost", "port": host.port, "from": "plumbline@example.com",
                    "to": "ada@example.com, grace@example.com", "username": USER, "password": PASSWORD,
                    "authorities": host.authority("ca") }),
        )
        .await;
    host.be(Habit::Busy);
    let run = office.world.planned().await;
    office.work().await;
    let waiting = office.messages("queued").await;
    assert_eq!(waiting[0]["last_error"], "localhost temporarily rejected the message (451)");
    assert_eq!(host.take().len(), 0);

    host.be(Habit::Right);
    office.world.plane.advance(Duration::from_secs(10)).await;
    office.work().await;
    let mails = host.take();
    let [mail] = mails.as_slice() else { panic!("one mail: {mails:?}") };
    assert!(mail.is_encrypted && mail.user.as_deref() == Some(USER), "{mail:?}");
    assert!(mail.from.starts_with("FROM:<plumbline@example.com>"), "{mail:?}");
    assert_eq!(mail.to, ["TO:<ada@example.com>", "TO:<grace@example.com>"]);
    let link = format!("Review run: {}/runs/{run}", office.world.plane.deps.public_url);
    // Long lines are folded on their way.
    let text = mail.text.replace("=\r\n", "");
    for line in ["Subject: Plan ready, waiting for approval: net", "Auto-Submitted: auto-generated", &link] {
        assert!(text.lines().any(|one| one == line), "{line}: {text}");
    }
    assert!(!mail.text.contains("hunter2"));

    office.work().await;
    assert_eq!(host.take().len(), 0, "nothing comes twice");
}
