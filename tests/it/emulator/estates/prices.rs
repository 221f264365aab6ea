//! A budget with AWS's prices, from the download to a blocked run.

use plumbline_test_support::price_files::PriceFiles;
use plumbline_test_support::server_process::ServerProcess;

use super::{Estate, installed};

const STACK: &str = r#"
provider "aws" {
  region                      = "eu-west-1"
  access_key                  = "unused"
  secret_key                  = "unused"
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
  endpoints { rds = "ENDPOINT" }
}
resource "aws_db_instance" "it" {
  engine              = "postgres"
  instance_class      = "db.t3.micro"
  allocated_storage   = 20
  username            = "app"
  password            = "for-tests-only"
  skip_final_snapshot = true
  lifecycle { ignore_changes = [engine_version] }
}
"#;

#[tokio::test(flavor = "multi_thread")]
async fn with_the_real_provider_of_aws_a_budget_blocks_a_larger_database() {
    let Some(mirror) = installed("PLUMBLINE_TEST_AWS_PROVIDER") else { return };
    let Some((_moto, moto_url)) = ServerProcess::moto().await else { return };
    let (files, stack) = (PriceFiles::start().await, STACK.replace("ENDPOINT", &moto_url));
    let estate =
        Estate::adjusted(&[("db/main.tf", &stack)], |options| options.provider_mirror = Some(mirror)).await;
    let download = format!("prices download --mirror {} --output prices.json --region", files.url);
    estate.expect(&format!("{download} eu-wset-1"), 1, &["AWS lists no prices for eu-wset-1"]).await;
    estate.expect(&format!("{download} eu-west-1"), 0, &["Wrote 4 price tables"]).await;
    estate.expect("prices import prices.json", 0, &["Imported 4 price tables"]).await;
    estate.plumb("integration set drift interval_hours=0", 0).await;
    estate.plumb("integration set budget mode=enforce monthly_increase_max=500", 0).await;
    estate.create("db", "").await;

    estate.apply("db").await;

    estate.expect("run show RUN", 0, &["+16.60 USD"]).await;
    estate.expect("workspace deployment db", 0, &["16.60"]).await;
    estate.commit(&[("db/main.tf", &stack.replace("db.t3.micro", "db.m5.4xlarge"))]);
    estate
        .expect("run apply db", 1, &["Monthly cost increases by 730.00 USD, but the budget allows 500"])
        .await;
    estate.commit(&[("db/main.tf", &stack.replace("db.t3.micro", "db.m9.large"))]);
    estate.expect("run apply db", 1, &["no AWS product in eu-west-1 matches"]).await;
    estate.stop().await;
}
