//! Checkov on the rendered objects of a Helm workspace.

use std::path::Path;

use plumbline_core::delivery::gates::{GateKind, GateMode, Verdict};
use plumbline_core::formats::protocol::AcceptedFindings;
use plumbline_test_support::executor::helm::world::{one_helm, tool_dirs};

use super::world::HelmFixture;
use crate::executor::gates::told;

/// Checkov silently skips the second hook, because of the name of its variable.
const HOOKS: &str = r#"
apiVersion: v1
kind: Pod
metadata: {name: migrate, annotations: {helm.sh/hook: pre-install}}
spec: {containers: [{name: migrate, image: "web:v1", securityContext: {privileged: true}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: hidden, annotations: {helm.sh/hook: pre-install}}
spec: {containers: [{name: hidden, image: "web:v1", env: [{name: "a#b", value: c}]}]}
"#;

#[tokio::test(flavor = "multi_thread")]
async fn checkov_reports_objects_and_hooks_by_address_and_a_skipped_object_blocks() {
    let Some(helm) = one_helm() else { return };
    let Some(checkov) = std::env::var_os("PLUMBLINE_TEST_CHECKOV") else {
        eprintln!("SKIP: PLUMBLINE_TEST_CHECKOV does not name a checkov");
        return;
    };
    let directories = format!("{}:{}", tool_dirs(&helm), Path::new(&checkov).parent().unwrap().display());
    let mut shop = HelmFixture::start(helm);
    shop.world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), directories));
    shop.world.commit(&[("chart/templates/hooks.yaml", HOOKS)]);
    shop.world.bundle.gates.modes.scan = GateMode::Enforce;
    let web = shop.address("Deployment", "web");
    let findings = vec![("CKV2_K8S_6".to_owned(), web.clone())];
    shop.world.bundle.gates.baseline = vec![AcceptedFindings { reason: "legacy".into(), findings }];

    let planned = shop.plan().await;
    let report = told(&planned, GateKind::Scan).unwrap();
    assert_eq!(report.result.verdict, Verdict::Violated, "{report:?}");
    let found = |rule: &str| -> Vec<(String, bool)> {
        let findings = report.findings.iter().filter(|finding| finding.rule == rule);
        findings.map(|finding| (finding.resource.clone().unwrap(), finding.waived.is_some())).collect()
    };
    assert_eq!(found("CKV_K8S_16"), [(shop.address("Pod", "migrate"), false)]);
    assert_eq!(found("object-not-scanned"), [(shop.address("Pod", "hidden"), false)]);
    assert!(found("CKV2_K8S_6").contains(&(web, true)), "{report:?}");
    assert_eq!(found("CKV_K8S_21"), [], "the objects are not in the namespace `default`");
}
