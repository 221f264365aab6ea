//! One change among 500 AWS resources behind a rate limit: when its early diff and its full plan appear.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use axum::body::Bytes;
use axum::http::{HeaderMap, StatusCode};
use tokio::sync::Mutex;
use tokio::time::{Interval, MissedTickBehavior};

use crate::harness::Report;
use crate::plan_runs::{BY_HAND, Shell};
use crate::processes::{below, memory_megabytes};
use crate::providers::{commit, mirror};
use crate::server::Server;

const REQUESTS_PER_SECOND: u32 = 10;
const CASE: &str = "one change among 500 resources";
const STACK: &str = r#"
provider "aws" {
  region                      = "eu-west-1"
  access_key                  = "unused"
  secret_key                  = "unused"
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
  endpoints { ssm = "ENDPOINT" }
}
resource "aws_ssm_parameter" "it" {
  count          = 500
  name           = "/bench/${count.index}"
  type           = "String"
  insecure_value = count.index == 7 ? "VALUE" : "same"
}
"#;

/// Passes requests to moto. Once it has a limit, each request waits for its turn.
#[derive(Default)]
struct Gateway {
    limit: Mutex<Option<Interval>>,
    requests: AtomicUsize,
}

/// A plan through `plumb`, in seconds and megabytes.
#[derive(Default)]
struct Plan {
    early: Option<f64>,
    full: f64,
    executor: f64,
    /// With Terraform and the provider.
    container: f64,
}

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let ((_moto, aws), gateway) = (crate::moto::start().await?, Arc::new(Gateway::default()));
    let code = STACK.replace("ENDPOINT", &Arc::clone(&gateway).serve(aws).await?);
    let mirror = mirror("PLUMBLINE_TEST_AWS_PROVIDER")?;
    let mirror = mirror.to_str().context("the mirror's path is not UTF-8")?;
    let options = ["--wakes", "once", "--scan", "off"];
    let server = Server::start_with(&options, &[("PLUMBLINE_PROVIDER_MIRROR", mirror)]).await?;
    let root = tempfile::tempdir()?;
    let (shell, stack) = Shell::with_workspace(&server, root.path()).await?;
    commit(&shell, &stack, "aws", "hashicorp/aws", &code.replace("VALUE", "before")).await?;
    let apply = r#""$PLUMB" approve --yes "$("$PLUMB" run apply stack | sed -n 's/.*plumb approve //p')" &&
        "$PLUMB" state pull stack >"$HOME/state""#;
    shell.run(&stack, apply).await?;
    commit(&shell, &stack, "aws", "hashicorp/aws", &code.replace("VALUE", "after")).await?;
    let mut limit = tokio::time::interval(Duration::from_secs(1) / REQUESTS_PER_SECOND);
    limit.set_missed_tick_behavior(MissedTickBehavior::Delay);
    *gateway.limit.lock().await = Some(limit);

    let config =
        format!("provider_installation {{\n  filesystem_mirror {{\n    path = {mirror:?}\n  }}\n}}\n");
    std::fs::write(root.path().join("cli.tfrc"), config)?;
    gateway.requests.store(0, Ordering::SeqCst);
    let prepare = r#"export TF_CLI_CONFIG_FILE="$HOME/cli.tfrc" && cp "$HOME/state" terraform.tfstate"#;
    let by_hand = BY_HAND.replace("terraform init", &format!("{prepare} && terraform init"));
    let by_hand = shell.run(tempfile::tempdir()?.path(), &by_hand).await?;
    let requests = gateway.requests.swap(0, Ordering::SeqCst);
    ensure!(requests >= 500, "the plan by hand sent only {requests} requests");
    let off = plan(&server, &shell, root.path()).await?;
    shell.run(&stack, r#""$PLUMB" workspace update stack --early-diff true"#).await?;
    gateway.requests.store(0, Ordering::SeqCst);
    let on = plan(&server, &shell, root.path()).await?;

    let early = on.early.context("no early diff was printed")?;
    let beside = format!("{early:.1} s; {by_hand:.1} s and {requests} requests by hand");
    report.at_most(&format!("{CASE}: early diff"), "× by hand", 0.25, early / by_hand, beside);
    let requests = gateway.requests.load(Ordering::SeqCst);
    let beside = format!("{:.1} s and {requests} requests; {:.1} s without an early diff", on.full, off.full);
    report.at_most(&format!("{CASE}: full plan"), "× by hand", 1.2, on.full / by_hand, beside);
    for (what, on, off) in [
        ("the executor", on.executor, off.executor),
        ("the executor and its children", on.container, off.container),
    ] {
        let beside = format!("{on:.1} MB; {off:.1} MB without");
        report.at_most(
            &format!("{CASE}: peak memory of {what}"),
            "× without an early diff",
            1.1,
            on / off,
            beside,
        );
    }
    Ok(())
}

async fn plan(server: &Server, shell: &Shell<'_>, home: &Path) -> anyhow::Result<Plan> {
    let (mut plan, began) = (Plan::default(), Instant::now());
    let printed = || std::fs::read_to_string(home.join("output")).unwrap_or_default();
    let sample = || {
        plan.executor = plan.executor.max(shell.executor_peak());
        let executors = server.function("executor-task").into_iter();
        let all: BTreeSet<i32> = executors.flat_map(|pid| below(pid, "").into_iter().chain([pid])).collect();
        let resident = all.into_iter().filter_map(|pid| memory_megabytes(pid).ok()).map(|(now, _)| now);
        plan.container = plan.container.max(resident.sum());
        if plan.early.is_none() && printed().contains("Preliminary changes") {
            plan.early = Some(began.elapsed().as_secs_f64());
        }
    };
    let full = shell.run_sampled(home, r#""$PLUMB" run plan stack >output 2>&1"#, sample).await?;
    ensure!(printed().contains("0 to add, 1 to change"), "the plan has other changes: {}", printed());
    Ok(Plan { full, ..plan })
}

impl Gateway {
    /// Returns its URL.
    async fn serve(self: Arc<Self>, aws: String) -> anyhow::Result<String> {
        let http = reqwest::Client::builder().build()?;
        let forward = async move |headers: HeaderMap, body: Bytes| {
            self.requests.fetch_add(1, Ordering::SeqCst);
            if let Some(limit) = self.limit.lock().await.as_mut() {
                limit.tick().await;
            }
            let failed = |_| StatusCode::BAD_GATEWAY;
            let response = http.post(&aws).headers(headers).body(body).send().await.map_err(failed)?;
            Ok::<_, StatusCode>((response.status(), response.bytes().await.map_err(failed)?))
        };
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://{}", listener.local_addr()?);
        tokio::spawn(axum::serve(listener, axum::Router::new().fallback(forward)).into_future());
        Ok(url)
    }
}
