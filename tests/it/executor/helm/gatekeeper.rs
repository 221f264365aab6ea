//! Gatekeeper's templates and constraints in a Helm plan.

use plumbline_core::delivery::gates::Verdict;
use plumbline_test_support::executor::helm::world::one_helm;

use super::world::HelmFixture;
use crate::executor::policies::{enforce, use_repository};

const REVIEWED_PODS: &str = r#"apiVersion: templates.gatekeeper.sh/v1
kind: ConstraintTemplate
metadata: {name: requiredlabel}
spec:
  crd: {spec: {names: {kind: RequiredLabel}}}
  targets:
    - target: admission.k8s.gatekeeper.sh
      rego: |
        package requiredlabel

        violation[{"msg": msg}] {
          not input.review.object.metadata.labels[input.parameters.label]
          msg := sprintf("a %s needs the label %s", [input.review.kind.kind, input.parameters.label])
        }
---
apiVersion: constraints.gatekeeper.sh/v1beta1
kind: RequiredLabel
metadata: {name: reviewed-pods}
spec:
  match: {kinds: [{apiGroups: [""], kinds: [Pod]}]}
  parameters: {label: reviewed-by}
"#;

#[tokio::test(flavor = "multi_thread")]
async fn a_constraint_on_pods_blocks_the_deployment_that_would_create_them() {
    let Some(helm) = one_helm() else { return };
    let mut shop = HelmFixture::start(helm);
    use_repository(&mut shop.world, &[("pods.yaml", REVIEWED_PODS)]);

    let (report, _) = enforce(&mut shop.world).await;
    assert_eq!(report.result.verdict, Verdict::Violated, "{report:?}");
    let deployment = Some(shop.address("Deployment", "web"));
    let finding = report.findings.iter().find(|finding| finding.resource == deployment).unwrap();
    assert_eq!(finding.rule, "repository/RequiredLabel.reviewed-pods");
    assert_eq!(finding.message, "[reviewed-pods] a Pod needs the label reviewed-by");
}
