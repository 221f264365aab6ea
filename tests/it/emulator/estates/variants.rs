//! A directory with one state per environment.

use plumbline_test_support::executor::providers::newer_terraform_directory;

use super::buckets::Bucket;
use super::terragrunt::{terragrunt, with};

#[tokio::test(flavor = "multi_thread")]
async fn a_unit_that_terragrunt_applied_in_two_environments_is_imported_without_changes() {
    let Some(terragrunt) = terragrunt() else { return };
    let Some(bucket) = Bucket::start().await else { return };
    let unit = format!(
        "locals {{ stage = get_env(\"STAGE\", \"dev\") }}\ninputs = {{ stage = local.stage }}\n\
         remote_state {{\nbackend = \"s3\"\ngenerate = {{ path = \"backend.tf\", if_exists = \"overwrite\" }}\n\
         config = {{\n{}}}\n}}\n",
        bucket.settings("${local.stage}.tfstate")
    );
    let module = "variable \"stage\" {}\nresource \"terraform_data\" \"it\" { input = var.stage }\n";
    let estate =
        bucket.adjusted(&[("app/terragrunt.hcl", &unit), ("app/main.tf", module)], with(&terragrunt)).await;
    let import = format!(
        "workspace import {} --each STAGE=qa,prod --assign .:account=123456789012,region=eu-west-1",
        estate.repository.url
    );
    estate.expect(&import, 0, &["STAGE=qa", "STAGE=prod"]).await;

    for stage in ["qa", "prod"] {
        let apply = format!(
            "rm -rf .terraform .terragrunt-cache; STAGE={stage} TG_TF_PATH='{}' '{}' apply -auto-approve",
            newer_terraform_directory().join("terraform").display(),
            terragrunt.display()
        );
        bucket.locally(&estate.work_tree().join("app"), &apply).await;
        estate
            .plumb(&format!("var set AWS_ENDPOINT_URL {} --env --workspace app-{stage}", bucket.url), 0)
            .await;
        estate.expect(&format!("run plan app-{stage}"), 0, &["No changes"]).await;
    }
    estate.stop().await;
}
