//! Which differences make a workspace drifted.

use plumbline_core::formats::plans::{DriftType, PlanDrift};
use plumbline_core::formats::protocol::RunCommand;
use plumbline_test_support::executor::helm::world::helms;
use serde_json::json;

use crate::executor::helm::world::{HelmFixture, Plan};

pub(super) async fn check_drift(shop: &mut HelmFixture) -> (Plan, PlanDrift) {
    shop.world.bundle.command = RunCommand::Drift;
    let checked = shop.plan().await;
    let drift = checked.fake.told().plan_done.clone().and_then(|done| done.drift);
    (Plan::of(&checked), drift.expect("a drift check reports its findings"))
}

#[tokio::test(flavor = "multi_thread")]
async fn an_older_api_version_fields_that_the_server_fills_and_a_port_for_two_protocols_are_no_drift() {
    for helm in helms() {
        let mut shop =
            HelmFixture::of_cases(helm, &["older-api-version", "empty-then-filled", "tcp-and-udp"]);
        shop.install_case();
        let role = format!("clusterrole/{}", shop.namespace);
        shop.kubectl(&["wait", &role, "--for=jsonpath={.rules[0].verbs[0]}", "--timeout=60s"]);
        // As the autoscaler would. `autoscaling/v1` returns conditions in an annotation.
        let status = json!({ "status": { "conditions": [{ "type": "AbleToScale", "status": "True" }] } });
        shop.kubectl(&["patch", "hpa/web", "--subresource=status", "--patch", &status.to_string()]);

        let (plan, drift) = check_drift(&mut shop).await;

        assert!(!drift.has_drift() && !plan.summary.has_changes(), "{drift:?}\n{}", plan.text);
        assert!(!plan.text.contains("outside of Helm"), "{}", plan.text);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_generated_password_and_a_manually_added_field_are_shown_and_tolerated() {
    for helm in helms() {
        let mut shop = HelmFixture::of_cases(helm, &["made-up-password", "added-by-hand"]);
        shop.install_case();
        shop.kubectl(&["set", "env", "deployment/web", "DEBUG=1"]);

        let (plan, drift) = check_drift(&mut shop).await;

        let (deployment, secret) = (shop.address("Deployment", "web"), shop.address("Secret", "login"));
        plan.assert_line(&["data.password", "\"(generated on every render)\""]);
        plan.assert_line(&[&deployment, "was changed outside of Helm"]);
        plan.assert_line(&["DEBUG"]);
        let mut findings: Vec<_> =
            drift.findings.into_iter().map(|finding| (finding.address, finding.drift_type)).collect();
        findings.sort();
        assert_eq!(findings, [(deployment, DriftType::Tolerated), (secret, DriftType::Tolerated)]);
    }
}

/// The checksum is of one random value at the install, and of the stored password from then on.
const CHECKSUM: &str = r#"
{{- define "password" }}{{ lookup "v1" "Secret" .Release.Namespace "login" | dig "data" "password" (randAlpha 12) }}{{ end }}
apiVersion: v1
kind: Secret
metadata: {name: login}
data: {password: {{ include "password" . }}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {checksum: "{{ include "password" . | sha256sum }}", colour: {{ .Values.colour | default "blue" }}}
"#;

#[tokio::test(flavor = "multi_thread")]
async fn what_unchanged_inputs_render_differently_is_explained_and_tolerated_until_the_inputs_change() {
    for helm in helms() {
        let mut shop = HelmFixture::of_cases(helm, &["made-up-password"]);
        shop.world.commit(&[("chart/templates/login.yaml", CHECKSUM)]);
        shop.applied(&shop.plan().await).await;

        let (plan, drift) = check_drift(&mut shop).await;
        plan.assert_counts([0, 1, 0]);
        plan.assert_line(&[&shop.address("ConfigMap", "settings"), "chart and values are unchanged"]);
        assert!(!drift.has_drift(), "{drift:?}");

        shop.world.commit(&[("values.yaml", "colour: green\n")]);
        let (plan, drift) = check_drift(&mut shop).await;
        assert!(drift.has_drift() && !plan.text.contains("are unchanged"), "{}", plan.text);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edit_that_helm_cannot_revert_fails_a_plan_and_is_reported_by_a_drift_check() {
    for helm in helms() {
        let mut shop = HelmFixture::of_cases(helm, &["patch-details"]);
        shop.world.commit(&[("values.yaml", "second: true\n")]);
        shop.install_case();
        let edit = json!([{ "op": "replace", "path": "/spec/ports/1/port", "value": 91 }]);
        shop.kubectl(&["patch", "service/dns", "--type=json", "--patch", &edit.to_string()]);

        let error = shop.refused().await;
        let (plan, drift) = check_drift(&mut shop).await;

        assert!(error.contains("edited outside of Helm") && error.contains("Duplicate value"), "{error}");
        let service = shop.address("Service", "dns");
        plan.assert_line(&[&service, "an apply would fail"]);
        let finding = drift.findings.iter().find(|finding| finding.address == service);
        assert_eq!(finding.map(|finding| finding.drift_type), Some(DriftType::Modified), "{drift:?}");
    }
}
