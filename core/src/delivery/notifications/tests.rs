//! What is told, to whom, how it reads, and what is never told.

use std::time::Duration;

use chrono::DateTime;
use serde_json::{Value, json};
use uuid::Uuid;

use super::messages::{Message, mail, slack, teams, webhook};
use super::model::UploadFacts;
use super::redaction::redact;
use super::rules::{events, excerpt, is_wanted, leaf_path, needs};
use super::{
    Channel, DriftFacts, Encryption, Event, News, Notice, PlannedCounts, RunFacts, WorkspaceFacts,
    encryption_at, wait_after,
};
use crate::delivery::runs::{EndReason, RunStatus};
use crate::formats::protocol::RunCommand;
use crate::platform::tasks::{TaskKind, attempts_max};

const URL: &str = "https://plumbline.example.com";
const ID: Uuid = Uuid::from_u128(1);

/// A failed apply whose names are somebody's attempt at markup.
fn notice() -> Notice {
    Notice {
        id: ID,
        event: Event::Failed,
        occurred_at: DateTime::UNIX_EPOCH,
        business_unit: "payments".into(),
        workspace: WorkspaceFacts {
            id: Uuid::from_u128(2).into(),
            name: "net <!channel>".into(),
            environment: "prod".into(),
            path: Some("network/vpc".into()),
            region: None,
        },
        run: RunFacts {
            id: Uuid::from_u128(3).into(),
            command: RunCommand::Apply,
            branch: "main".into(),
            commit_sha: None,
            triggered_by: Some(Uuid::from_u128(4).into()),
            plan: Some(PlannedCounts { add: 1, change: 2, destroy: 3, drift: 0 }),
            apply_skipped: false,
            reason: Some(EndReason::TimedOut),
            failed_step: Some("Terraform apply".into()),
            error: Some("no <https://evil.example.com|answer>".into()),
        },
        drift: None,
    }
}

fn ended(to: RunStatus, reason: Option<EndReason>) -> Option<Event> {
    News::Ended { to, reason, error: None }.event()
}

#[test]
fn every_end_is_told_but_what_was_told_in_the_same_moment() {
    assert_eq!(News::AwaitingApproval.event(), Some(Event::AwaitingApproval));
    assert_eq!(News::AutoApproved.event(), Some(Event::AutoApproved));
    assert_eq!(News::Drifted.event(), Some(Event::Drifted));
    assert_eq!(ended(RunStatus::Applied, None), Some(Event::Applied));
    assert_eq!(ended(RunStatus::Applied, Some(EndReason::NoChanges)), None, "its automatic approval said so");
    assert_eq!(ended(RunStatus::Failed, Some(EndReason::Lost)), Some(Event::Failed));
    assert_eq!(ended(RunStatus::Cancelled, Some(EndReason::Rejected)), Some(Event::Cancelled));
}

#[test]
fn a_channel_is_told_the_events_that_it_names_whole() {
    assert!(is_wanted("failed, applied", Event::Applied) && is_wanted("failed", Event::Failed));
    assert!(!is_wanted("awaiting_approval", Event::AutoApproved) && !is_wanted("failed", Event::Applied));
    for channel in Channel::ALL {
        let integration =
            crate::platform::config::INTEGRATIONS.iter().find(|one| one.name == channel.as_str());
        let fields = integration.expect("a channel is an integration").fields;
        let settings = needs(*channel).iter().copied().flatten().copied().chain([events(*channel)]);
        for setting in settings {
            assert!(fields.iter().any(|(_, field)| field.name == setting.name), "{}", setting.name);
        }
    }
}

#[test]
fn a_path_loses_its_account_and_region_only_if_they_are_its_own() {
    for (directory, expected) in [
        ("account-123/eu-west-1/network/vpc", Some("network/vpc")),
        ("account-999/eu-west-1/vpc", Some("account-999/eu-west-1/vpc")),
        ("account-123/us-east-1/vpc", Some("us-east-1/vpc")),
        ("account-1234/vpc", Some("account-1234/vpc")),
        ("eu-west-1/vpc", Some("vpc")),
        ("eu-west-10/vpc", Some("eu-west-10/vpc")),
        ("account-123/eu-west-1", None),
        (".", None),
    ] {
        assert_eq!(leaf_path(directory, "123", "eu-west-1").as_deref(), expected, "{directory}");
    }
}

#[test]
fn a_channel_that_is_away_is_tried_for_hours_and_ever_more_rarely() {
    let waits: Vec<u64> = (1..attempts_max(TaskKind::Notification))
        .map(|attempt| wait_after(attempt, None).as_secs())
        .collect();
    assert!(waits.is_sorted() && waits[0] <= 10, "{waits:?}");
    assert!(waits.iter().sum::<u64>() > 3 * 3600, "{waits:?}");
    let asked = |seconds| wait_after(1, Some(Duration::from_secs(seconds))).as_secs();
    assert_eq!(
        (asked(1), asked(90), asked(1 << 40)),
        (waits[0], 90, 7200),
        "who is away may ask, within bounds"
    );
}

#[test]
fn only_the_old_port_of_mail_is_used_without_encryption() {
    assert_eq!(
        [25, 465, 587, 2525].map(encryption_at),
        [Encryption::IfOffered, Encryption::Tls, Encryption::StartTls, Encryption::StartTls]
    );
}

#[test]
fn what_looks_like_a_secret_is_taken_out() {
    for (text, expected) in [
        ("password=hunter2 region=eu", "password=(redacted) region=eu"),
        ("db_password = \"hunter2 and more\", port = 1", "db_password = \"(redacted)\", port = 1"),
        (r#"{"api_key": "hunter2", "a": 1}"#, r#"{"api_key": "(redacted)", "a": 1}"#),
        ("GET https://u:hunter2@host/x failed", "GET https://(redacted)@host/x failed"),
        ("https://host/x?token=hunter2&a=b", "https://host/x?token=(redacted)&a=b"),
        ("https://host/x?sig=hunter2", "https://host/x?sig=(redacted)"),
        ("authorization: Bearer hunter2", "authorization: Bearer (redacted)"),
        ("key AKIAIOSFODNN7EXAMPLE is unknown", "key (redacted) is unknown"),
        ("x -----BEGIN RSA PRIVATE KEY-----\nhunter2\n-----END RSA PRIVATE KEY----- y", "x (redacted) y"),
        ("x -----BEGIN PRIVATE KEY-----\nhunter2", "x (redacted)"),
        ("of Zm9vYmFyYmF6cXV4MTIzNDU2Nzg5MEFCQ0RFRkdI here", "of (redacted) here"),
    ] {
        assert_eq!(redact(text), expected);
    }
}

#[test]
fn what_people_need_to_read_stays() {
    for text in [
        "Error: creating EC2 VPC: api error VpcLimitExceeded: The maximum number of VPCs has been reached.",
        "on main.tf line 3, in resource \"aws_vpc\" \"main\": expected a token: found \"}\"",
        "commit c0ffee0000000000000000000000000000000000 of git://git@git.example.com/infra.git",
        "arn:aws:iam::123456789012:role/plumbline-apply is not authorized to perform: sts:AssumeRole",
        "-----BEGIN CERTIFICATE----- is missing",
        "",
    ] {
        assert_eq!(redact(text), text);
    }
}

#[test]
fn an_error_is_told_by_its_beginning() {
    assert_eq!(excerpt("short"), "short");
    let long = excerpt(&"ä ".repeat(1000));
    assert_eq!((long.chars().count(), long.ends_with('…')), (601, true));
}

#[test]
fn a_mail_is_plain_text_with_every_fact_and_no_empty_one() {
    let message = Message::of(&notice(), Some("Ada"), URL);
    assert_eq!(mail::subject(&message), "Run failed: net <!channel>");
    let expected = "Run failed: net <!channel>

Workspace:    net <!channel> (prod)
Path:         network/vpc
Branch:       main
Command:      apply
Plan:         +1 ~2 -3
Triggered by: Ada
Reason:       the run timed out
Failed step:  Terraform apply

no <https://evil.example.com|answer>

View run: https://plumbline.example.com/runs/00000000-0000-0000-0000-000000000003
";
    assert_eq!(mail::text(&message), expected);
}

/// Every text of a document that its reader would take for markup.
fn markup(value: &Value) -> Vec<&str> {
    match value {
        Value::Object(map) if map.get("type") == Some(&json!("mrkdwn")) => {
            map.get("text").and_then(Value::as_str).into_iter().collect()
        }
        Value::Object(map) => map.values().flat_map(markup).collect(),
        Value::Array(items) => items.iter().flat_map(markup).collect(),
        _ => Vec::new(),
    }
}

#[test]
fn user_text_is_plain_text_in_slack() {
    let mut notice = notice();
    notice.workspace.path = Some("@here *b*\u{202e}".into());
    let body = slack::render(&Message::of(&notice, None, URL), ID);
    assert_eq!(markup(&body), Vec::<&str>::new());
    let path = json!({ "type": "plain_text", "text": "Path:\n@here *b*", "emoji": false });
    assert_eq!(body["blocks"][1]["fields"][1], path);
    assert_eq!(body["text"], "❌ Run failed: net &lt;!channel&gt;");
    assert_eq!(body["mrkdwn"], false);
    let link = &body["blocks"][3]["elements"][0]["elements"][0];
    assert_eq!(link["type"], "link");
    assert_eq!(link["url"], "https://plumbline.example.com/runs/00000000-0000-0000-0000-000000000003");
}

#[test]
fn a_test_message_links_to_the_console_home_page() {
    let text = mail::text(&Message::test("default", URL));
    assert!(text.ends_with("Open Plumbline: https://plumbline.example.com/\n"), "{text}");
}

#[test]
fn a_card_for_teams_has_runs_of_text_and_no_markup() {
    let body = teams::render(&Message::of(&notice(), Some("Ada"), URL), ID);
    let card = &body["attachments"][0]["content"];
    let blocks = card["body"].as_array().expect("blocks");
    assert_eq!(blocks.len(), 10, "title, facts, error: {blocks:?}");
    assert!(blocks.iter().all(|block| block["type"] != "TextBlock"), "a text block would read markdown");
    assert_eq!(card["fallbackText"], "❌ Run failed");
    assert_eq!(card["actions"][0]["title"], "View run");
}

#[test]
fn a_program_gets_facts_by_name_and_who_asked() {
    let body = webhook::render(&notice(), Some("Ada"), URL);
    assert_eq!((&body["version"], &body["event"]), (&json!(1), &json!("failed")));
    assert_eq!(body["run"]["plan"], json!({ "add": 1, "change": 2, "destroy": 3, "drift": 0 }));
    assert_eq!(
        body["run"]["triggered_by"],
        json!({ "id": "00000000-0000-0000-0000-000000000004", "name": "Ada" })
    );
    assert_eq!(body["run"]["reason"], "timed_out");
    let own = Notice { run: RunFacts { triggered_by: None, ..notice().run }, ..notice() };
    assert_eq!(webhook::render(&own, None, URL)["run"]["triggered_by"], Value::Null);
}

#[test]
fn uncommitted_code_is_named_with_its_digest_and_uploader_instead_of_a_branch() {
    let run = RunFacts { branch: crate::formats::uploads::BRANCH.into(), ..notice().run };
    let mut message = Message::of(&Notice { run, ..notice() }, None, URL);
    message.add_upload(&UploadFacts {
        id: ID,
        sha256: "ab".repeat(32),
        uploaded_by_name: Some("Ada".into()),
    });
    let text = format!("{message:?}");
    assert!(text.contains("Uncommitted code, sha256 abababababab, uploaded by Ada"), "{text}");
    assert!(!text.contains("Branch"), "{text}");
}

#[test]
fn new_drift_is_named_with_its_remedies_as_plain_text_on_every_channel() {
    let facts = json!({ "modified": 12, "deleted": 1, "mismatch": 0, "new_count": 5, "new_resources": [
        { "address": "a.b[\"<!here> *x*\"]", "drift_type": "modified", "attributes": ["size", "tags.team"] },
        { "address": "a.gone", "drift_type": "deleted", "attributes": [] },
    ] });
    let drift: DriftFacts = serde_json::from_value(facts.clone()).unwrap();
    let drifted = Notice { event: Event::Drifted, drift: Some(drift), ..notice() };
    let message = Message::of(&drifted, None, URL);
    let list = "New drift:\nmodified a.b[\"<!here> *x*\"]: size, tags.team\ndeleted a.gone\n\
                3 not listed here; see the run's plan";
    let remedy = "To revert the drift, run `plumb drift repair net <!channel>@prod`. \
                  To accept it, change the code to match and remove deleted resources from it.";
    let slack = slack::render(&message, ID);
    assert_eq!(markup(&slack), Vec::<&str>::new());
    for text in [list, remedy] {
        assert!(mail::text(&message).contains(text), "{}", mail::text(&message));
        for body in [&slack, &teams::render(&message, ID)] {
            assert!(body.to_string().contains(&json!(text).to_string()), "{body}");
        }
    }
    assert_eq!(webhook::render(&drifted, None, URL)["drift"], facts);
    let queued_earlier = json!(notice());
    assert_eq!(queued_earlier.get("drift"), None);
    assert_eq!(serde_json::from_value::<Notice>(queued_earlier).unwrap(), notice());
}

#[test]
fn an_unmanaged_addition_is_named_without_the_advice_to_apply() {
    let facts = json!({ "modified": 0, "deleted": 0, "mismatch": 0, "new_count": 1, "new_resources": [
        { "address": "aws_security_group.db", "drift_type": "tolerated", "attributes": ["ingress"] },
    ] });
    let drifted = Notice { event: Event::Drifted, drift: serde_json::from_value(facts).unwrap(), ..notice() };
    let text = mail::text(&Message::of(&drifted, None, URL));
    assert!(text.contains("unmanaged addition in aws_security_group.db: ingress"), "{text}");
    assert!(
        text.contains("plumb drift show")
            && !text.contains("plumb run apply")
            && !text.contains("0 modified")
    );
}

/// `printf '1767225600.{"a":1}' | openssl dgst -sha256 -hmac 0123456789abcdef`
#[test]
fn a_signature_is_what_openssl_says() {
    assert_eq!(
        webhook::signature("0123456789abcdef", 1_767_225_600, r#"{"a":1}"#),
        "v1=539b0e21b535c5201ef7d1453c0a0de4ad132293226de9018be0cfbf0092faa6"
    );
}
