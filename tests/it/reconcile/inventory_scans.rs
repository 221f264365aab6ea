//! Inventory scans with stored credentials: from the tick of `drift`, through the worker and `outbound`, to the API.

mod failures;
mod listers;
mod rig;

use std::collections::BTreeMap;
use std::sync::Arc;

use aws_credential_types::Credentials;
use http::StatusCode;
use plumbline_core::orchestration::scan_dispatch;
use plumbline_core::platform::db::invocation;
use plumbline_core::platform::limits::Limits;
use plumbline_runtime::Function;
use plumbline_test_support::api::cloud_accounts::ACCOUNT;
use plumbline_test_support::fake_sts::REGION;
use plumbline_test_support::server_process::ServerProcess;
use serde_json::{Value, json};

use self::rig::{EXPLORED, Rig, VIEW, limits, one_page_per_task, queues, user_arn};

const QUEUED_SCANS: &str = "SELECT count(*) FROM tasks WHERE kind = 'inventory_scan'";
const FINISHED_SCANS: &str = "SELECT count(*) FROM finished_tasks WHERE kind = 'inventory_scan'";

#[tokio::test]
async fn a_double_tick_scans_each_scope_once_within_a_quarter_of_the_short_task_slots() {
    let rig = Rig::with_every_source(Limits { unit_short_tasks_max: 8, ..limits() }).await;
    rig.put("integrations/inventory", json!({ "interval_minutes": 7 * 24 * 60 })).await;
    rig.fill(1);
    let (plane, drift) = (&rig.desk.plane, rig.desk.plane.as_function(Function::Drift));

    let (first, second) = tokio::join!(
        invocation(scan_dispatch::enqueue_due(&drift)),
        invocation(scan_dispatch::enqueue_due(&drift))
    );
    assert_eq!(first.unwrap().failed_units + second.unwrap().failed_units, 0);
    assert_eq!(plane.count("SELECT count(*) FROM tasks WHERE kind = 'scan_dispatch'").await, 1);
    rig.dispatch().await;
    assert_eq!(plane.count(QUEUED_SCANS).await, 2, "two of five due scopes");

    let running = rig.claim_all().await;
    scan_dispatch::enqueue_due(&drift).await.unwrap();
    rig.dispatch().await;
    assert_eq!(plane.count(QUEUED_SCANS).await, 2, "running scans use up the share");

    for task in &running {
        Box::pin(plumbline_outbound::handle(&plane.as_function(Function::Outbound), task)).await.unwrap();
    }
    rig.work().await;
    scan_dispatch::enqueue_due(&drift).await.unwrap();
    rig.work().await;
    assert_eq!((plane.count(QUEUED_SCANS).await, plane.count(FINISHED_SCANS).await), (0, 5));
    rig.assert_fresh(1).await;
}

#[tokio::test]
async fn every_source_resumes_its_listing_across_tasks_and_calls_only_read_operations() {
    let rig = Rig::with_every_source(one_page_per_task()).await;
    rig.fill(1_001);

    rig.scan().await;

    rig.assert_fresh(1_001).await;
    let pages = 11 + 1 + 2 + 2 + 3;
    assert_eq!(
        rig.desk.plane.count(FINISHED_SCANS).await,
        pages,
        "two regions, Resource Explorer, Azure and GCP"
    );
    assert_eq!(rig.summary().await.counts.unmanaged, 4 * 1_001);
    assert_eq!(
        rig.clouds.operations(),
        ["aws:GetResources", "aws:GetView", "aws:ListResources", "azure:Resources", "gcp:searchAllResources"]
    );
}

#[tokio::test]
async fn an_account_with_roles_is_listed_with_a_session_of_its_plan_role_and_never_with_foreign_keys() {
    let rig = Rig::start(limits()).await;
    let account = rig.register_aws(ACCOUNT, EXPLORED, Value::Null).await;
    rig.clouds.set_aws(REGION, queues(ACCOUNT, REGION, 3));
    let stale_reason = async || {
        rig.scan().await;
        rig.scopes().await.remove(0).stale_reason.unwrap()
    };
    assert!(stale_reason().await.contains(&format!("belong to AWS account {EXPLORED}")));

    let role = |name: &str| format!("arn:aws:iam::{ACCOUNT}:role/{name}");
    let path = format!("aws-accounts/{}", account["id"].as_str().unwrap());
    let policy = json!({ "Statement": [] });
    let roles =
        json!({ "plan_role_arn": role("plan"), "apply_role_arn": role("apply"), "session_policy": policy });
    rig.put(&path, roles).await;
    let reason = stale_reason().await;
    assert!(
        reason.contains("AccessDenied") && reason.contains("sts:AssumeRole") && !reason.contains("arn:"),
        "{reason}"
    );
    assert!(rig.clouds.operations().is_empty());

    rig.sts.role(&role("plan"), &user_arn(EXPLORED), account["external_id"].as_str());
    // The fake STS numbers its sessions.
    let sessions = (0..2).map(|number| {
        let (secret, token) =
            (format!("secret+of/session+{number:09}"), format!("token+of/session+{number:09}=="));
        Credentials::new(format!("ASIASESSION{number:09}"), secret, Some(token), None, "a test")
    });
    rig.clouds.configure(|settings| settings.aws_keys.extend(sessions));
    rig.scan().await;

    rig.assert_fresh(3).await;
    let tags = [("plumbline:phase", "inventory"), ("plumbline:unit", "default")];
    let tags = BTreeMap::from(tags.map(|(key, value)| (key.to_owned(), value.to_owned())));
    let sessions = rig.sts.sessions();
    assert_eq!(sessions.len(), 2, "one for each region");
    for session in sessions {
        assert_eq!(
            (session.role_arn, session.policy, &session.tags),
            (role("plan"), Some(policy.to_string()), &tags)
        );
    }
    assert!(rig.clouds.authorizations().iter().all(|header| header.contains("Credential=ASIASESSION")));
}

#[tokio::test]
async fn a_view_arn_is_validated_and_audited_and_chooses_the_source() {
    let rig = Rig::start(limits()).await;
    let account = rig.register_aws(EXPLORED, EXPLORED, Value::Null).await;
    let path = format!("aws-accounts/{}", account["id"].as_str().unwrap());
    let invalid = json!({ "resource_explorer_view_arn": VIEW.replace("eu-west-1", "example.com/") });
    assert_eq!(rig.desk.call("PUT", &path, invalid).await.0, StatusCode::UNPROCESSABLE_ENTITY);

    for (view, source) in [(json!(VIEW), "resource_explorer"), (Value::Null, "tagging_api")] {
        let edited = rig.put(&path, json!({ "resource_explorer_view_arn": view })).await;
        assert_eq!((&edited["resource_explorer_view_arn"], edited.get("has_keys")), (&view, None));
        let entries = rig.desk.entries("aws_account.update").await;
        assert_eq!(entries[0]["details"]["changed"], json!(["resource_explorer_view_arn"]));
        rig.scan().await;
        assert_eq!(rig.scopes().await[0].source.as_str(), source);
        rig.assert_fresh(0).await;
    }
}

#[tokio::test]
async fn moto_lists_tagged_resources_over_several_pages() {
    let Some((_moto, url)) = ServerProcess::moto().await else { return };
    let http = reqwest::Client::builder().no_proxy().build().unwrap();
    // moto reads the region and service from the credential, and verifies nothing.
    let authorization = format!(
        "AWS4-HMAC-SHA256 Credential=test/20260101/{REGION}/logs/aws4_request, SignedHeaders=host, Signature=0"
    );
    for number in 0..125 {
        let group = json!({ "logGroupName": format!("group-{number}"), "tags": { "team": "payments" } });
        let request = http.post(&url).header("authorization", &authorization).body(group.to_string());
        let request = request.header("content-type", "application/x-amz-json-1.1");
        let response = request.header("x-amz-target", "Logs_20140328.CreateLogGroup").send().await.unwrap();
        assert_eq!(response.status(), StatusCode::OK);
    }
    let mut rig = Rig::start(one_page_per_task()).await;
    let deps = &mut rig.desk.plane.deps;
    deps.sts_endpoint = Some(url.as_str().into());
    Arc::make_mut(&mut deps.endpoints).aws_inventory = Some(url);
    rig.register_aws(ACCOUNT, ACCOUNT, Value::Null).await;

    rig.scan().await;

    rig.assert_fresh(125).await;
    assert_eq!(rig.desk.plane.count(FINISHED_SCANS).await, 3, "two pages, and one for us-east-1");
}
