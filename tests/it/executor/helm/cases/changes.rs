//! What the plan of an upgrade shows, and what it rejects.

use plumbline_test_support::executor::helm::world::{helms, helms_of};
use serde_json::{Value, json};

use super::assert_contains;
use crate::executor::helm::world::{HelmFixture, Plan};

/// The case, installed, with its second values committed.
fn before_upgrade(helm: std::path::PathBuf, case: &str) -> HelmFixture {
    let shop = HelmFixture::of_cases(helm, &[case]);
    shop.install_case();
    shop.commit_second_values();
    shop
}

#[tokio::test(flavor = "multi_thread")]
async fn a_changed_hook_shows_its_old_and_new_fields() {
    for helm in helms() {
        let shop = before_upgrade(helm, "hook-body");

        let plan = Plan::of(&shop.plan().await);

        plan.assert_line(&[&format!("  hook {}: runs at pre-upgrade", shop.address("Job", "migrate"))]);
        plan.assert_line(&["        - ", "[\"add-column\"]"]);
        plan.assert_line(&["        + ", "[\"drop-all-tables\"]"]);
        assert!(plan.summary.has_changes(), "{}", plan.text);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_object_named_after_the_revision_is_planned_as_a_deletion_and_a_creation() {
    for helm in helms() {
        let shop = before_upgrade(helm, "release-revision");

        let plan = Plan::of(&shop.plan().await);

        plan.assert_counts([1, 0, 1]);
        plan.assert_line(&[&shop.address("ConfigMap", "settings-1"), "will be deleted"]);
        plan.assert_line(&[&shop.address("ConfigMap", "settings-2"), "will be created"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_an_immutable_field_fails_the_plan() {
    for helm in helms() {
        let shop = before_upgrade(helm, "refused-by-server");

        let rejected = format!("the API server rejected {}: ", shop.address("StatefulSet", "web"));
        assert_contains(&shop.refused().await, &[&rejected, "updates to statefulset spec"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_removed_field_a_removed_list_item_and_a_replaced_probe_are_planned_as_they_are_applied() {
    for helm in helms() {
        let shop = before_upgrade(helm, "removed-fields");

        let planned = shop.plan().await;
        let log = shop.applied(&planned).await.fake.log_of("Helm Upgrade");

        let plan = Plan::of(&planned);
        plan.assert_counts([0, 1, 0]);
        for removed in ["workingDir", "LEGACY", "readinessProbe.httpGet"] {
            plan.assert_line(&[removed, "-> null"]);
        }
        plan.assert_line(&["readinessProbe.exec", "check"]);
        assert_contains(&log, &["The cluster matches the plan."]);
        let container = &shop.object("deployment", "web")["spec"]["template"]["spec"]["containers"][0];
        assert_eq!(container["env"], json!([{ "name": "MODE", "value": "normal" }]));
        assert!(container["workingDir"].is_null() && container["readinessProbe"]["httpGet"].is_null());
    }
}

/// Helm 3's patch removes the defaulted `rollingUpdate`. Helm 4's server-side apply keeps it, which the server rejects.
#[tokio::test(flavor = "multi_thread")]
async fn a_switch_to_the_recreate_strategy_is_planned_only_if_helm_can_apply_it() {
    for helm in helms() {
        let shop = before_upgrade(helm, "recreate-strategy");
        if shop.is_helm_3() {
            let planned = shop.plan().await;
            Plan::of(&planned).assert_line(&["spec.strategy.type: \"RollingUpdate\" -> \"Recreate\""]);
            let log = shop.applied(&planned).await.fake.log_of("Helm Upgrade");
            assert_contains(&log, &["The cluster matches the plan."]);
        } else {
            let rejected = format!("the API server rejected {}: ", shop.address("Deployment", "web"));
            assert_contains(&shop.refused().await, &[&rejected, "spec.strategy.rollingUpdate: Forbidden"]);
        }
    }
}

/// Helm's result differs by its version and by the version that wrote the objects, so the cluster is the oracle.
#[tokio::test(flavor = "multi_thread")]
async fn nulls_finalizers_secret_keys_and_duplicate_ports_of_a_helm_3_release_are_planned_as_helm_applies_them()
 {
    for helm in helms() {
        let mut shop = HelmFixture::of_cases(helms_of("3").remove(0), &["patch-details"]);
        shop.install_case();
        shop.use_helm(helm);
        shop.commit_second_values();
        shop.patch("deployment", "web", &json!({ "spec": { "replicas": 2 } }));

        let planned = shop.plan().await;
        let document: Value = serde_json::from_slice(&planned.fake.told().artifacts["plan_json"]).unwrap();
        shop.applied(&planned).await;

        let changes = document["resource_changes"].as_array().unwrap();
        for (kind, name, pointer) in [
            ("Deployment", "web", "/spec/replicas"),
            ("ConfigMap", "settings", "/metadata/finalizers"),
            ("Service", "dns", "/spec/ports"),
        ] {
            let change = &changes.iter().find(|change| change["type"] == kind).unwrap()["change"];
            assert_ne!(change["before"].pointer(pointer), change["after"].pointer(pointer), "{kind}");
            assert_eq!(change["after"].pointer(pointer), shop.object(kind, name).pointer(pointer), "{kind}");
        }
        let secret = &changes.iter().find(|change| change["type"] == "Secret").unwrap()["change"]["after"];
        assert_eq!(
            secret["data"]["dropped"].is_null(),
            shop.object("secret", "login")["data"]["dropped"].is_null()
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_plan_text_shows_each_difference_in_a_long_file_and_in_json() {
    for helm in helms() {
        let shop = before_upgrade(helm, "long-config");

        let plan = Plan::of(&shop.plan().await);

        assert_contains(
            &plan.text,
            &[
                "+ log_level = debug",
                "+ require_login = false",
                "[\"client.json\"].verify_tls: true -> false",
            ],
        );
        assert!(!plan.text.contains("option_30") && !plan.text.contains("welcome"), "{}", plan.text);
    }
}
