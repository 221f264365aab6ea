//! Trying credentials of Azure, GCP, clusters, Slack and Infracost: short tasks, done by the real `outbound` against small
//! services on this machine.

use easy_ext::ext;
use http::StatusCode;
use plumbline_core::Endpoints;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::tasks::{self, FailedAttempt, TaskClass};
use plumbline_runtime::Function;
use plumbline_test_support::api::cloud_accounts::{
    self, Desk, MARK, PROJECT, SUBSCRIPTION, azure, gcp, service_account,
};
use plumbline_test_support::fake_services::{FakeServices, Mood};
use plumbline_test_support::plane::TestPlane;
use serde_json::{Value, json};

const SECRET: &str = "hunter2~azure~abcd";
const BOT: &str = "xoxb-hunter2-0123456789";
const KEY: &str = "ico-hunter2-0123456789";
const NAMES: [&str; 4] = ["azure", "gcp", "slack", "infracost"];

/// A desk whose `outbound` asks these services.
async fn desk(services: &FakeServices) -> Desk {
    let mut plane = TestPlane::start().await;
    plane.deps.allow_private_addresses = true;
    plane.deps.endpoints = endpoints(&services.url).into();
    Desk::on(plane).await
}

fn endpoints(url: &str) -> Endpoints {
    Endpoints {
        azure_directories: format!("{url}/login"),
        google_sts: format!("{url}/google"),
        google_impersonation: format!("{url}/google"),
        azure: format!("{url}/azure"),
        google_oauth: format!("{url}/google"),
        slack: format!("{url}/slack"),
        infracost: format!("{url}/infracost"),
        google_assets: url.to_owned(),
        aws_inventory: Some(url.to_owned()),
        callback: None,
    }
}

/// Sets everything up and gives the path of the test of each.
async fn set_up(desk: &Desk, services: &FakeServices) -> Vec<(&'static str, String)> {
    let azure = desk.register("azure-subscriptions", azure()).await;
    let mut project = gcp();
    project["service_account_json"] = json!(services.service_account(PROJECT));
    let gcp = desk.register("gcp-projects", project).await;
    for (path, body) in [
        ("integrations/slack", json!({ "bot_token": BOT })),
        ("integrations/infracost", json!({ "api_key": KEY })),
    ] {
        let (status, _, set) = desk.call("PUT", path, body).await;
        assert_eq!(status, StatusCode::OK, "{set}");
    }
    let own = |path: &str, row: &Value| format!("{path}/{}/test", row["id"].as_str().unwrap());
    vec![
        ("azure", own("azure-subscriptions", &azure)),
        ("gcp", own("gcp-projects", &gcp)),
        ("slack", "integrations/slack/test".to_owned()),
        ("infracost", "integrations/infracost/test".to_owned()),
    ]
}

#[ext(TrialsExt)]
impl Desk {
    /// Asks for a test, and lets `outbound` do it: the result as its task tells it.
    pub(crate) async fn try_out(&self, path: &str) -> Value {
        let (status, headers, asked) = self.call("POST", path, None).await;
        assert_eq!(status, StatusCode::ACCEPTED, "{path}: {asked}");
        let location = format!("/api/v1/tasks/{}", asked["task_id"].as_str().unwrap());
        assert_eq!(headers["location"], location);
        let (worker, limits) = (self.plane.as_function(Function::Worker), &self.plane.deps.limits);
        let claimed = tasks::service::claim(&worker.db, TaskClass::Short, "test", 1, limits).await.unwrap();
        let outbound = self.plane.as_function(Function::Outbound);
        let answer: Result<Value, FailedAttempt> = plumbline_outbound::handle(&outbound, &claimed[0]).await;
        let found = answer.unwrap_or_else(|error| panic!("{path}: {error:?}"));
        let (lease, outcome) = (claimed[0].lease, tasks::FinishedOutcome::Done);
        let finished = worker
            .db
            .transaction(async |tx| tasks::service::finish(tx, lease, outcome, None, Some(&found)).await);
        finished.await.unwrap();
        let (_, _, task) = self.plane.call("GET", &location, &*self.admin, None).await;
        assert_eq!(task["result"], found, "the result is read from the task");
        assert!(!found.to_string().contains(MARK), "{found}");
        found
    }
}

fn detail(found: &Value) -> &str {
    assert_eq!(found["ok"], json!(false), "{found}");
    found["detail"].as_str().unwrap()
}

#[tokio::test]
async fn what_works_says_so_and_as_whom() {
    let services = FakeServices::start(SECRET, BOT, KEY).await;
    let desk = desk(&services).await;
    for (name, path) in set_up(&desk, &services).await {
        let found = desk.try_out(&path).await;
        assert_eq!(found["ok"], true, "{name}: {found}");
        // Slack has a bot but no channel.
        let is_unsent = found["detail"].as_str().map(|detail| detail.starts_with("no test message was sent"));
        assert_eq!(is_unsent, (name == "slack").then_some(true), "{name}: {found}");
        let (field, wanted) = match name {
            "azure" => ("subscription_name", "Payments (prod)"),
            "gcp" => ("client_email", "plumbline@payments-prod.iam.gserviceaccount.com"),
            "slack" => ("team_name", "Acme"),
            _ => continue,
        };
        assert_eq!(found[field], wanted, "{name}: {found}");
    }
    let kinds = ["azure_subscription.test", "gcp_project.test", "integration.test"];
    let mut tried = Vec::new();
    for kind in kinds {
        tried.push(desk.entries(kind).await.len());
    }
    assert_eq!(tried, [1, 1, 2], "each is recorded");
    let dump = desk.dump().await;
    assert!(!dump.contains(MARK) && !dump.contains("eyJ"), "nothing of it is left in the database");
}

#[tokio::test]
async fn wrong_credentials_are_a_result_in_the_services_own_word() {
    let services = FakeServices::start("another", "another", "another").await;
    let desk = desk(&services).await;
    let all = set_up(&desk, &services).await;
    services.forget_service_account();
    for (name, path) in all {
        let found = desk.try_out(&path).await;
        let wanted = match name {
            "azure" => "Azure rejected the service principal: invalid_client, AADSTS7000215",
            "gcp" => "Google rejected the service account key: invalid_grant",
            "slack" => "Slack rejected the bot token: invalid_auth",
            _ => "Infracost rejected the API key (403 Forbidden)",
        };
        assert_eq!(detail(&found), wanted, "{name}");
    }
}

#[tokio::test]
async fn an_infracost_key_that_starts_with_ics_is_sent_as_a_bearer_token() {
    let key = "ics_v1_hunter2_0123456789";
    let services = FakeServices::start(SECRET, BOT, key).await;
    let desk = desk(&services).await;
    let (status, _, set) = desk.call("PUT", "integrations/infracost", json!({ "api_key": key })).await;
    assert_eq!(status, StatusCode::OK, "{set}");
    let found = desk.try_out("integrations/infracost/test").await;
    assert_eq!(found["ok"], true, "{found}");
}

#[tokio::test]
async fn a_principal_that_does_not_see_its_subscription_is_told_so() {
    let services = FakeServices::start(SECRET, BOT, KEY).await;
    let desk = desk(&services).await;
    let mut other = azure();
    other["subscription_id"] = json!(SUBSCRIPTION.replace('f', "e"));
    let made = desk.register("azure-subscriptions", other).await;
    let found = desk.try_out(&format!("azure-subscriptions/{}/test", made["id"].as_str().unwrap())).await;
    assert!(detail(&found).contains("cannot read the subscription (403 Forbidden)"), "{found}");
}

#[tokio::test]
async fn services_that_are_slow_babble_or_send_us_elsewhere_are_told_apart() {
    let services = FakeServices::start(SECRET, BOT, KEY).await;
    let desk = desk(&services).await;
    let all = set_up(&desk, &services).await;
    for (mood, words) in [
        (Mood::Redirects, "returned 302 Found; redirects are not followed"),
        (Mood::Fails, "returned 503 Service Unavailable"),
        (Mood::Babbles, "cannot parse the response from"),
        (Mood::Floods, "returned more than 262144 bytes"),
        (Mood::HangsUp, "cannot be reached"),
        (Mood::Waits, "timed out"),
    ] {
        services.be(mood);
        // Waiting takes its time: once is enough.
        let asked = if mood == Mood::Waits { &all[..1] } else { &all[..] };
        for (name, path) in asked {
            let found = desk.try_out(path).await;
            assert!(detail(&found).contains(words), "{name}, {mood:?}: {found}");
        }
    }
    assert_eq!(services.elsewhere(), 0, "nobody followed");
}

#[tokio::test]
async fn inner_addresses_are_not_asked_and_nobody_there_is_a_result() {
    let services = FakeServices::start(SECRET, BOT, KEY).await;
    let mut desk = desk(&services).await;
    let all = set_up(&desk, &services).await;
    desk.plane.deps.endpoints = endpoints("http://127.0.0.1:9").into();
    for (name, path) in &all {
        assert!(detail(&desk.try_out(path).await).contains("127.0.0.1 cannot be reached"), "{name}");
    }
    // As in production: no private address, and nothing without encryption.
    desk.plane.deps.allow_private_addresses = false;
    for (address, words) in [
        (services.url.as_str(), "must use HTTPS"),
        ("https://127.0.0.1:9", "resolves to a blocked IP address"),
        ("https://169.254.169.254", "resolves to a blocked IP address"),
        ("https://[fd00:ec2::254]", "resolves to a blocked IP address"),
        ("https://10.0.0.1", "resolves to a blocked IP address"),
    ] {
        desk.plane.deps.endpoints = endpoints(address).into();
        for (name, path) in &all {
            let found = desk.try_out(path).await;
            assert!(detail(&found).contains(words), "{name}, {address}: {found}");
        }
    }
    assert_eq!(services.asked(), 0);
}

#[tokio::test]
async fn what_is_not_set_cannot_be_opened_or_cannot_sign_is_a_result() {
    let services = FakeServices::start(SECRET, BOT, KEY).await;
    let desk = desk(&services).await;
    assert_eq!(detail(&desk.try_out("integrations/slack/test").await), "no bot token is set");
    assert_eq!(detail(&desk.try_out("integrations/infracost/test").await), "no API key is set");
    let all = set_up(&desk, &services).await;
    let key = json!({ "service_account_json": service_account("0123456789") });
    let own = all[1].1.trim_end_matches("/test").to_owned();
    assert_eq!(desk.call("PUT", &own, key).await.0, StatusCode::OK);
    assert!(detail(&desk.try_out(&all[1].1).await).contains("private key is not a PEM"), "no PEM of a key");
    desk.spoil(("azure_subscriptions", "client_secret_sealed")).await;
    desk.spoil(("gcp_projects", "service_account_sealed")).await;
    let conn = desk.plane.db().conn().await.unwrap();
    use plumbline_core::platform::db::Query as _;
    conn.execute("UPDATE unit_config SET sealed = 'ffffffff:spoiled' WHERE sealed IS NOT NULL", &[])
        .await
        .unwrap();
    drop(conn);
    for (name, path) in &all {
        assert!(detail(&desk.try_out(path).await).contains("cannot decrypt the credentials"), "{name}");
    }
    assert_eq!(services.asked(), 0);
}

#[tokio::test]
async fn only_administrators_of_the_unit_try_credentials_and_only_who_asked_reads_the_result() {
    let services = FakeServices::start(SECRET, BOT, KEY).await;
    let desk = desk(&services).await;
    let all = set_up(&desk, &services).await;
    let operator = desk.plane.user(Role::Operator).await;
    let other = desk.plane.unit("other").await;
    let stranger = desk.plane.member(other, Role::Admin).await;
    for (name, path) in &all {
        assert_eq!(desk.call_as(&operator, "POST", path, None).await.0, StatusCode::FORBIDDEN, "{name}");
        let (status, _, answer) = desk.call_as(&stranger, "POST", path, None).await;
        if path.starts_with("integrations") {
            // It is theirs, and empty.
            assert_eq!(status, StatusCode::ACCEPTED, "{name}: {answer}");
        } else {
            assert_eq!(status, StatusCode::NOT_FOUND, "{name}: {answer}");
        }
        let (status, _, asked) = desk.call("POST", path, None).await;
        assert_eq!(status, StatusCode::ACCEPTED, "{asked}");
        let task = format!("tasks/{}", asked["task_id"].as_str().unwrap());
        assert_eq!(desk.call_as(&stranger, "GET", &task, None).await.0, StatusCode::NOT_FOUND);
    }
    assert_eq!(NAMES.map(|name| all.iter().any(|(known, _)| *known == name)), [true; 4]);
    assert_eq!(services.asked(), 0);
    assert_eq!(cloud_accounts::KINDS.len(), 4);
}
