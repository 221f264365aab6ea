//! The journeys with charts, repeated with Helm 4.

use plumbline_test_support::again::run_again;
use plumbline_test_support::executor::helm::world::MAJORS_VARIABLE;

#[tokio::test]
async fn the_same_journeys_pass_with_helm_4() {
    let filters = ["emulator::charts::", "emulator::reviews::a_definition_below_templates"];
    let passed = run_again(&filters, &[(MAJORS_VARIABLE, "4")]).await;
    assert!(passed >= 2, "only {passed} tests ran");
}
