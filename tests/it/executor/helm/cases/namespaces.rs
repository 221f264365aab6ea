//! A chart that contains the Namespace of its own release.

use plumbline_test_support::executor::helm::world::helms;

use super::assert_contains;
use crate::executor::helm::world::HelmFixture;

const TEMPLATE: &str = "chart/templates/namespace.yaml";
const NAMESPACE: &str = "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: {{ .Release.Namespace }}\n";

#[tokio::test(flavor = "multi_thread")]
async fn a_release_installs_updates_and_destroys_its_namespace_but_no_hook_or_upgrade_deletes_it() {
    for helm in helms() {
        let mut shop = HelmFixture::start(helm);
        let commit = |metadata: &str| shop.world.commit(&[(TEMPLATE, &format!("{NAMESPACE}  {metadata}\n"))]);
        commit("annotations: {helm.sh/hook: pre-install}");
        assert_contains(&shop.refused().await, &["cannot be a hook"]);

        for (label, absent) in [("first", "second"), ("second", "first")] {
            commit(&format!("labels: {{{label}: set}}"));
            let log = shop.applied(&shop.plan().await).await.fake.all_logs();
            assert_contains(&log, &["The cluster matches the plan."]);
            let labels = shop.object("namespace", &shop.namespace)["metadata"]["labels"].take();
            assert!(labels[label] == "set" && labels[absent].is_null(), "{labels}");
        }

        shop.world.commit(&[(TEMPLATE, "")]);
        assert_contains(&shop.refused().await, &["an upgrade cannot delete it"]);

        shop.destroy();
        shop.applied(&shop.plan().await).await;
        assert!(shop.object("namespace", &shop.namespace).is_null());
    }
}
