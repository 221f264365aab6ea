//! How the time of a state check grows with the number of candidates in one bucket, with the real executor and moto.

use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use plumbline_core::platform::db::Query as _;
use reqwest::Method;
use serde_json::{Value, json};

use super::repository::{Repository, file};
use crate::harness::{Report, median};
use crate::server::Server;

const FEW: usize = 20;
const MANY: usize = 200;
const ROUNDS: usize = 5;
const TIMEOUT: Duration = Duration::from_secs(120);
const POLL: Duration = Duration::from_millis(10);
const ACCOUNT: &str = "123456789012";
/// moto reads the service and region from this header and does not verify the signature.
const AUTHORIZATION: &str =
    "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=0";

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let (_moto, aws) = crate::moto::start().await?;
    let server =
        Server::start(&["--wakes", "once", "--sts-endpoint", &aws, "--aws-inventory-endpoint", &aws]).await?;
    let account = json!({
        "account_id": ACCOUNT, "name": "bench", "default_region": "us-east-1",
        "access_key_id": "AKIA0123456789ABCDEF", "secret_access_key": "not-a-secret-access-key",
    });
    post(&server, "aws-accounts", &account, "id").await?;
    let (small, large) = (deploy(&server, &aws, FEW).await?, deploy(&server, &aws, MANY).await?);
    // The first check opens database connections.
    check(&server, &small, FEW).await?;
    let (mut few, mut many, mut executors) = (Vec::new(), Vec::new(), 0);
    for _ in 0..ROUNDS {
        few.push(check(&server, &small, FEW).await?);
        let before = count_executors(&server).await?;
        many.push(check(&server, &large, MANY).await?);
        executors = executors.max(count_executors(&server).await? - before);
    }
    let (few, many) = (median(few), median(many));
    let case = format!("state check of {MANY} candidates in one bucket");
    let beside = format!("{many:.0} ms; {few:.0} ms for {FEW}; with the discovery that reads the report");
    report.at_most(&case, &format!("× {FEW} candidates"), 12.0, many / few, beside);
    let beside = format!("highest of {ROUNDS} checks");
    report.holds(&format!("{case}: executors"), "1", executors.to_string(), beside, executors == 1);
    Ok(())
}

/// Milliseconds from the request of the check to the candidates' results. Fails unless every state is confirmed.
async fn check(server: &Server, repository: &Repository, stacks: usize) -> anyhow::Result<f64> {
    let assignment = json!({ "pattern": ".", "aws_account_id": ACCOUNT });
    let mut discovery = json!({ "repo_url": repository.url(), "assignments": [assignment] });
    let task = discover(server, &discovery).await?;

    let began = Instant::now();
    let id = post(server, "state-checks", &json!({ "discovery_task_id": task["id"] }), "id").await?;
    wait(server, &format!("state-checks/{id}"), |check| check["is_finished"] == true).await?;
    discovery["state_check_id"] = id.into();
    let task = discover(server, &discovery).await?;
    let taken = began.elapsed().as_secs_f64() * 1000.0;

    for at in 0..stacks {
        let candidate = &task["result"]["candidates"][at];
        ensure!(
            candidate["state_check"]["status"] == "confirmed",
            "candidate {at} is not confirmed: {candidate}"
        );
    }
    Ok(taken)
}

async fn discover(server: &Server, request: &Value) -> anyhow::Result<Value> {
    let id = post(server, "workspaces/discover", request, "task_id").await?;
    wait(server, &format!("tasks/{id}"), |task| task["status"] == "done").await
}

/// Returns one field of the response.
async fn post(server: &Server, path: &str, body: &Value, field: &str) -> anyhow::Result<String> {
    let response = server.api(Method::POST, &format!("/api/v1/{path}"), Some(body)).await?;
    let response: Value = serde_json::from_slice(&response)?;
    Ok(response[field].as_str().with_context(|| format!("{path} returned no {field}"))?.to_owned())
}

async fn wait(server: &Server, path: &str, is_finished: fn(&Value) -> bool) -> anyhow::Result<Value> {
    let began = Instant::now();
    while began.elapsed() < TIMEOUT {
        let response =
            serde_json::from_slice(&server.api(Method::GET, &format!("/api/v1/{path}"), None).await?)?;
        if is_finished(&response) {
            return Ok(response);
        }
        tokio::time::sleep(POLL).await;
    }
    bail!("{path} did not finish within {TIMEOUT:?}: {}", server.complaints()?)
}

async fn count_executors(server: &Server) -> anyhow::Result<i64> {
    Ok(server.db.conn().await?.query_one("SELECT count(*) FROM executors", &[]).await?.get(0))
}

/// A repository, and a bucket with a state for each of its stacks.
async fn deploy(server: &Server, aws: &str, stacks: usize) -> anyhow::Result<Repository> {
    let put = async |path: &str, body: String| {
        let request = server.http.put(format!("{aws}/{path}")).header("Authorization", AUTHORIZATION);
        request.header("Content-Length", body.len()).body(body).send().await?.error_for_status()
    };
    let (bucket, mut files) = (format!("states-{stacks}"), String::new());
    let resource = json!({ "mode": "managed", "type": "terraform_data", "name": "it", "instances": [{}] });
    let state = json!({ "version": 4, "terraform_version": "1.5.7", "resources": [resource] });
    put(&bucket, String::new()).await?;
    for n in 0..stacks {
        let key = format!("stack-{n}/terraform.tfstate");
        put(&format!("{bucket}/{key}"), state.to_string()).await?;
        let code = format!(
            "terraform {{\nbackend \"s3\" {{\nbucket = \"{bucket}\"\nkey = \"{key}\"\nregion = \"us-east-1\"\n\
             endpoints = {{ s3 = \"{aws}\" }}\n}}\n}}\nresource \"terraform_data\" \"it\" {{}}\n"
        );
        files += &file(&format!("stack-{n}/main.tf"), &code);
    }
    Repository::with_files(&files).await
}
