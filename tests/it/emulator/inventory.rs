//! Scheduled drift checks and inventory scans, and the import of what they find: the CLI, real Terraform, the real AWS
//! provider and moto.

use std::path::Path;
use std::time::Duration;

use base64::Engine as _;
use plumbline_core::platform::db::testing::set_clock_offset;
use plumbline_test_support::emulator::program::{DEADLINE, scratch};
use plumbline_test_support::emulator::session::client;
use plumbline_test_support::polling::poll;
use plumbline_test_support::server_process::ServerProcess;
use serde_json::{Value, json};

use super::estates::{Estate, installed};

const ACCOUNT: &str = "123456789012";
const REGION: &str = "eu-west-1";
const ACCESS_KEY_ID: &str = "AKIA0123456789ABCDEF";
/// One resource of each of eleven types that moto's Tagging API lists.
const STACK: &str = include_str!("../../fixtures/inventory/main.tf");
const RESOURCES: usize = 11;
const DEBUG_LOGS: &str = r#"
resource "aws_cloudwatch_log_group" "debug_logs" {
  name = "/shop/debug"
  tags = { Name = "Debug logs" }
}
"#;
const DRIFT: &str = "plumb drift show shop";
const SUMMARY: &str = "plumb inventory summary";
const ASSETS: &str = "plumb inventory list";

#[tokio::test]
async fn scheduled_scans_find_manual_changes_and_the_real_provider_of_aws_imports_the_new_resource() {
    let Some(mirror) = installed("PLUMBLINE_TEST_AWS_PROVIDER") else { return };
    let scratch = scratch();
    let recording = scratch.path().join("requests.jsonl");
    let Some((_moto, moto_url)) = ServerProcess::recording_moto(&recording).await else { return };
    let estate = workspace_in_moto(&moto_url, &mirror).await;

    estate.apply("shop").await;
    until_classified(&estate, &[("codified", RESOURCES)]).await;
    let report = scheduled_check(&estate, 1).await;
    assert_eq!(report["drift_status"], "clean", "{report}");
    assert_eq!(report["counts"], json!({ "modified": 0, "deleted": 0, "mismatch": 0, "untracked": 0 }));
    until(&estate, ASSETS, |assets| matching(assets, "source", "tagging_api").len() == RESOURCES).await;
    until_classified(&estate, &[("codified", RESOURCES)]).await;

    change_delete_and_create(&moto_url).await;
    let recorder = client().post(format!("{moto_url}/moto-api/recorder/start-recording"));
    recorder.send().await.unwrap().error_for_status().unwrap();
    scheduled_check(&estate, 2).await;
    let classes = [("codified", RESOURCES - 2), ("drifted", 1), ("ghost", 1), ("unmanaged", 1)];
    until_classified(&estate, &classes).await;
    let report = estate.terminal.json(DRIFT).await;
    assert_eq!(report["drift_status"], "drifted", "{report}");
    assert_eq!(report["counts"], json!({ "modified": 1, "deleted": 1, "mismatch": 0, "untracked": 1 }));
    let findings = report["resources"].as_array().unwrap();
    let finding = |kind: &str| findings.iter().find(|finding| finding["drift_type"] == kind).expect(kind);
    assert_eq!(finding("modified")["address"], "aws_cloudwatch_log_group.shop");
    assert_eq!(finding("modified")["attributes"], json!(["retention_in_days"]));
    assert_eq!(finding("deleted")["address"], "aws_ssm_parameter.size");
    let unmanaged = estate.terminal.json(&format!("{ASSETS} --status unmanaged")).await;
    let arn = format!("arn:aws:logs:{REGION}:{ACCOUNT}:log-group:/shop/debug");
    assert_eq!(unmanaged["items"][0]["asset_id"], arn, "{unmanaged}");
    assert_read_only_in_a_role(&recording);

    let blocks = estate.terminal.ok("plumb inventory import-blocks").await.stdout;
    estate.commit(&[("shop/imports.tf", blocks.as_str()), ("shop/generated.tf", DEBUG_LOGS)]);
    estate.apply("shop").await;
    let summary = until_classified(&estate, &[("codified", RESOURCES + 1)]).await;
    assert_eq!(summary["codification_pct"], 100, "{summary}");
    let assets = estate.terminal.json(ASSETS).await;
    let imported = matching(&assets, "asset_id", &arn);
    assert_eq!(imported[0]["address"], "aws_cloudwatch_log_group.debug_logs", "{assets}");
    let report = estate.terminal.json(DRIFT).await;
    assert_eq!(report["drift_status"], "clean", "{report}");
    assert_eq!(report["counts"], json!({ "modified": 0, "deleted": 0, "mismatch": 0, "untracked": 0 }));
    estate.stop().await;
}

/// The workspace `shop`, in an account that is registered with keys and roles.
async fn workspace_in_moto(moto_url: &str, mirror: &Path) -> Estate {
    let variables = format!("moto_url = \"{moto_url}\"\n");
    let files = [("shop/main.tf", STACK), ("shop/terraform.tfvars", variables.as_str())];
    let estate = Estate::adjusted(&files, |options| {
        options.provider_mirror = Some(mirror.to_owned());
        options.sts_endpoint = Some(moto_url.to_owned());
        options.aws_inventory_endpoint = Some(moto_url.to_owned());
        options.drift_interval = Duration::from_secs(1);
    })
    .await;
    let role = format!("arn:aws:iam::{ACCOUNT}:role");
    let register = format!(
        "echo not-a-secret-access-key | plumb account aws create {ACCOUNT} --name shop --region {REGION} \
         --access-key-id {ACCESS_KEY_ID} --secret-stdin --plan-role {role}/plan --apply-role {role}/apply"
    );
    estate.terminal.ok(&register).await;
    estate.plumb("integration set drift interval_hours=0", 0).await;
    estate.create("shop", &format!("--aws-account-id {ACCOUNT} --region {REGION}")).await;
    estate
}

/// Sets the clock this many hours ahead, which makes all scans due, and returns the report of the next drift check. The drift
/// schedule is off afterwards, so that no further check starts in the middle of a later step.
async fn scheduled_check(estate: &Estate, hours: u64) -> Value {
    let before = estate.terminal.json(DRIFT).await;
    let conn = estate.terminal.emulator.deps.db.conn().await.unwrap();
    set_clock_offset(&conn, Duration::from_secs(hours * 60 * 60)).await.unwrap();
    drop(conn);
    estate.plumb("integration set drift interval_hours=1", 0).await;
    until(estate, DRIFT, |report| report["run_id"] != before["run_id"]).await;
    estate.plumb("integration set drift interval_hours=0", 0).await;
    until(estate, DRIFT, |report| report["is_checking"] == false).await
}

/// Waits until the inventory has these numbers of assets in these classes and no others, and returns the summary.
async fn until_classified(estate: &Estate, classes: &[(&str, usize)]) -> Value {
    let total: usize = classes.iter().map(|(_, count)| count).sum();
    until(estate, SUMMARY, |summary| {
        let has_counts = classes.iter().all(|&(class, count)| summary["counts"][class] == count);
        has_counts && summary["total"] == total && summary["is_classifying"] == false
    })
    .await
}

/// Repeats a command until its JSON meets the condition.
async fn until(estate: &Estate, command: &str, condition: impl Fn(&Value) -> bool) -> Value {
    poll(DEADLINE, Duration::from_millis(500), || async {
        let output = estate.terminal.json(command).await;
        if condition(&output) { Ok(output) } else { Err(format!("{command} still prints {output:#}")) }
    })
    .await
}

fn matching<'a>(assets: &'a Value, field: &str, value: &str) -> Vec<&'a Value> {
    assets["items"].as_array().unwrap().iter().filter(|asset| asset[field] == value).collect()
}

async fn change_delete_and_create(moto_url: &str) {
    let changed = json!({ "logGroupName": "/shop/web", "retentionInDays": 30 });
    let created = json!({ "logGroupName": "/shop/debug", "tags": { "Name": "Debug logs", "team": "shop" } });
    for (service, target, body) in [
        ("logs", "Logs_20140328.PutRetentionPolicy", changed),
        ("ssm", "AmazonSSM.DeleteParameter", json!({ "Name": "/shop/size" })),
        ("logs", "Logs_20140328.CreateLogGroup", created),
    ] {
        // moto reads the service and region from this header and does not verify the signature.
        let authorization = format!(
            "AWS4-HMAC-SHA256 Credential=test/20260101/{REGION}/{service}/aws4_request, SignedHeaders=host, Signature=0"
        );
        let request = client().post(moto_url).header("Authorization", authorization);
        let request =
            request.header("X-Amz-Target", target).header("Content-Type", "application/x-amz-json-1.1");
        request.body(body.to_string()).send().await.unwrap().error_for_status().expect(target);
    }
}

/// Requires that the recorded requests changed nothing, and that the stored keys were used only to assume a role.
fn assert_read_only_in_a_role(recording: &Path) {
    let recording = std::fs::read_to_string(recording).unwrap();
    let mut operations = Vec::new();
    for request in serde_json::Deserializer::from_str(&recording).into_iter::<Value>() {
        let request = request.unwrap();
        let operation = operation(&request);
        let is_read = ["Describe", "Get", "List"].iter().any(|verb| operation.starts_with(verb));
        let has_stored_key = request["headers"]["Authorization"].as_str().unwrap().contains(ACCESS_KEY_ID);
        assert!(operation == "AssumeRole" || (is_read && !has_stored_key), "{operation}: {request}");
        operations.push(operation);
    }
    for expected in ["GetResources", "DescribeLogGroups"] {
        assert!(operations.iter().any(|operation| operation == expected), "{expected}: {operations:?}");
    }
}

/// The operation of a recorded request in AWS's JSON or query protocol.
fn operation(request: &Value) -> String {
    if let Some(target) = request["headers"]["X-Amz-Target"].as_str() {
        return target.rsplit('.').next().unwrap().to_owned();
    }
    let body = base64::engine::general_purpose::STANDARD.decode(request["body"].as_str().unwrap()).unwrap();
    let action = url::form_urlencoded::parse(&body).find(|(name, _)| name == "Action");
    action.unwrap_or_else(|| panic!("no operation in {request}")).1.into_owned()
}
