//! Hooks without a name, and list entries that share one.

use plumbline_test_support::executor::helm::world::{helms, helms_of};
use serde_json::Value;

use super::assert_contains;
use super::drift::check_drift;
use crate::executor::helm::world::{HelmFixture, Plan};

#[tokio::test(flavor = "multi_thread")]
async fn a_hook_with_a_generated_name_is_applied_unless_helm_would_have_to_delete_it() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["generate-name"]);

        let planned = shop.plan().await;
        let log = shop.applied(&planned).await.fake.log_of("Helm Upgrade");

        let hook = shop.address("Job", "migrate-*");
        Plan::of(&planned).assert_line(&[&hook, "runs at pre-install"]);
        assert_contains(&log, &["The cluster matches the plan."]);
        assert!(shop.kubectl(&["get", "jobs", "--output=name"]).starts_with(b"job.batch/migrate-"));

        let template = "chart/templates/all.yaml";
        shop.world.commit(&[(template, &shop.read(template).replace("hook-failed", "hook-succeeded"))]);
        assert_contains(&shop.refused().await, &[&hook, "cannot delete"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_variable_that_is_set_twice_is_no_drift_and_is_planned_as_helm_3_changes_it_or_helm_4_rejects_it() {
    for helm in helms() {
        let mut shop = HelmFixture::of_cases(helms_of("3").remove(0), &["env-twice"]);
        shop.install_case();
        shop.use_helm(helm);
        if !shop.is_helm_3() {
            assert_contains(&shop.refused().await, &["duplicate entries for key", "MODE", "tool_version"]);
            continue;
        }
        let command = shop.world.bundle.command;
        let (plan, drift) = check_drift(&mut shop).await;
        assert!(drift.findings.is_empty() && !plan.summary.has_changes(), "{drift:?}\n{}", plan.text);

        shop.world.bundle.command = command;
        shop.world.commit(&[("values.yaml", "mode: slow\n")]);
        let planned = shop.plan().await;
        let document: Value = serde_json::from_slice(&planned.fake.told().artifacts["plan_json"]).unwrap();
        shop.applied(&planned).await;

        Plan::of(&planned).assert_line(&["env \"MODE\" is listed more than once"]);
        let (after, env) =
            (&document["resource_changes"][0]["change"]["after"], "/spec/template/spec/containers/0/env");
        assert_eq!(after.pointer(env), shop.object("deployment", "web").pointer(env));
    }
}
