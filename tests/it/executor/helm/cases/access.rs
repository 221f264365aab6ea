//! Limited credentials, and clusters that cannot be used.

use plumbline_test_support::executor::helm::world::helms;
use plumbline_test_support::kubernetes::Cluster;
use plumbline_test_support::ports::reserved_port;
use serde_json::Value;

use super::assert_contains;
use crate::executor::helm::world::HelmFixture;

/// The role `admin` can read quotas, but not write them.
const QUOTA: &str =
    "apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: limits}\nspec: {hard: {pods: '9'}}\n";

#[tokio::test(flavor = "multi_thread")]
async fn credentials_for_one_namespace_install_a_chart_and_a_denied_verb_fails_the_plan() {
    for helm in helms() {
        let mut shop = HelmFixture::of_cases(helm, &["one-namespace-only"]);
        let kubeconfig = Cluster::shared().namespace_kubeconfig(&shop.namespace);
        shop.world.bundle.cluster.as_mut().unwrap().kubeconfig = kubeconfig;

        shop.applied(&shop.plan().await).await;
        assert_eq!(shop.object("configmap", "settings")["data"]["colour"], "blue");

        shop.world.commit(&[("chart/templates/quota.yaml", QUOTA)]);
        assert_contains(&shop.refused().await, &["cannot create resource \"resourcequotas\"", "cannot "]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unreachable_cluster_fails_the_plan_with_the_cause() {
    for helm in helms() {
        let mut shop = HelmFixture::start(helm);
        let access = shop.world.bundle.cluster.as_mut().unwrap();
        let mut kubeconfig: Value = serde_json::from_str(&access.kubeconfig).unwrap();
        let address = format!("127.0.0.1:{}", reserved_port());
        kubeconfig["clusters"][0]["cluster"]["server"] = format!("https://{address}").into();
        access.kubeconfig = kubeconfig.to_string();

        assert_contains(&shop.refused().await, &[&address, "refused"]);
    }
}
