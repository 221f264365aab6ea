//! Tests that run other tests of this program again, under another setting.

use std::process::{Command, Stdio};

use crate::pgbouncer::PgBouncer;
use crate::plane::POOLER_PORT_VARIABLE;

/// Runs the tests whose names contain one of the filters, with the variables set. They must pass; returns how many did.
/// Their skip notices are passed on.
pub async fn run_again(filters: &[&str], variables: &[(&str, &str)]) -> usize {
    let mut again = Command::new(std::env::current_exe().unwrap());
    again.args(filters).args(["--test-threads=4", "--show-output"]);
    again.envs(variables.iter().copied()).stdin(Stdio::null());
    let output = tokio::task::spawn_blocking(move || again.output().unwrap()).await.unwrap();
    let said = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "with {variables:?}: {said}");
    said.lines().filter(|line| line.starts_with("SKIP: ")).for_each(|line| eprintln!("{line}"));
    for filter in filters.iter().filter(|filter| !filter.starts_with("--")) {
        assert!(said.contains(filter), "no test of this program matches {filter}");
    }
    said.matches(" ... ok").count()
}

/// Runs the tests again with their planes behind PgBouncer in transaction mode.
pub async fn run_through_pooler(filters: &[&str], tests_min: usize) {
    let Some(pooler) = PgBouncer::for_test_cluster().await else { return };
    let passed = run_again(filters, &[(POOLER_PORT_VARIABLE, &pooler.port.to_string())]).await;
    assert!(passed >= tests_min, "{passed} tests: {}", pooler.log());
}
