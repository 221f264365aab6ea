//! Automatic drift repair: the CLI, real Terraform, the real AWS provider and moto.

use std::time::Duration;

use plumbline_test_support::emulator::session::client;
use plumbline_test_support::polling::poll;
use serde_json::{Value, json};

use super::{Estate, PLAIN};

const STACK: &str = include_str!("../../../fixtures/cases/tag-changed-by-hand/main.tf");
/// A check, a plan, an apply and another check.
const REPAIR_TIMEOUT: Duration = Duration::from_secs(400);

#[tokio::test]
async fn a_changed_tag_is_restored_unless_a_queue_was_deleted_too_with_the_real_provider_of_aws() {
    let Some((estate, _moto, moto_url)) = Estate::applied_on_moto(STACK).await else { return };
    estate.plumb("drift rule create tags --environment dev --type 'aws_*' --attribute tags", 0).await;
    estate.commit(&[("shop/unapplied.tf", PLAIN)]);
    let on = async |queue: &str, action: &str, body: Value| sqs(&moto_url, queue, action, body).await;
    let by_hand = json!({ "Tags": { "team": "by-hand", "added": "by-hand" } });

    on("orders", "TagQueue", by_hand.clone()).await;
    estate.plumb("drift scan shop --no-wait", 0).await;
    let report = poll(REPAIR_TIMEOUT, Duration::from_secs(1), || async {
        let report = estate.terminal.json("plumb drift show shop").await;
        let status = &report["repair"]["last_run"]["status"];
        assert!(status != "awaiting_approval" && status != "failed", "{report}");
        if status == "applied" && report["counts"]["modified"] == 0 {
            Ok(report)
        } else {
            Err(report.to_string())
        }
    })
    .await;
    let tags = on("orders", "ListQueueTags", json!({})).await;
    assert_eq!(tags["Tags"], json!({ "owner": "platform", "team": "shop" }));
    assert_eq!(report["counts"]["mismatch"], 1, "the newer commit is still not applied: {report}");

    on("orders", "TagQueue", by_hand).await;
    on("returns", "DeleteQueue", json!({})).await;
    estate
        .expect("drift scan shop", 0, &["Not repaired automatically:", "aws_sqs_queue.returns was deleted"])
        .await;
    assert_eq!(estate.newest().await["command"], "drift");
    assert_eq!(on("orders", "ListQueueTags", json!({})).await["Tags"]["team"], "by-hand");
    estate.stop().await;
}

async fn sqs(moto_url: &str, queue: &str, action: &str, mut body: Value) -> Value {
    // moto reads the service and region from this header and does not verify the signature.
    let authorization = "AWS4-HMAC-SHA256 Credential=test/20260101/eu-west-1/sqs/aws4_request, SignedHeaders=host, Signature=0";
    body["QueueUrl"] = json!(format!("{}/123456789012/{queue}", moto_url.trim_end_matches('/')));
    let request = client().post(moto_url).header("Authorization", authorization);
    let request = request.header("X-Amz-Target", format!("AmazonSQS.{action}"));
    let request = request.header("Content-Type", "application/x-amz-json-1.0").body(body.to_string());
    let text = request.send().await.unwrap().error_for_status().expect(action).text().await.unwrap();
    serde_json::from_str(&text).unwrap_or_default()
}
