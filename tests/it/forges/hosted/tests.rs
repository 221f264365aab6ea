//! Tests of the fakes themselves: their Git server and their webhook deliveries.

use aws_lc_rs::hmac;
use plumbline_core::formats::forges::ForgeKind;
use plumbline_test_support::forges::hosted::{Hosted, TOKEN};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, MergeStyle, NewPull, Verdict, text};
use plumbline_test_support::git::try_git;
use serde_json::{Value, json};

/// Causes every kind of webhook event.
pub async fn cause_every_event(fake: &Hosted) {
    fake.commit(ALICE, "release", &[("README.md", None), ("VERSION", Some("1"))]).await;
    fake.commit(ALICE, "topic", &[("main.tf", Some("# one\n"))]).await;
    let number = fake.open(NewPull { base: "release", is_draft: true, ..NewPull::of("topic") }).await;
    fake.force_push(ALICE, "topic", &[("main.tf", Some("# two\n"))]);
    fake.retarget(number, MAIN);
    fake.mark_ready(number).await;
    fake.close(number).await;
    fake.reopen(number);
    let id = fake.comment(BOB, number, "plumb plan").await;
    fake.edit_comment(id, "plumb help").await;
    fake.delete_comment(id).await;
    fake.review(BOB, number, Verdict::Approve).await;
    fake.merge(BOB, number, MergeStyle::Commit).await;
    fake.delete_branch("topic");
}

#[tokio::test]
async fn the_fake_github_queues_a_signed_delivery_for_every_action() {
    let fake = Hosted::start(ForgeKind::Github).await;
    cause_every_event(&fake).await;

    let mut payloads = Vec::new();
    for delivery in fake.deliveries("secret") {
        let signature =
            hex::decode(&delivery.headers["x-hub-signature-256"].as_bytes()["sha256=".len()..]).unwrap();
        hmac::verify(&hmac::Key::new(hmac::HMAC_SHA256, b"secret"), delivery.body.as_bytes(), &signature)
            .unwrap();
        payloads.push(serde_json::from_str::<Value>(&delivery.body).unwrap());
    }
    let actions = Vec::from_iter(payloads.iter().map(|payload| payload["action"].as_str().unwrap_or("push")));
    assert_eq!(
        actions.join(" "),
        "push push opened push synchronize edited ready_for_review closed reopened created edited deleted \
         submitted closed push push"
    );
    assert_eq!(payloads[0]["commits"][0]["removed"], json!(["README.md"]));
    assert!(
        payloads[1]["created"] == true && payloads[3]["forced"] == true && payloads[15]["deleted"] == true
    );
    assert!(fake.deliveries("secret").is_empty());
}

#[tokio::test]
async fn the_fake_gitlab_queues_a_delivery_for_every_action_except_deleting_a_comment() {
    let fake = Hosted::start(ForgeKind::Gitlab).await;
    cause_every_event(&fake).await;

    let mut actions = Vec::new();
    for delivery in fake.deliveries("secret") {
        assert_eq!(delivery.headers["x-gitlab-token"], "secret");
        let payload: Value = serde_json::from_str(&delivery.body).unwrap();
        actions.push(text(payload.pointer("/object_attributes/action").unwrap_or(&payload["object_kind"])));
    }
    assert_eq!(
        actions.join(" "),
        "push push open push update update update close reopen create update approved merge push push"
    );
}

#[tokio::test]
async fn git_fetches_blobless_and_by_commit_id_but_only_with_the_token() {
    let fake = Hosted::start(ForgeKind::Gitlab).await;
    let replaced = fake.commit("carol", "carol:patch", &[("a b/main.tf", Some("# one\n"))]).await;
    fake.open(NewPull { author: "carol", ..NewPull::of("carol:patch") }).await;
    let head = fake.force_push("carol", "carol:patch", &[("main.tf", Some("# two\n"))]);
    let (url, tip) = (fake.url(), fake.tip(MAIN).await);

    let fetching = tokio::task::spawn_blocking(move || {
        let directory = tempfile::tempdir().unwrap();
        let git = |arguments: &[&str]| {
            try_git(directory.path(), &[&["-c", "http.proxy="][..], arguments].concat(), "")
        };
        assert!(git(&["ls-remote", &url]).is_err());
        git(&["init", "--quiet", "--bare"]).unwrap();
        git(&["remote", "add", "origin", &url.replace("://", &format!("://plumbline:{TOKEN}@"))]).unwrap();
        let refs = format!("{tip}\tHEAD\n{tip}\trefs/heads/main\n{head}\trefs/merge-requests/1/head");
        assert_eq!(git(&["ls-remote", "origin"]), Ok(refs));

        git(&["fetch", "--depth=1", "--filter=blob:none", "origin", &replaced]).unwrap();
        assert!(git(&["rev-list", "--objects", "--missing=print", &replaced]).unwrap().contains('?'));
        assert_eq!(git(&["show", &format!("{replaced}:a b/main.tf")]).unwrap(), "# one");
    });
    fetching.await.unwrap();
}
