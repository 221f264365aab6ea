//! Behaviour of GitHub or GitLab that the adapters must handle.

use std::time::Duration;

use chrono::TimeDelta;
use plumbline_core::formats::forges::ForgeKind::{self, Github, Gitlab};
use plumbline_core::formats::git_secrets::GitSecret;
use plumbline_core::formats::repositories::PrivateNetworks;
use plumbline_core::targets::forges::StatusState::{Failure, Pending, Success};
use plumbline_core::targets::forges::{CommitStatus, Forge, MergeProgress, StatusState};
use plumbline_core::targets::git_credentials::AppKey;
use plumbline_core::targets::git_credentials::app_tokens::{self, AppTokenError};
use plumbline_test_support::forges::hosted::model::PipelineKind::{Branch, MergeRequest, MergedResults};
use plumbline_test_support::forges::hosted::{Fault, Hosted};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, NewPull, NewReview, Verdict};

use super::adapters::open;
use super::conformance::{OWN_PREFIX, assert_obstacles, connect, plane};

/// A fake with pull request 1, from the branch `a`. GitHub is called as an App.
async fn start(kind: ForgeKind) -> (Hosted, Box<dyn Forge>) {
    let fake = Hosted::start(kind).await;
    let secret = if kind == Github { fake.install_app() } else { fake.secret().await };
    let forge = connect(&plane().await, &fake, &secret).await;
    open(&fake, "a").await;
    (fake, forge)
}

fn status(commit_sha: &str, branch: Option<&str>, state: StatusState) -> CommitStatus {
    CommitStatus {
        commit_sha: commit_sha.into(),
        branch: branch.map(str::to_owned),
        context: format!("{OWN_PREFIX}default/plan"),
        state,
        description: "1 of 3 planned".into(),
        url: "https://plumbline.example.com/runs/1".into(),
    }
}

#[tokio::test]
async fn only_writers_review_and_the_branch_rule_must_be_met() {
    let (fake, forge) = start(Github).await;
    fake.make_reader("carol");
    fake.review("carol", 1, Verdict::Approve).await;
    assert_obstacles(forge.as_ref(), 1, &["no approval"]).await;

    fake.require_approvals(2);
    fake.review(BOB, 1, Verdict::Approve).await;
    assert_obstacles(forge.as_ref(), 1, &["more reviews"]).await;
    fake.require_approvals(0);
    assert_obstacles(forge.as_ref(), 1, &[]).await;
}

#[tokio::test]
async fn a_failed_check_is_replaced_only_by_a_run_of_the_same_workflow() {
    let (fake, forge) = start(Github).await;
    let head = fake.tip("a").await;
    fake.review(BOB, 1, Verdict::Approve).await;
    fake.run_workflow(&head, 1, "test", Failure);
    fake.run_workflow(&head, 2, "test", Success);
    assert_obstacles(forge.as_ref(), 1, &["test"]).await;

    fake.run_workflow(&head, 1, "test", Success);
    assert_obstacles(forge.as_ref(), 1, &[]).await;
}

#[tokio::test]
async fn an_app_reacts_to_a_comment_with_the_issues_permission() {
    let (fake, forge) = start(Github).await;
    let comment = fake.comment(BOB, 1, "plumb plan").await;

    forge.react(1, comment).await.unwrap();

    assert_eq!(fake.reactions(comment).await, ["eyes"]);
}

#[tokio::test]
async fn a_new_token_and_uncomputed_mergeability_are_waited_for() {
    for kind in [Github, Gitlab] {
        let (fake, forge) = start(kind).await;
        fake.review(BOB, 1, Verdict::Approve).await;
        fake.reject_app_tokens(1);
        let pull = forge.pull_request(1).await.unwrap();

        fake.delay_mergeability(1);
        assert_eq!(forge.obstacles(&pull, OWN_PREFIX).await, Ok(Vec::new()), "{kind}");
    }
}

#[tokio::test]
async fn an_idle_poll_costs_no_counted_request_and_reports_the_quota() {
    let (plane, fake) = (plane().await, Hosted::start(Github).await);
    let app = fake.install_app();
    open(&fake, "a").await;
    let first = connect(&plane, &fake, &app).await.poll(None, None).await.unwrap();
    let (since, etag) = (Some(first.pulls[0].updated_at), first.etag.as_deref());
    let counted = fake.counted_requests();
    fake.set_quota(5000, 42);

    let forge = connect(&plane, &fake, &app).await;
    let idle = forge.poll(since, etag).await.unwrap();
    assert_eq!((idle.pulls.len(), idle.etag.as_deref(), fake.counted_requests()), (0, etag, counted));
    assert_eq!(idle.quota.map(|quota| (quota.limit, quota.remaining)), Some((5000, 42)));

    fake.close(1).await;
    let changed = forge.poll(since, etag).await.unwrap();
    assert!(changed.pulls.len() == 1 && changed.etag.as_deref() != etag, "{changed:?}");
}

#[tokio::test]
async fn a_clone_token_is_reused_only_with_its_key_and_a_rate_limit_is_temporary() {
    let (fake, networks) = (Hosted::start(Github).await, PrivateNetworks::default());
    let GitSecret::GithubApp(app) = fake.install_app() else { panic!("an App was installed") };
    fake.set_fault(Some(Fault::RateLimit));
    let limited = app_tokens::reuse_or_mint(&app, true, &networks).await;
    assert!(matches!(limited, Err(AppTokenError::Unavailable(_))), "{limited:?}");

    fake.set_fault(None);
    let first = app_tokens::reuse_or_mint(&app, true, &networks).await.unwrap();
    let second = app_tokens::reuse_or_mint(&app, true, &networks).await.unwrap();
    assert_eq!(first.into_text(), second.into_text());
    let without_key = AppKey { private_key: "another key".into(), ..app };
    assert!(app_tokens::reuse_or_mint(&without_key, true, &networks).await.is_err());
}

#[tokio::test]
async fn a_validation_error_says_what_is_invalid() {
    let (_fake, forge) = start(Github).await;
    let error = forge.ensure_webhook("http://localhost/hook", "secret").await.unwrap_err();
    assert!(error.to_string().contains("Validation Failed: The URL's host"), "{error}");
}

#[tokio::test]
async fn an_edited_review_is_marked_and_an_old_one_is_not_read() {
    let (fake, forge) = start(Github).await;
    fake.write_review(BOB, 1, NewReview { summary: "Fine", inline: "A typo", is_pending: false }).await;
    assert_eq!(forge.comments(1).await, Ok(Vec::new()));

    fake.edit_review("plumb unlock");
    assert!(forge.comments(1).await.unwrap()[0].is_edited);
    fake.age_reviews(TimeDelta::hours(3));
    assert_eq!(forge.comments(1).await, Ok(Vec::new()));
}

#[tokio::test]
async fn a_reaction_on_gitlab_is_not_an_edit() {
    let (fake, forge) = start(Gitlab).await;
    let id = fake.comment(BOB, 1, "plumb plan").await;
    fake.next_second().await;
    forge.react(1, id).await.unwrap();
    assert!(!forge.comments(1).await.unwrap()[0].is_edited);
}

#[tokio::test]
async fn a_status_goes_to_the_deciding_pipeline_and_is_no_obstacle_there() {
    for kind in [Branch, MergeRequest, MergedResults] {
        let (fake, forge) = start(Gitlab).await;
        let head = fake.tip("a").await;
        fake.review(BOB, 1, Verdict::Approve).await;
        fake.start_pipeline(1, kind);

        forge.set_pull_status(1, &status(&head, Some("a"), Failure)).await.unwrap();
        assert_eq!(fake.pipeline_state(1), Some(Failure));
        assert_obstacles(forge.as_ref(), 1, &[]).await;

        // The pipeline of the previous head must not receive the result of the new one.
        let pushed = fake.commit(ALICE, "a", &[("a", Some("# newer\n"))]).await;
        assert_eq!(forge.status_scope(1, &pushed).await, Ok(None));
        forge.set_pull_status(1, &status(&pushed, Some("a"), Success)).await.unwrap();
        assert_eq!(fake.pipeline_state(1), Some(Failure));
    }
}

#[tokio::test]
async fn a_fork_gets_a_pending_status_whose_description_stays_true() {
    let (fake, forge) = start(Gitlab).await;
    let head = fake.commit("carol", "carol:patch", &[("main.tf", Some("# fork\n"))]).await;
    let number = fake.open(NewPull { author: "carol", ..NewPull::of("carol:patch") }).await;

    forge.set_pull_status(number, &status(&head, None, Pending)).await.unwrap();
    assert!(fake.statuses(&head).await[0].description.starts_with("Not finished."));
}

#[tokio::test]
async fn a_merge_may_take_longer_than_other_requests() {
    let merge = |kind: ForgeKind| {
        Box::pin(async move {
            let (fake, forge) = start(kind).await;
            fake.slow_down_merges(Duration::from_secs(16));
            let pull = forge.pull_request(1).await.unwrap();
            assert_eq!(forge.request_merge(&pull).await, Ok(MergeProgress::Merged), "{kind}");
        })
    };
    tokio::join!(merge(Github), merge(Gitlab));
}

#[tokio::test]
async fn an_app_adds_a_pull_request_to_the_merge_queue() {
    let (fake, forge) = start(Github).await;
    fake.queue(|queue| queue.is_enabled = true);
    let pull = forge.pull_request(1).await.unwrap();
    assert_eq!(forge.request_merge(&pull).await, Ok(MergeProgress::Queued));
    assert_eq!(forge.is_queued(1).await, Ok(true));
}

#[tokio::test]
async fn a_new_head_joins_the_merge_train_that_dropped_the_previous_head() {
    let (fake, forge) = start(Gitlab).await;
    fake.queue(|queue| queue.is_enabled = true);
    let previous = forge.pull_request(1).await.unwrap();
    fake.dequeue(1, "the pipeline did not succeed");
    fake.next_second().await;
    fake.commit(ALICE, "a", &[("a", Some("# newer\n"))]).await;
    fake.dequeue(1, "the source branch was updated");

    forge.request_merge(&previous).await.unwrap_err();
    let pull = forge.pull_request(1).await.unwrap();
    assert_eq!(forge.request_merge(&pull).await, Ok(MergeProgress::Queued));
}
