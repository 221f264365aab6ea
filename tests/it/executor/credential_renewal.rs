//! AWS role sessions in an apply that may outlast them.

use std::collections::BTreeMap;
use std::path::Path;

use chrono::{DateTime, Utc};
use http::StatusCode;
use plumbline_core::formats::protocol::{AwsCredentials, AwsRole};
use plumbline_test_support::executor::world::{ExecutorFixture, open_directory};
use plumbline_test_support::fake_sts::{Canned, FakeSts, Principal};
use plumbline_test_support::polling::eventually;
use serde_json::Value;

use super::credentials::{EXTERNAL_ID, ROLE, aws, role};
use super::variables::variable;

const TASK: &str = "arn:aws:sts::999999999999:assumed-role/executor/0123456789abcdef";
const SESSION_SECONDS: i32 = 4;

/// A world whose apply records its environment and profile, waits for `go`, and prints its credentials.
fn world_with_short_sessions(sts: &FakeSts, task: &Principal, signs: &Path) -> ExecutorFixture {
    let signs = signs.display();
    let stack = format!(
        r#"resource "terraform_data" "long" {{
  provisioner "local-exec" {{
    command = <<-EOT
      env | tee {signs}/env
      cat "$AWS_SHARED_CREDENTIALS_FILE" > {signs}/profile
      touch {signs}/begun
      until [ -e {signs}/go ]; do sleep 0.05; done
      [ -n "$AWS_SESSION_TOKEN" ] || curl -sS --noproxy '*' -H "Authorization: $AWS_CONTAINER_AUTHORIZATION_TOKEN" "$AWS_CONTAINER_CREDENTIALS_FULL_URI"
      echo
    EOT
  }}
}}
"#
    );
    let mut world = ExecutorFixture::with(&[("main.tf", &stack)]);
    sts.role(ROLE, TASK, Some(EXTERNAL_ID));
    let role = AwsRole { duration_seconds: SESSION_SECONDS, ..role(EXTERNAL_ID) };
    world.bundle.aws =
        Some(AwsCredentials { role: Some(role), profile: Some("payments".into()), ..aws(None) });
    world.environment.push(("PLUMBLINE_STS_ENDPOINT".into(), sts.url.clone()));
    world.environment.extend(task.environment());
    world
}

fn environment(signs: &Path) -> BTreeMap<String, String> {
    let text = std::fs::read_to_string(signs.join("env")).unwrap();
    let pairs = text.lines().filter_map(|line| line.split_once('='));
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

async fn request(url: &str, password: &str) -> reqwest::Result<reqwest::Response> {
    reqwest::Client::builder().no_proxy().build()?.get(url).header("authorization", password).send().await
}

#[tokio::test]
async fn a_long_apply_gets_renewed_sessions_and_keeps_the_last_one_while_renewal_fails() {
    let (sts, signs) = (FakeSts::start().await, open_directory());
    let task = sts.principal(TASK);
    let world = world_with_short_sessions(&sts, &task, signs.path());
    let planned = world.run().await;
    assert_eq!(planned.code, Some(0), "{}", world.executor_log());
    let running = world.start_apply(&planned);
    eventually("the apply starts", || signs.path().join("begun").exists()).await;

    let seen = environment(signs.path());
    let url = &seen["AWS_CONTAINER_CREDENTIALS_FULL_URI"];
    let password = &seen["AWS_CONTAINER_AUTHORIZATION_TOKEN"];
    assert!(!seen.contains_key("AWS_ACCESS_KEY_ID"), "SDKs would prefer it");
    let profile = std::fs::read_to_string(signs.path().join("profile")).unwrap();
    assert_eq!(profile, "[payments]\nregion = eu-west-1\n");
    for (name, own) in task.environment().iter().filter(|(name, _)| name.starts_with("AWS_CONTAINER")) {
        assert_ne!(&seen[name], own, "the task role stays out of reach");
    }
    assert_eq!(request(url, "wrong").await.unwrap().status(), StatusCode::UNAUTHORIZED);

    // The second session from now is requested only after the first one is being served.
    let before = sts.sessions().len();
    eventually("the session is renewed", || sts.sessions().len() >= before + 2).await;
    let served: Value = request(url, password).await.unwrap().json().await.unwrap();
    let sessions = sts.sessions();
    let renewed =
        sessions[before..].iter().find(|session| served["AccessKeyId"] == session.access_key_id).unwrap();
    assert_eq!(served["SecretAccessKey"], renewed.secret_access_key);
    assert_eq!(served["Token"], renewed.session_token);
    assert_eq!((&renewed.tags, &renewed.policy), (&sessions[0].tags, &sessions[0].policy));

    let body = "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>".to_owned();
    sts.answer(Some(Canned { status: StatusCode::FORBIDDEN, location: None, body }));
    let requests = sts.requests();
    eventually("a renewal fails and is retried", || sts.requests() >= requests + 2).await;
    let last = sts.sessions().pop().unwrap();
    let response = request(url, password).await.unwrap();
    if response.status() == StatusCode::OK {
        assert_eq!(response.json::<Value>().await.unwrap()["AccessKeyId"], last.access_key_id);
    } else {
        let expires_at: DateTime<Utc> = served["Expiration"].as_str().unwrap().parse().unwrap();
        assert!(expires_at <= Utc::now(), "only an expired session is withheld");
    }
    let before = sts.sessions().len();
    sts.answer(None);
    eventually("renewal recovers", || sts.sessions().len() >= before + 2).await;

    std::fs::write(signs.path().join("go"), "").unwrap();
    let applied = running.finish().await;
    let logs = applied.fake.all_logs() + &world.executor_log();
    assert!(applied.fake.told().apply_done && logs.contains("SecretAccessKey"), "{logs}");
    assert!(!logs.contains("of/session") && !logs.contains(password), "{logs}");
}

#[tokio::test]
async fn a_workspace_that_turns_renewal_off_keeps_the_keys_in_its_environment() {
    let (sts, signs) = (FakeSts::start().await, open_directory());
    let mut world = world_with_short_sessions(&sts, &sts.principal(TASK), signs.path());
    world.bundle.environment_variables = vec![variable("AWS_SESSION_RENEWAL", "off", false, false)];
    std::fs::write(signs.path().join("go"), "").unwrap();
    let applied = world.apply(&world.run().await).await;
    assert!(applied.fake.told().apply_done, "{}", applied.fake.all_logs());
    let seen = environment(signs.path());
    assert_eq!(seen["AWS_ACCESS_KEY_ID"], sts.sessions()[1].access_key_id);
    assert!(!seen.contains_key("AWS_CONTAINER_CREDENTIALS_FULL_URI"));
}
