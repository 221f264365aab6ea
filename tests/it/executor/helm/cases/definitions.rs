//! CustomResourceDefinitions in `crds/` and `templates/`, and custom resources.

use plumbline_core::formats::plans::RiskClass;
use plumbline_test_support::executor::helm::world::helms;
use serde_json::json;

use super::assert_contains;
use crate::executor::helm::world::{HelmFixture, Plan};

#[tokio::test(flavor = "multi_thread")]
async fn a_definition_that_exists_is_no_change_for_an_upgrade_or_a_reinstall() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["definition-after-dashes", "definition-already-there"]);
        shop.install_case();
        let upgrade = Plan::of(&shop.plan().await);
        assert!(!upgrade.summary.has_changes(), "{}", upgrade.text);
        assert!(!upgrade.text.contains("Helm does not"), "{}", upgrade.text);

        shop.helm_ok(&["uninstall", "app"]);
        let reinstall = Plan::of(&shop.plan().await);
        reinstall.assert_counts([1, 0, 0]);
        reinstall.assert_line(&[&shop.address("ConfigMap", "settings"), "will be created"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_reports_that_helm_does_not_install_a_new_definition_and_fails_if_an_object_needs_it() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["new-definition"]);
        shop.install_case();
        let definition = format!("gauges.{}", shop.group());

        shop.world.commit(&[("chart/crds/gauge.yaml", &shop.read("later/crds/gauge.yaml"))]);
        let plan = Plan::of(&shop.plan().await);
        plan.assert_counts([0, 0, 0]);
        plan.assert_line(&["Helm does not install", &definition]);

        shop.world.commit(&[("chart/templates/gauge.yaml", &shop.read("later/templates/gauge.yaml"))]);
        assert_contains(&shop.refused().await, &["Helm does not install", &definition]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_manual_edit_of_a_custom_resource_is_reverted() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["custom-resource-drift"]);
        shop.install_case();
        let dials = format!("dials.{}", shop.group());
        shop.patch(&dials, "main", &json!({ "spec": { "level": 9 } }));

        let planned = shop.plan().await;
        shop.applied(&planned).await;

        Plan::of(&planned).assert_line(&["spec.level: 9 -> 1"]);
        assert_eq!(shop.object(&dials, "main")["spec"]["level"], 1);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_definition_below_templates_is_changed_and_its_deletion_is_a_stateful_destroy() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["crds-below-templates"]);
        shop.install_case();

        shop.commit_second_values();
        Plan::of(&shop.plan().await).assert_counts([0, 1, 0]);

        shop.world.commit(&[("values.yaml", &shop.read("values-3.yaml"))]);
        let planned = shop.plan().await;
        Plan::of(&planned).assert_line(&[&format!("- CustomResourceDefinition ledgers.{}", shop.group())]);
        assert_eq!(planned.fake.told().plan_done.as_ref().unwrap().risk, Some(RiskClass::StatefulDestroy));
    }
}
