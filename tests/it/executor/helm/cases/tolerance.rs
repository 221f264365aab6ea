//! Changes outside of Helm that are no drift, and that a plan still reverts.

use plumbline_core::formats::plans::{DriftType, PlanDrift};
use plumbline_core::formats::protocol::RunCommand;
use plumbline_test_support::executor::helm::world::helms;
use serde_json::json;

use super::assert_contains;
use super::drift::check_drift;
use crate::executor::helm::world::{HelmFixture, Plan};

fn types(drift: &PlanDrift) -> Vec<DriftType> {
    drift.findings.iter().map(|finding| finding.drift_type).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn autoscaled_replicas_and_an_expired_job_are_tolerated_and_the_plan_says_that_the_apply_reverts_them()
{
    for helm in helms() {
        let mut shop = HelmFixture::of_cases(helm, &["autoscaled"]);
        shop.install_case();
        // As the autoscaling and TTL controllers would.
        shop.kubectl(&["scale", "deployment/web", "--replicas=3"]);
        shop.kubectl(&["delete", "job/setup", "--ignore-not-found"]);

        let (plan, drift) = check_drift(&mut shop).await;

        assert_eq!(types(&drift), [DriftType::Tolerated; 2], "{drift:?}\n{}", plan.text);
        plan.assert_counts([1, 1, 0]);
        plan.assert_line(&["spec.replicas: 3 -> 2"]);
        plan.assert_line(&[&shop.address("Deployment", "web"), "autoscaler", "the apply resets them"]);
        plan.assert_line(&[&shop.address("Job", "setup"), "the apply runs it again"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_autoscaler_outside_of_the_release_and_an_ignored_field_are_tolerated_but_another_field_is_drift()
{
    for helm in helms() {
        let mut shop = HelmFixture::start(helm);
        let settings = format!(
            "{}  ignore_drift:\n  - {{kind: Deployment, name: 'w*', path: 'spec.template.spec.containers[*].image'}}\n  \
             - {{kind: Ingress, path: spec}}\n",
            shop.read("plumbline.yaml")
        );
        shop.world.commit(&[("plumbline.yaml", &settings)]);
        shop.install();
        shop.kubectl(&["autoscale", "deployment/web", "--min=3", "--max=9"]);
        shop.kubectl(&["scale", "deployment/web", "--replicas=3"]);
        shop.kubectl(&["set", "image", "deployment/web", "web=web:v2"]);

        shop.world.bundle.command = RunCommand::Drift;
        let checked = shop.plan().await;

        let drift = checked.fake.told().plan_done.clone().and_then(|done| done.drift).unwrap();
        assert_eq!(types(&drift), [DriftType::Tolerated], "{drift:?}");
        Plan::of(&checked).assert_line(&["image: \"web:v2\" -> \"web:v1\""]);
        assert_contains(&checked.fake.all_logs(), &["ignore_drift lists Ingress *, which matches no object"]);

        shop.patch("secret", "web", &json!({ "stringData": { "password": "changed-by-hand" } }));
        let (plan, drift) = check_drift(&mut shop).await;
        assert_eq!(drift.counts(), [1, 0, 0], "{}", plan.text);
    }
}
