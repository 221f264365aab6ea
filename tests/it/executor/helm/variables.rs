//! Variables have no effect in a Helm workspace, and its runs warn about them.

use plumbline_core::formats::protocol::Variable;

use super::world::{HelmFixture, SETTINGS, one_helm};
use crate::executor::variables::variable;

#[tokio::test(flavor = "multi_thread")]
async fn variables_of_the_workspace_are_reported_as_unused_and_reach_no_hook() {
    let Some(helm) = one_helm() else { return };
    let mut shop = HelmFixture::start(helm);
    shop.world.commit(&[("plumbline.yaml", &format!("{SETTINGS}hooks:\n  pre_plan: [env]\n"))]);
    let own = |key| Variable { warn_if_unused: true, ..variable(key, "1", false, false) };
    shop.world.bundle.variables = vec![own("replicas"), variable("shared", "1", false, false)];
    shop.world.bundle.environment_variables = vec![own("HELM_DEBUG")];

    let logs = shop.plan().await.fake.all_logs();

    assert!(logs.contains("no effect in a Helm workspace (replicas, HELM_DEBUG)"), "{logs}");
    assert!(logs.contains("TF_IN_AUTOMATION=1") && !logs.contains("HELM_DEBUG=1"), "{logs}");
}
