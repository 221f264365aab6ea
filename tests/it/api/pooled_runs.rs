//! The API of runs behind PgBouncer in transaction mode.

use plumbline_test_support::again::run_through_pooler;

#[tokio::test]
async fn the_tests_of_runs_pass_through_a_transaction_pooler() {
    run_through_pooler(&["api::runs::"], 100).await;
}
