//! The API of sessions and workspaces behind PgBouncer in transaction mode.

use plumbline_test_support::again::run_through_pooler;

#[tokio::test]
async fn the_tests_of_sessions_and_workspaces_pass_through_a_transaction_pooler() {
    run_through_pooler(&["api::auth::", "api::workspaces::"], 20).await;
}
