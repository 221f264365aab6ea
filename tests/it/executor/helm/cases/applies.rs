//! The cluster changes between a plan and its apply.

use plumbline_test_support::executor::helm::world::helms;
use serde_json::json;

use super::assert_contains;
use crate::executor::helm::world::{HelmFixture, Plan};

#[tokio::test(flavor = "multi_thread")]
async fn an_object_edited_after_the_plan_is_reported_as_a_difference() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["changed-lookup"]);
        shop.install_case();
        shop.commit_second_values();
        let planned = shop.plan().await;
        shop.patch("configmap", "settings", &json!({ "data": { "colour": "red", "size": "large" } }));

        let log = shop.applied(&planned).await.fake.log_of("Helm Upgrade");

        let differences: Vec<&str> =
            log.lines().filter(|line| line.contains("Differs from the plan: ")).collect();
        let settings = shop.address("ConfigMap", "settings");
        assert!(!differences.is_empty() && differences.iter().all(|line| line.contains(&settings)), "{log}");
        assert!(!log.contains("The cluster matches the plan."), "{log}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_apply_that_would_delete_an_object_that_the_plan_did_not_name_changes_nothing() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["changed-lookup"]);
        shop.install_case();
        shop.commit_second_values();
        let planned = shop.plan().await;
        Plan::of(&planned).assert_counts([0, 1, 0]);
        shop.kubectl(&["create", "configmap", "external"]);

        let refused = shop.apply(&planned).await;

        let error = refused.fake.told().failed.clone().expect("the apply failed").error;
        assert_contains(&error, &[&shop.address("ConfigMap", "fallback")]);
        assert!(!shop.object("configmap", "fallback").is_null());
        assert_eq!(shop.object("configmap", "settings")["data"]["colour"], "blue");
    }
}
