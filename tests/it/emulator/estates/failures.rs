//! `plumb run show` says what to fix, and how far an apply got.

use std::time::Duration;

use plumbline_test_support::polling::{INTERVAL, poll};

use super::Estate;

const PARTIAL_APPLY: &str = include_str!("../../../fixtures/cases/console/partial-apply/main.tf");
const ZONES: &str = r#"
variable "zones" { type = list(string) }
output "zones" { value = var.zones }
output "token" {
  value     = "keep-me-hidden"
  sensitive = true
}
"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_failed_run_names_its_error_and_the_result_of_each_resource() {
    let estate = Estate::with(&[("web/main.tf", PARTIAL_APPLY), ("web/zones.tf", ZONES)]).await;
    estate.create("web", "").await;
    estate.expect("var set zones '[\"a\"]' --workspace web", 0, &["expects a list", "with --hcl"]).await;
    estate.plumb("run plan web", 1).await;
    let error = "terraform plan failed: Invalid value for input variable (web/zones.tf:2, var.zones)";
    let shown = estate.expect("run show RUN", 0, &[error, "plumb var set zones --hcl --workspace"]).await;
    assert!(!shown.contains("tfvars"), "{shown}");

    estate.plumb("var set zones --hcl --workspace web", 0).await;
    estate.plumb("run apply web", 3).await;
    estate.plumb("approve RUN --yes", 1).await;
    let error = "local-exec provisioner error (web/main.tf:6, terraform_data.failed)";
    let shown = estate
        .expect("run show RUN", 0, &[error, "quota exceeded", "1 done, 1 failed, 1 not started."])
        .await;
    let words = Vec::from_iter(shown.split_whitespace()).join(" ");
    for row in [
        "failed create terraform_data.failed local-exec provisioner error",
        "not started create terraform_data.not_started",
        "done create terraform_data.created id=",
    ] {
        assert!(words.contains(row), "{row:?} is missing in:\n{shown}");
    }
    let listed = poll(Duration::from_secs(90), INTERVAL, async || {
        let listed = estate.plumb("resource list --search terraform_data", 0).await;
        if listed.contains("terraform_data.failed (tainted)") { Ok(listed) } else { Err(listed) }
    })
    .await;
    assert_eq!(listed.matches("(tainted)").count(), 1, "{listed}");

    estate.commit(&[("web/main.tf", &PARTIAL_APPLY.replace("exit 1", "true"))]);
    estate.apply("web").await;
    let shown =
        estate.expect("run show RUN", 0, &["2 done.", "zones = [\"a\"]", "token = (sensitive)"]).await;
    assert!(!shown.contains("keep-me-hidden") && !shown.contains("Warning"), "{shown}");
    estate.stop().await;
}
