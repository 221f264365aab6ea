//! Installing, renaming and destroying releases.

use std::collections::BTreeMap;

use plumbline_core::formats::plans::RiskClass;
use plumbline_core::formats::releases::ReleaseName;
use plumbline_test_support::executor::fake_callback::FakeCallback;
use plumbline_test_support::executor::helm::world::{helms, one_helm};
use plumbline_test_support::executor::tools::mirror;

use super::assert_contains;
use crate::executor::helm::world::{HelmFixture, Plan};
use crate::executor::variables::variable;

#[tokio::test(flavor = "multi_thread")]
async fn a_chart_that_fails_lint_without_a_cluster_is_installed() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["lint-without-cluster"]);

        let planned = shop.plan().await;
        assert_contains(&planned.fake.log_of("Helm Lint"), &["nil pointer"]);
        shop.applied(&planned).await;

        let uid = &shop.object("namespace", "default")["metadata"]["uid"];
        assert_eq!(&shop.object("configmap", "settings")["data"]["cluster"], uid);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_vendored_dependency_is_used_without_its_repository() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["vendored-dependency"]);
        let chart = shop.read("chart/Chart.yaml").replace("REPOSITORY", &mirror(BTreeMap::new()).await);
        shop.world.commit(&[("chart/Chart.yaml", &chart)]);

        let plan = Plan::of(&shop.plan().await);

        plan.assert_line(&[&shop.address("ConfigMap", "settings"), "will be created"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_renamed_release_is_refused_and_a_destroy_removes_the_installed_one() {
    for helm in helms() {
        let mut shop = HelmFixture::of_cases(helm, &["renamed-release"]);
        shop.install_case();
        let installed = ReleaseName { namespace: shop.namespace.clone(), name: "app".into() };
        let refusal = format!("this workspace manages the release {installed}, which is still installed");
        shop.world.bundle.release = Some(installed);
        let renamed = shop.read("plumbline.yaml").replace("release_name: app", "release_name: other");
        shop.world.commit(&[("plumbline.yaml", &renamed)]);
        assert_contains(&shop.refused().await, &[&refusal]);

        shop.destroy();
        let planned = shop.plan().await;
        Plan::of(&planned).assert_line(&[&shop.address("Release", "app"), "will be removed"]);
        shop.applied(&planned).await;
        assert!(shop.object("configmap", "app-settings").is_null());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_destroy_names_the_claims_that_it_deletes_and_those_that_it_keeps() {
    for helm in helms() {
        let mut shop = HelmFixture::of_cases(helm, &["claim-retention"]);
        shop.install_case();
        let ready = "--for=jsonpath={.status.readyReplicas}=1";
        shop.kubectl(&["wait", "statefulset/cache", "statefulset/store", ready, "--timeout=60s"]);
        shop.destroy();

        let planned = shop.plan().await;

        let plan = Plan::of(&planned);
        plan.assert_counts([0, 0, 3]);
        plan.assert_line(&[&shop.address("PersistentVolumeClaim", "data-cache-0"), "will be deleted"]);
        plan.assert_line(&[&format!("  kept {}: ", shop.address("PersistentVolumeClaim", "data-store-0"))]);
        let risk = planned.fake.told().plan_done.as_ref().and_then(|done| done.risk);
        assert_eq!(risk, Some(RiskClass::StatefulDestroy));

        shop.applied(&planned).await;
        shop.kubectl(&["wait", "pvc/data-cache-0", "--for=delete", "--timeout=60s"]);
        assert!(!shop.object("pvc", "data-store-0").is_null());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_takeover_names_the_values_that_it_drops_and_changes_nothing_once_they_are_variables() {
    for helm in helms() {
        let mut shop = HelmFixture::of_cases(helm, &["takeover"]);
        let set = "--set=password=from-the-pipeline";
        shop.helm_ok(&["install", "app", "chart", "--values=values.yaml", set, "--create-namespace"]);

        let planned = shop.plan().await;

        let notices = planned.fake.told().notices.notices.clone();
        let notice = notices.iter().find(|notice| notice.doubts_plan()).expect("a doubt");
        assert!(notice.summary.ends_with("does not set: password"), "{notice:?}");
        assert_contains(notice.remedy.as_ref().unwrap(), &["plumb var set 'helm:password' --secret"]);
        assert!(!planned.fake.all_logs().contains("from-the-pipeline"));

        shop.world.bundle.variables = vec![variable("helm:password", "from-the-pipeline", true, false)];
        let planned = shop.plan().await;
        Plan::of(&planned).assert_counts([0, 0, 0]);
        assert!(!planned.fake.told().notices.notices.iter().any(|notice| notice.doubts_plan()));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_destroy_of_a_release_with_another_owner_is_refused() {
    let Some(helm) = one_helm() else { return };
    let mut shop = HelmFixture::of_cases(helm, &["takeover"]);
    shop.destroy();
    let fake = FakeCallback::start(shop.world.bundle.clone()).await;
    fake.told().release_refusal = Some("managed by the workspace first".into());

    let planned = shop.world.start_against(fake).finish().await;

    let error = planned.fake.told().failed.clone().expect("a report").error;
    assert_contains(&error, &["managed by the workspace first"]);
}
