//! The emulator calls the service endpoints that its environment names.

use std::time::Duration;

use plumbline_test_support::api::cloud_accounts::{PROJECT, azure, gcp};
use plumbline_test_support::emulator::program::{Up, command, scratch};
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::fake_services::FakeServices;
use plumbline_test_support::polling::poll;
use serde_json::{Value, json};

#[tokio::test(flavor = "multi_thread")]
async fn azure_and_google_sign_ins_go_to_the_configured_endpoints() {
    let subscription = azure();
    let services = FakeServices::start(subscription["client_secret"].as_str().unwrap(), "", "").await;
    let mut project = gcp();
    project["service_account_json"] = json!(services.service_account(PROJECT));
    let scratch = scratch();
    let home = scratch.path().join("home");
    let mut up = command(&["up", "--fsync", "off", "--port", "0", "--store-port", "0", "--pg-port", "0"]);
    up.arg("--dir").arg(&home).arg("--cache").arg(scratch.path().join("cache"));
    for (name, path) in [("AZURE_LOGIN", "login"), ("AZURE", "azure"), ("GOOGLE_OAUTH", "google")] {
        up.env(format!("PLUMBLINE_{name}_ENDPOINT"), format!("{}/{path}", services.url));
    }
    let up = Up::spawn(up, &home).await;
    let session = Session::sign_in(&up.facts()).await;

    for (path, account) in [("azure-subscriptions", subscription), ("gcp-projects", project)] {
        let account = session.post(path, account).await;
        let started = session.post(&format!("{path}/{}/test", text(&account["id"])), json!({})).await;
        let task = poll(Duration::from_secs(60), Duration::from_millis(100), || async {
            let task = session.get(&format!("tasks/{}", text(&started["task_id"]))).await;
            if task["status"] == "done" { Ok(task) } else { Err(task.to_string()) }
        });
        let task = task.await;
        assert_eq!(task["result"]["ok"], true, "{task}");
    }
    assert_eq!(services.asked(), 3);
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}
