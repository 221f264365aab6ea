//! Helm workspaces, with the real `helm` 3 and 4 and `kubectl` on the shared API server.
//!
//! The fake callback runs in this process and the tests block on clients, so they need more than one thread.

mod cases;
mod eks;
mod failures;
mod gatekeeper;
mod lifecycle;
mod policies;
mod private;
mod pull_requests;
mod scans;
mod secrets;
mod sources;
mod variables;
mod world;

#[tokio::test]
async fn the_same_tests_pass_with_helm_4() {
    let filters = [
        "executor::helm::",
        "instances::stateful::",
        "instances::clusters::a_service_is_ordered",
        "--skip=with_helm_4",
        "--skip=cases::identities",
        "--skip=longer_than_a_token_lives",
    ];
    let passed = plumbline_test_support::again::run_again(
        &filters,
        &[(plumbline_test_support::executor::helm::world::MAJORS_VARIABLE, "4")],
    )
    .await;
    assert!(passed >= 45, "only {passed} tests ran");
}
