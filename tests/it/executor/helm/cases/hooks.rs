//! Hooks that delete objects with data.

use plumbline_core::formats::plans::RiskClass;
use plumbline_test_support::executor::helm::world::helms;

use super::assert_contains;
use super::drift::check_drift;
use crate::executor::helm::world::{HelmFixture, Plan};

/// Helm replaces `kept` despite its resource policy, and leaves `once` alone.
const MORE_HOOKS: &str = "
{{- range $name, $events := dict `kept` `pre-install,post-upgrade` `once` `pre-install` }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: {{ $name }}, annotations: {helm.sh/hook: '{{ $events }}', helm.sh/resource-policy: keep}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
{{- end }}
";

#[tokio::test(flavor = "multi_thread")]
async fn the_claims_that_hooks_replace_are_those_that_the_plan_counts_and_are_no_drift() {
    for helm in helms() {
        let mut shop = HelmFixture::of_cases(helm, &["hook-claim"]);
        shop.world.commit(&[("chart/templates/more.yaml", MORE_HOOKS)]);
        shop.install_case();
        let uids =
            || ["uploads", "kept", "once"].map(|name| shop.object("pvc", name)["metadata"]["uid"].take());
        let before = uids();

        let planned = shop.plan().await;

        let plan = Plan::of(&planned);
        plan.assert_counts([2, 0, 2]);
        for name in ["uploads", "kept"] {
            plan.assert_line(&[&shop.address("PersistentVolumeClaim", name), "deleted and created again"]);
        }
        let risk = planned.fake.told().plan_done.as_ref().and_then(|done| done.risk);
        assert_eq!(risk, Some(RiskClass::StatefulDestroy));
        let commands =
            planned.fake.told().plan_done.clone().and_then(|done| done.effects).expect("effects").commands;
        assert!(
            commands.iter().any(|one| one.resource_type == "helm_hook" && one.source.contains("/uploads"))
        );

        let log = shop.applied(&planned).await.fake.log_of("Helm Upgrade");
        assert_contains(&log, &["The cluster matches the plan."]);
        let after = uids();
        assert_eq!([0, 1, 2].map(|at| after[at] == before[at]), [false, false, true]);

        let (_, drift) = check_drift(&mut shop).await;
        assert!(drift.findings.is_empty(), "{drift:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_apply_does_not_let_a_hook_delete_a_claim_that_was_created_after_the_plan() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["hook-claim"]);
        shop.install_case();
        shop.kubectl(&["delete", "pvc", "uploads"]);
        let planned = shop.plan().await;
        Plan::of(&planned).assert_counts([1, 0, 0]);
        let hooks = shop.world.repo().join("hooks.yaml");
        std::fs::write(hooks, shop.helm(&["get", "hooks", "app"]).stdout).unwrap();
        shop.kubectl(&["create", "--filename=hooks.yaml"]);
        let uid = shop.object("pvc", "uploads")["metadata"]["uid"].take();

        let refused = shop.apply(&planned).await;

        let error = refused.fake.told().failed.clone().expect("the apply failed").error;
        assert_contains(&error, &["would delete", &shop.address("PersistentVolumeClaim", "uploads")]);
        assert_eq!(shop.object("pvc", "uploads")["metadata"]["uid"], uid);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_apply_stops_if_an_object_that_its_plan_deletes_is_now_kept() {
    const EXTRA: &str = "chart/templates/extra.yaml";
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["hook-claim"]);
        shop.world.commit(&[(EXTRA, "{apiVersion: v1, kind: ConfigMap, metadata: {name: extra}}")]);
        shop.install_case();
        shop.world.commit(&[(EXTRA, "")]);
        let planned = shop.plan().await;
        shop.kubectl(&["annotate", "configmap", "extra", "helm.sh/resource-policy=keep"]);

        let refused = shop.apply(&planned).await;

        let error = refused.fake.told().failed.clone().expect("the apply failed").error;
        assert_contains(&error, &["would keep", &shop.address("ConfigMap", "extra")]);
    }
}
