//! Approving reviews and merges through the `Forge` port, on the fakes and a real Gitea.

use plumbline_core::formats::forges::{ForgeKind, PullRequestStatus};
use plumbline_core::formats::git_secrets::GitSecret;
use plumbline_core::targets::forges::ForgePullRequest;
use plumbline_test_support::forges::gitea::Gitea;
use plumbline_test_support::forges::hosted::Hosted;
use plumbline_test_support::forges::{ALICE, BOB, Host, NewPull, POLL_INTERVAL, Verdict, WAIT_MAX};
use plumbline_test_support::polling::poll;

use super::conformance::{MARKER, assert_obstacles, connect, plane};

#[tokio::test]
async fn the_fakes_report_reviews_and_merge_only_the_named_head() {
    let github = Hosted::start(ForgeKind::Github).await;
    review_and_merge(&github, &github.install_app()).await;
    let gitlab = Hosted::start(ForgeKind::Gitlab).await;
    review_and_merge(&gitlab, &gitlab.secret().await).await;
}

#[tokio::test]
async fn a_real_gitea_reports_reviews_and_merges_only_the_named_head() {
    let Some(gitea) = Gitea::start().await else { return };
    let repository = gitea.repository("infra").await;
    review_and_merge(&repository, &repository.secret().await).await;
}

async fn review_and_merge(host: &dyn Host, secret: &GitSecret) {
    let plane = plane().await;
    let forge = connect(&plane, host, secret).await;
    let older = host.commit(ALICE, "change", &[("main.tf", Some("# one\n"))]).await;
    host.commit(ALICE, "change", &[("main.tf", Some("# two\n"))]).await;
    let number = host.open(NewPull::of("change")).await;
    let pull = forge.pull_request(number).await.unwrap();
    let comment = forge.create_comment(number, MARKER).await.unwrap();
    let shown_at = forge.comment_time(number, comment).await.unwrap();

    host.next_second().await;
    for verdict in [Verdict::Approve, Verdict::RequestChanges, Verdict::Approve] {
        host.review(BOB, number, verdict).await;
        let reviews = forge.approving_reviews(&pull).await.unwrap();
        assert_eq!(reviews.len(), usize::from(verdict == Verdict::Approve), "{reviews:?}");
        assert!(reviews.iter().all(|one| one.is_at_head && one.submitted_at > Some(shown_at)), "{reviews:?}");
    }

    assert_obstacles(forge.as_ref(), number, &[]).await;
    forge.merge(&ForgePullRequest { head_sha: older, ..pull.clone() }).await.unwrap_err();
    let (forge, pull) = (forge.as_ref(), &pull);
    poll(
        WAIT_MAX,
        POLL_INTERVAL,
        || async move { forge.merge(pull).await.map_err(|error| error.to_string()) },
    )
    .await;
    assert_eq!(forge.pull_request(number).await.unwrap().status, PullRequestStatus::Merged);
}
