//! The effect of a Helm plan.

use plumbline_test_support::executor::helm::world::one_helm;

use super::world::HelmFixture;
use crate::executor::pull_requests::{PullRequestsExt as _, differences, effect_of};

#[tokio::test(flavor = "multi_thread")]
async fn a_pull_request_has_the_effect_of_its_merge_commit_until_a_secret_changes() {
    let Some(helm) = one_helm() else { return };
    let mut shop = HelmFixture::start(helm);
    // Without a committed lock file, every run generates one with the current time.
    let chart = "apiVersion: v2\nname: web\nversion: 1.0.0\n\
                 dependencies: [{name: part, version: 1.0.0, repository: 'file://../part'}]\n";
    let part = "apiVersion: v2\nname: part\nversion: 1.0.0\n";
    shop.world.ask_for_effect();
    shop.world.open_pull_request(
        &[("chart/Chart.yaml", chart), ("part/Chart.yaml", part)],
        &[("prod.yaml", "tag: v2\n")],
    );
    let reviewed = effect_of(&shop.plan().await);

    shop.world.merge_pull_request();
    assert_eq!(effect_of(&shop.plan().await), reviewed);

    shop.world.commit(&[("prod.yaml", "tag: v2\npassword: hunter3hunter3\n")]);
    let secret = shop.address("Secret", "web");
    let expected = [secret.as_str(), "files", "manifests", "resource changes", "values"];
    assert_eq!(differences(&reviewed, &effect_of(&shop.plan().await)), expected);
}
