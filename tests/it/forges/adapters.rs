//! The GitHub and GitLab adapters in situations that only the fakes can produce.

use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::formats::git_secrets::GitSecret;
use plumbline_core::targets::forges::{ForgeError, StatusState};
use plumbline_test_support::forges::hosted::{
    Fault, Hosted, RATE_LIMIT_SECONDS, SECONDARY_RATE_LIMIT_SECONDS, TOKEN,
};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, MergeStyle, NewPull, Verdict};

use super::conformance::{MARKER, assert_obstacles, connect, plane};

const KINDS: [ForgeKind; 2] = [ForgeKind::Github, ForgeKind::Gitlab];

/// Opens a pull request that adds one file.
pub(super) async fn open(fake: &Hosted, branch: &str) -> i64 {
    fake.commit(ALICE, branch, &[(branch, Some("# new\n"))]).await;
    fake.open(NewPull::of(branch)).await
}

#[tokio::test]
async fn lists_are_read_across_pages_and_no_further_than_needed() {
    let plane = plane().await;
    for kind in KINDS {
        let fake = Hosted::start(kind).await;
        let forge = connect(&plane, &fake, &fake.secret().await).await;
        fake.set_page_size(1);
        for branch in ["a", "b", "c", "d"] {
            open(&fake, branch).await;
            fake.next_second().await;
        }
        let ids = [fake.comment(BOB, 1, "First").await, forge.create_comment(1, MARKER).await.unwrap()];
        let since = forge.pull_request(4).await.unwrap().updated_at;
        fake.requests();

        let pulls = forge.pull_requests(Some(since)).await.unwrap();
        assert_eq!(Vec::from_iter(pulls.iter().map(|pull| pull.number)), [1, 4], "{kind}");
        assert!(fake.requests().len() <= 3, "{kind}");
        assert_eq!(forge.pull_requests(None).await.unwrap().len(), 1, "{kind}");
        assert_eq!(Vec::from_iter(forge.comments(1).await.unwrap().iter().map(|comment| comment.id)), ids);
        assert_eq!(forge.find_own_comment(1, MARKER).await, Ok(Some(ids[1])), "{kind}");

        let head = fake.tip("a").await;
        fake.review(BOB, 1, Verdict::Approve).await;
        fake.review("carol", 1, Verdict::RequestChanges).await;
        for (name, state) in [("build", StatusState::Success), ("lint", StatusState::Failure)] {
            fake.set_check(&head, &format!("{name}-status"), state).await;
            fake.set_check_run(&head, &format!("{name}-run"), state);
        }
        assert_obstacles(forge.as_ref(), 1, &["carol", "lint-run, lint-status"]).await;
    }
}

#[tokio::test]
async fn every_merge_style_reports_the_new_tip_of_the_target_branch() {
    let plane = plane().await;
    for kind in KINDS {
        let fake = Hosted::start(kind).await;
        let forge = connect(&plane, &fake, &fake.secret().await).await;
        let numbers = [open(&fake, "a").await, open(&fake, "b").await, open(&fake, "c").await];
        for (number, style) in
            numbers.into_iter().zip([MergeStyle::Commit, MergeStyle::Squash, MergeStyle::Rebase])
        {
            fake.merge(BOB, number, style).await;
            let merged = forge.pull_request(number).await.unwrap().merge_commit_sha;
            assert_eq!(merged, Some(fake.tip(MAIN).await), "{kind} {style:?}");
        }
    }
}

#[tokio::test]
async fn bots_and_uncomputed_mergeability_are_recognized() {
    let plane = plane().await;
    for kind in KINDS {
        let fake = Hosted::start(kind).await;
        let forge = connect(&plane, &fake, &fake.secret().await).await;
        fake.commit("renovate[bot]", "update", &[("main.tf", Some(""))]).await;
        let number = fake.open(NewPull { author: "renovate[bot]", ..NewPull::of("update") }).await;
        fake.review(BOB, number, Verdict::Approve).await;
        fake.set_computing(true);

        assert!(forge.pull_request(number).await.unwrap().author.is_bot, "{kind}");
        assert_obstacles(forge.as_ref(), number, &["not finished"]).await;
    }
}

#[tokio::test]
async fn a_rate_limit_says_how_long_to_wait_and_is_not_retried() {
    let plane = plane().await;
    for (kind, fault, seconds) in [
        (ForgeKind::Github, Fault::RateLimit, RATE_LIMIT_SECONDS),
        (ForgeKind::Github, Fault::SecondaryRateLimit, SECONDARY_RATE_LIMIT_SECONDS),
        (ForgeKind::Gitlab, Fault::RateLimit, RATE_LIMIT_SECONDS),
    ] {
        let fake = Hosted::start(kind).await;
        let forge = connect(&plane, &fake, &fake.secret().await).await;
        fake.set_fault(Some(fault));

        let error = forge.is_private().await.unwrap_err();
        let ForgeError::RateLimited(wait) = error else { panic!("{kind} {fault:?}: {error}") };
        assert!(wait.as_secs().abs_diff(seconds.unsigned_abs()) < 30, "{kind} {fault:?}: {wait:?}");
        assert_eq!(fake.requests().len(), 1);
    }
}

#[tokio::test]
async fn an_outage_is_temporary_a_wrong_token_is_not_and_neither_error_has_the_token() {
    let plane = plane().await;
    for kind in KINDS {
        let fake = Hosted::start(kind).await;
        let forge = connect(&plane, &fake, &fake.secret().await).await;
        fake.set_fault(Some(Fault::Outage));
        let outage = forge.is_private().await.unwrap_err();
        assert!(matches!(outage, ForgeError::Unavailable(_)), "{outage:?}");
        fake.set_fault(None);
        assert_eq!(forge.is_private().await, Ok(true));

        let wrong = GitSecret::Token { username: ALICE.into(), token: format!("{TOKEN}-revoked") };
        let refusal = connect(&plane, &fake, &wrong).await.is_private().await.unwrap_err();
        assert!(matches!(refusal, ForgeError::Refused(_)), "{refusal:?}");
        assert!(!format!("{outage:?} {refusal:?}").contains(TOKEN));
    }
}

#[tokio::test]
async fn a_comment_whose_response_was_lost_is_posted_once_and_found_again() {
    let plane = plane().await;
    for kind in KINDS {
        let fake = Hosted::start(kind).await;
        let forge = connect(&plane, &fake, &fake.secret().await).await;
        let number = open(&fake, "a").await;
        fake.set_fault(Some(Fault::LostResponse));

        assert!(
            matches!(forge.create_comment(number, MARKER).await, Err(ForgeError::Unavailable(_))),
            "{kind}"
        );
        let comments = fake.comments(number).await;
        assert_eq!(comments.len(), 1, "{kind}");
        assert_eq!(forge.find_own_comment(number, MARKER).await, Ok(Some(comments[0].id)));
    }
}
