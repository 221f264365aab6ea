use serde_json::{Value, json};

use super::{Hint, MalformedPayload, Payload, Push, RawDelivery, payloads, signatures};
use crate::formats::forges::ForgeKind::{self, Forgejo, Github, Gitlab};

const SECRET: &str = "a secret for tests only";
const BODY: &[u8] = br#"{"zen":"ok"}"#;
const SIGNED_AT: i64 = 1_700_000_000;
// Both were computed with Python's hmac module.
const HEX_SIGNATURE: &str = "1b23a89e53cd2c8793723b10bf8a253fa40a9a34c22b1d4efb40a350877a1f82";
const STANDARD_SIGNATURE: &str = "v1,TTtR6IpWKP5vdqqbZBvm9/EkNMk8ZlZmUh4TOyGXH0Y=";
const SHA: &str = "c0ffee0123456789c0ffee0123456789c0ffee01";

fn verify(forge: ForgeKind, headers: &[(&str, &str)], secret: &str, now_seconds: i64) -> bool {
    let headers: Vec<_> = headers.iter().map(|(name, value)| (*name, value.as_bytes())).collect();
    signatures::verify(&RawDelivery { forge, headers: &headers, body: BODY }, secret, now_seconds)
}

fn read_bytes(forge: ForgeKind, event: &str, body: &[u8]) -> Result<Payload, MalformedPayload> {
    let headers = ["x-github-event", "x-gitea-event", "x-gitlab-event"].map(|name| (name, event.as_bytes()));
    payloads::read(&RawDelivery { forge, headers: &headers, body }).map(|(payload, _)| payload)
}

fn hint(forge: ForgeKind, event: &str, mut body: Value) -> Result<Hint, MalformedPayload> {
    body["repository"] = json!({ "clone_url": "https://git.example.com/acme/infra.git" });
    body["project"] = json!({ "git_ssh_url": "git@git.example.com:acme/infra.git" });
    read_bytes(forge, event, body.to_string().as_bytes()).map(|payload| payload.hint)
}

#[test]
fn each_forge_is_verified_only_by_its_own_header_and_the_right_secret() {
    let prefixed = format!("sha256={HEX_SIGNATURE}");
    for (sender, header) in [
        (Github, ("x-hub-signature-256", prefixed.as_str())),
        (Forgejo, ("x-forgejo-signature", HEX_SIGNATURE)),
        (Forgejo, ("x-gitea-signature", HEX_SIGNATURE)),
        (Gitlab, ("x-gitlab-token", SECRET)),
    ] {
        for forge in [Github, Forgejo, Gitlab, ForgeKind::None] {
            assert_eq!(verify(forge, &[header], SECRET, 0), forge == sender, "{forge} {header:?}");
        }
        assert!(!verify(sender, &[header], "another secret for tests", 0), "{header:?}");
        for wrong in ["", "sha256=", &header.1[..header.1.len() - 2]] {
            assert!(!verify(sender, &[(header.0, wrong)], SECRET, 0), "{header:?} {wrong}");
        }
    }
}

#[test]
fn a_wrong_signature_is_not_rescued_by_another_header() {
    let forgejo = [("x-gitea-signature", HEX_SIGNATURE), ("x-forgejo-signature", "")];
    assert!(!verify(Forgejo, &forgejo, SECRET, 0));
    assert!(!verify(Gitlab, &[("x-gitlab-token", SECRET), ("webhook-signature", "v1,AAAA")], SECRET, 0));
}

#[test]
fn a_standard_signature_covers_the_id_and_is_valid_for_five_minutes() {
    let signatures = format!("v1,AAAA v2,? {STANDARD_SIGNATURE}");
    let is_valid = |id: &str, secret: &str, now_seconds: i64| {
        let headers = [
            ("webhook-id", id),
            ("webhook-timestamp", "1700000000"),
            ("webhook-signature", signatures.as_str()),
        ];
        verify(Gitlab, &headers, secret, now_seconds)
    };
    assert!(is_valid("msg-1", SECRET, SIGNED_AT + 300));
    assert!(is_valid("msg-1", "whsec_YSBzZWNyZXQgZm9yIHRlc3RzIG9ubHk=", SIGNED_AT));
    assert!(!is_valid("msg-2", SECRET, SIGNED_AT));
    for now_seconds in [SIGNED_AT + 301, SIGNED_AT - 301, i64::MIN] {
        assert!(!is_valid("msg-1", SECRET, now_seconds), "{now_seconds}");
    }
}

#[test]
fn a_form_encoded_push_is_read_like_json() {
    let json = json!({
        "ref": "refs/heads/release/1+2", "after": SHA.to_uppercase(), "sender": { "id": 7 },
        "repository": { "clone_url": "https://git.example.com/Acme/infra.git", "ssh_url": "git@ssh.example.com:acme/infra" },
    })
    .to_string();
    let form = url::form_urlencoded::Serializer::new(String::new()).append_pair("payload", &json).finish();
    let push = Push { branch: "release/1+2".into(), commit_sha: SHA.into(), sender_id: Some(7) };
    for body in [json, form] {
        let payload = read_bytes(Github, "push", body.as_bytes()).unwrap();
        assert_eq!(payload.hint, Hint::Push(push.clone()));
        assert_eq!(payload.repository_keys, ["git.example.com/acme/infra", "ssh.example.com/acme/infra"]);
        assert_eq!(payload.delivery_key.len(), 64, "a digest replaces the missing delivery ID");
    }
}

#[test]
fn only_new_command_comments_on_pull_requests_need_a_sync() {
    for (is_new, is_on_pull_request, text, expected) in [
        (true, true, " plumb\tplan", true),
        (true, true, "plumbing is fixed", false),
        (true, true, "<!-- plumbline -->\nplumb plan", false),
        (true, true, "", false),
        (false, true, "plumb plan", false),
        (true, false, "plumb plan", false),
    ] {
        let github = json!({
            "action": if is_new { "created" } else { "edited" }, "comment": { "body": text },
            "issue": { "number": 3, "pull_request": is_on_pull_request.then(|| json!({})) },
        });
        let gitlab = json!({ "merge_request": { "iid": 3 }, "object_attributes": {
            "action": if is_new { "create" } else { "update" }, "note": text,
            "noteable_type": if is_on_pull_request { "MergeRequest" } else { "Issue" },
        } });
        for read in [hint(Github, "issue_comment", github), hint(Gitlab, "Note Hook", gitlab)] {
            let read = read.unwrap();
            assert_eq!(read == Hint::PullRequest(3), expected, "{text:?}: {read:?}");
            assert_eq!(read.pull_request_number(), is_on_pull_request.then_some(3));
        }
    }
}

#[test]
fn a_gitlab_update_needs_a_sync_unless_only_metadata_changed() {
    for (oldrev, changes, expected) in [
        (None, json!({ "labels": {}, "updated_at": {} }), false),
        (Some(SHA), json!({ "updated_at": {} }), true),
        (None, json!({ "labels": {}, "target_branch": {} }), true),
        (None, json!({}), true),
    ] {
        let body = json!({ "object_attributes": { "iid": 3, "action": "update", "oldrev": oldrev }, "changes": changes });
        assert_eq!(
            hint(Gitlab, "Merge Request Hook", body) == Ok(Hint::PullRequest(3)),
            expected,
            "{changes}"
        );
    }
}

#[test]
fn an_unusable_field_is_named_in_the_error() {
    for number in [json!(0), json!(-1), json!(u64::MAX), json!(1.5), json!("3"), Value::Null] {
        let read = hint(Forgejo, "pull_request", json!({ "action": "opened", "number": number }));
        assert_eq!(read, Err(MalformedPayload::Field("number")), "{number}");
    }
    for after in [String::new(), "main".into(), "g".repeat(40), "a".repeat(41), "\0".repeat(40)] {
        let read = hint(Gitlab, "Push Hook", json!({ "ref": "refs/heads/main", "after": after }));
        assert_eq!(read, Err(MalformedPayload::Field("after")), "{after:?}");
    }
    assert_eq!(read_bytes(Github, "merge_group", b"{}"), Err(MalformedPayload::Field("repository")));
}

#[test]
fn even_an_unknown_event_needs_a_name_and_a_json_object() {
    for body in ["", "[]", "null", "{", "{}{}", "payload=%5B%5D", "other=%7B%7D"] {
        assert_eq!(read_bytes(Github, "star", body.as_bytes()), Err(MalformedPayload::Body), "{body}");
    }
    for event in [String::new(), "a\0".into(), "a".repeat(129)] {
        assert_eq!(read_bytes(Github, &event, b"{}"), Err(MalformedPayload::Event), "{event:?}");
    }
    let unknown = read_bytes(Github, "star", br#"{"ref": 1, "repository": []}"#).unwrap();
    assert!(matches!(unknown.hint, Hint::Irrelevant { .. }));
}
