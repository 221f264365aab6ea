//! The checks that workspaces share with catalog instances.

use plumbline_core::formats::plans::RiskClass;
use plumbline_test_support::executor::helm::world::helms;
use serde_json::json;

use super::assert_contains;
use crate::executor::helm::world::HelmFixture;

#[tokio::test(flavor = "multi_thread")]
async fn a_plan_names_the_claims_that_it_loses_and_a_failed_job_fails_the_apply() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["store"]);
        shop.install_case();
        shop.world.commit(&[("values.yaml", "{ persist: false, job: fails }")]);

        let planned = shop.plan().await;

        let notices = serde_json::to_string(&planned.fake.told().notices).unwrap();
        assert_contains(&notices, &["abandoned_claim", &shop.address("PersistentVolumeClaim", "data")]);
        let applied = shop.apply(&planned).await;
        let error = applied.fake.told().failed.clone().expect("the apply failed").error;
        assert_contains(&error, &["Job job: Failed=True"]);

        let uid = shop.object("job", "job")["metadata"]["uid"].take();
        let owner = json!({ "apiVersion": "batch/v1", "kind": "Job", "name": "job", "uid": uid });
        shop.patch("pvc", "data", &json!({ "metadata": { "ownerReferences": [owner] } }));
        shop.world.commit(&[("values.yaml", "persist: false")]);
        let planned = shop.plan().await;
        let risk = planned.fake.told().plan_done.as_ref().and_then(|done| done.risk);
        assert_eq!(risk, Some(RiskClass::StatefulDestroy));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_plan_names_the_claims_that_a_scale_down_leaves_and_the_remedy_for_an_immutable_field() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["ring"]);
        shop.install_case();
        shop.kubectl(&["rollout", "status", "statefulset/ring", "--timeout=60s"]);

        shop.world.commit(&[("values.yaml", "replicas: 1")]);
        let notices = serde_json::to_string(&shop.plan().await.fake.told().notices).unwrap();
        assert_contains(&notices, &["unused: data-ring-1, data-ring-2;"]);

        shop.world.commit(&[("values.yaml", "versioned: true")]);
        assert_contains(&shop.refused().await, &["kubectl delete statefulset ring", "--cascade=orphan"]);
    }
}
