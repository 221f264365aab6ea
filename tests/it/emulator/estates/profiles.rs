//! Several AWS accounts in one workspace: the CLI, real Terraform, the real AWS provider and moto.

use plumbline_test_support::server_process::ServerProcess;

use super::{Estate, installed};

const STACK: &str = include_str!("../../../fixtures/cases/two-profiles/main.tf");
/// Fails the plan or the apply in which a provider has another account or role.
const CHECKS: &str = r#"
provider "aws" {
  alias                    = "by_path"
  profile                  = "dns"
  shared_credentials_files = ["~/.aws/credentials"]
  skip_metadata_api_check  = true
}
data "aws_caller_identity" "by_path" { provider = aws.by_path }
resource "terraform_data" "first" {
  lifecycle {
    precondition {
      condition = alltrue([
        strcontains(data.aws_caller_identity.workload.arn, "111111111111:assumed-role/plan/"),
        strcontains(data.aws_caller_identity.dns.arn, "222222222222:assumed-role/plan/"),
        strcontains(data.aws_caller_identity.by_path.arn, "222222222222:assumed-role/plan/"),
      ])
      error_message = "The plan has the wrong roles."
    }
  }
}
data "aws_caller_identity" "applying" {
  provider   = aws.dns
  depends_on = [terraform_data.first]
  lifecycle {
    postcondition {
      condition     = strcontains(self.arn, "222222222222:assumed-role/apply/")
      error_message = "The apply has the wrong role."
    }
  }
}
"#;

#[tokio::test]
async fn each_profile_has_its_own_account_and_the_role_of_the_phase_with_the_real_provider_of_aws() {
    let Some(mirror) = installed("PLUMBLINE_TEST_AWS_PROVIDER") else { return };
    let Some((_moto, moto_url)) = ServerProcess::moto().await else { return };
    let estate = Estate::adjusted(&[("app/main.tf", STACK), ("app/checks.tf", CHECKS)], |options| {
        options.provider_mirror = Some(mirror.clone());
        options.sts_endpoint = Some(moto_url.clone());
        options.aws_inventory_endpoint = Some(moto_url.clone());
    })
    .await;
    estate.plumb("integration set drift interval_hours=0", 0).await;
    for (name, account) in [("workload", "111111111111"), ("dns", "222222222222")] {
        let register = format!(
            "echo not-a-secret-access-key | plumb account aws create {account} --name {name} --region eu-west-1 \
             --access-key-id AKIA0123456789ABCDEF --secret-stdin --plan-role arn:aws:iam::{account}:role/plan \
             --apply-role arn:aws:iam::{account}:role/apply"
        );
        estate.terminal.ok(&register).await;
    }
    estate.create("app", "--aws-account-id 111111111111 --region eu-west-1").await;
    estate.plumb(&format!("var set AWS_ENDPOINT_URL {moto_url} --env --workspace app"), 0).await;
    estate.plumb("workspace aws-profiles app workload=111111111111", 0).await;
    estate.expect("run plan app", 1, &["plumb workspace aws-profiles app dns=ACCOUNT_ID"]).await;

    estate.expect("workspace aws-profiles app dns=222222222222", 0, &["workload", "222222222222"]).await;

    estate.apply("app").await;
    estate.stop().await;
}
