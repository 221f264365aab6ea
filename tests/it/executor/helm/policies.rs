//! Policies for Helm workspaces.

use plumbline_core::delivery::gates::Verdict;
use plumbline_test_support::executor::helm::world::one_helm;

use super::world::HelmFixture;
use crate::executor::gates::own;
use crate::executor::policies::{enforce, use_repository};

const KIND: &str = include_str!("../../../fixtures/cases/files/policies/kind.rego");
/// The password is too short for log redaction, so only the gate's own scrubbing can hide it.
const PRINTS: &str = r#"package main
import rego.v1
deny contains sprintf("%s is %s", [encoded, base64.decode(encoded)]) if {
  some object in input.manifests
  encoded := object.data.password
  base64.decode(encoded) == "hunter22"
  some change in input.resource_changes
  change.change.after.data.password == encoded
}
"#;

#[tokio::test(flavor = "multi_thread")]
async fn policies_get_each_manifest_and_real_secrets_whose_values_stay_hidden() {
    let Some(helm) = one_helm() else { return };
    let mut shop = HelmFixture::start(helm);
    shop.world.commit(&[("prod.yaml", "{tag: v1, password: hunter22}")]);
    shop.world.bundle.gates.policies.own = vec![own(PRINTS)];
    use_repository(&mut shop.world, &[("kind.rego", KIND)]);

    let (report, finished) = enforce(&mut shop.world).await;
    assert_eq!(report.result.verdict, Verdict::Violated, "{report:?}");
    let messages: Vec<&str> = report.findings.iter().map(|finding| finding.message.as_str()).collect();
    assert_eq!(messages, ["(sensitive value) is (sensitive value)", "no deployments"]);
    assert_eq!(report.findings[1].resource, Some(shop.address("Deployment", "web")));
    let plan = String::from_utf8_lossy(&finished.fake.told().artifacts["plan_json"]).into_owned();
    let shown = plan + &finished.fake.all_logs();
    assert!(!shown.contains("hunter22") && !shown.contains("aHVudGVyMjI"), "{shown}");
}
