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

#[tokio::test]
async fn a_self_signed_certificate_is_trusted_only_if_it_is_the_configured_one() {
    for (configured, mails) in [("other", 1), ("ca", 0)] {
        let (host, office) = (Smtpd::start_as("other").await, Office::open().await);
        let smtp = json!({ "host": "localhost", "port": host.port, "from": "plumbline@example.com", "to": "ada@example.com",
                           "username": USER, "password": PASSWORD, "authorities": host.authority(configured) });
        office.set("smtp", smtp).await;
        office.world.planned().await;
        office.work().await;
        assert_eq!(host.take().len(), mails, "{configured}");
    }
}

#[tokio::test]
async fn a_rejected_recipient_is_named_and_the_others_get_the_mail_once() {
    for (name, code, attempts) in [("gone", 550, 1), ("full", 452, 8)] {
        let (host, office) = (Smtpd::start().await, Office::open().await);
        let to = format!("ada@example.com,{name}@example.com,ops@example.com");
        let smtp = json!({ "host": "localhost", "port": host.port, "from": "plumbline@example.com", "to": to,
                           "authorities": host.authority("ca") });
        office.set("smtp", smtp).await;
        office.world.planned().await;
        office.work().await;
        let recipients = Vec::from_iter(host.take().into_iter().map(|mail| mail.to));
        assert_eq!(recipients, [["TO:<ada@example.com>", "TO:<ops@example.com>"]]);
        for _ in 1..attempts {
            assert_eq!(office.messages("queued").await.len(), 1);
            office.world.run_sql("UPDATE tasks SET run_after = plumbline_now()").await;
            office.work().await;
        }

        assert_eq!(host.take(), []);
        let error = format!(
            "localhost rejected {name}@example.com ({code}); it accepted the mail for the other recipients"
        );
        assert_eq!(office.messages("dead").await[0]["last_error"], error);
        let plane = &office.world.plane;
        let (_, _, checks) =
            plane.call("GET", "/api/v1/admin/checks", plane.admin_token().await.as_str(), None).await;
        assert!(checks.to_string().contains(&format!("the last smtp message failed: {error}")), "{checks}");
    }
}
