//! Runs: creating one, and what one plan's executor calls.

use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use bytes::Bytes;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::formats::plans::{Known, read_plan};
use plumbline_core::formats::protocol::batches::{InlineArtifact, LogChunk};
use plumbline_core::formats::protocol::{ArtifactKind, Bundle, PlanDone, TradeRequest, VERSION};
use plumbline_core::orchestration::executors::service::prepare_launch;
use plumbline_core::platform::limits::Limits;
use plumbline_core::platform::tasks::{TaskClass, service};
use reqwest::Method;
use serde_json::{Value, json};

use crate::harness::{CpuBudget, Report};
use crate::lists;
use crate::plan_runs::Shell;
use crate::server::Server;

const POSTS: usize = 200;
const CLIENTS: usize = 64;
const POSTS_PER_CLIENT: usize = 5;
const PLANS: usize = 20;
const PLAN_JSON: &[u8] = br#"{"format_version":"1.2","complete":true,"errored":false,"resource_changes":[
    {"address":"terraform_data.a","mode":"managed","change":{"actions":["create"]}}]}"#;

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let server = Server::start(&[]).await?;
    let workspace = server.workspace().await?;
    lists::run(&server, report).await?;
    posts(&server, workspace, report).await?;
    drop(server);
    plans(report).await?;
    Box::pin(round_trips(report)).await
}

/// Counts a real plan in the logs of the server and of Postgres, from its creation. No client follows it.
async fn round_trips(report: &mut Report) -> anyhow::Result<()> {
    let server = Server::start(&["--wakes", "once", "--scan", "off"]).await?;
    let root = tempfile::tempdir()?;
    let (shell, stack) = Shell::with_workspace(&server, root.path()).await?;
    let apply = r#""$PLUMB" approve --yes "$("$PLUMB" run apply stack | sed -n 's/.*plumb approve //p')""#;
    shell.run(&stack, apply).await?;
    server.execute("ALTER SYSTEM SET log_statement = 'all'").await?;
    server.execute("SELECT pg_reload_conf()").await?;
    shell.run(&stack, r#""$PLUMB" run plan stack"#).await?;
    let listed: Value = serde_json::from_slice(&server.api(Method::GET, "/api/v1/workspaces", None).await?)?;
    let workspace = serde_json::from_value(listed["items"][0]["id"].clone())?;
    let count = async || {
        // The worker runs once more after a plan.
        tokio::time::sleep(Duration::from_secs(1)).await;
        let log = std::fs::read_to_string(server.home().with_file_name("log"))?;
        let sql = std::fs::read_to_string(server.home().join("postgres.log"))?;
        let requests = |path: &str| log.matches(&format!("http.route=\"/executor/v1/{path}")).count();
        let statements = sql.matches("LOG:  execute ").count() + sql.matches("LOG:  statement: ").count();
        anyhow::Ok((requests(""), statements, requests("plan/result")))
    };
    let (before, began) = (count().await?, Instant::now());
    post_run(&server, workspace).await?;
    while count().await?.2 == before.2 {
        ensure!(began.elapsed() < Duration::from_secs(60), "the plan did not end: {}", server.complaints()?);
    }
    let after = count().await?;
    let (requests, statements) = (after.0 - before.0, after.1 - before.1);
    let beside = "real executor, scan off; statements of all functions";
    for (unit, count, goal) in [("requests", requests, 15), ("statements", statements, 100)] {
        let (what, measured) = (format!("one plan run's {unit}"), format!("{count} {unit}"));
        report.holds(&what, &format!("≤ {goal} {unit}"), measured, beside.into(), count <= goal);
    }
    Ok(())
}

pub(crate) async fn post_run(server: &Server, workspace: WorkspaceId) -> anyhow::Result<()> {
    let body = json!({ "workspace_id": workspace, "command": "plan" });
    server.api(Method::POST, "/api/v1/runs", Some(&body)).await.map(drop)
}

async fn posts(server: &Server, workspace: WorkspaceId, report: &mut Report) -> anyhow::Result<()> {
    let cost = server.measure(POSTS, async |_| post_run(server, workspace).await).await?;
    report.costs_at_most("POST run", CpuBudget { server: 2.0, postgres: 1.45 }, cost, "");
    let began = Instant::now();
    let clients = (0..CLIENTS).map(async |_| {
        let mut errors = Vec::new();
        for _ in 0..POSTS_PER_CLIENT {
            errors.extend(post_run(server, workspace).await.err());
        }
        errors
    });
    let errors: Vec<_> = futures::future::join_all(clients).await.into_iter().flatten().collect();
    let rate = (CLIENTS * POSTS_PER_CLIENT) as f64 / began.elapsed().as_secs_f64();
    let first = errors.first().map(|error| format!("; {error:#}")).unwrap_or_default();
    report.holds(
        "POST run, 64 clients",
        "no error",
        format!("{} errors", errors.len()),
        format!("{rate:.0} runs/s{first}"),
        errors.is_empty(),
    );
    Ok(())
}

async fn plans(report: &mut Report) -> anyhow::Result<()> {
    let server = &Server::start(&["--lambda"]).await?;
    let workspace = server.workspace().await?;
    let limits = std::sync::Arc::new(Limits { launches_per_second: 1e6, ..Limits::default() });
    let deps = Deps { limits, ..server.deps()? };
    // Each round of the measurement plans runs that were asked for before: their cost is another row's.
    let mut tickets = Vec::new();
    for _ in 0..PLANS * 4 {
        post_run(server, workspace).await?;
        let mut claimed = service::claim(&deps.db, TaskClass::Executor, "bench", 1, &deps.limits).await?;
        let task = claimed.pop().context("the run's task is due")?;
        let launch = prepare_launch(&deps, &task, "local").await?;
        tickets.push(launch.ticket);
        // Only this bench's bookkeeping: the cap of a unit is not what is measured.
        server.execute("UPDATE queue_units SET running = 0; UPDATE launch_budget SET running = 0").await?;
    }
    server.execute("UPDATE queue_units SET running = 1000; UPDATE launch_budget SET running = 1000").await?;
    let mut calls = 0;
    let cost = server
        .measure(PLANS, async |n| {
            let ticket = tickets.get(n).context("a ticket")?;
            calls = plan(server, ticket).await?;
            Ok(())
        })
        .await?;
    let budget = CpuBudget { server: 20.0, postgres: 16.0 };
    report.costs_at_most("one plan run's callbacks", budget, cost, &format!("; {calls} calls"));
    Ok(())
}

/// What has nothing to do where there are no hooks and every gate is off.
const IDLE: [&str; 5] = [names::BEFORE_PLAN, names::SCAN, names::AFTER_PLAN, names::POLICY, names::COST];

/// One plan as its executor reports it. Returns how many calls there were.
async fn plan(server: &Server, ticket: &str) -> anyhow::Result<usize> {
    let nonce = hex::encode(rand::random::<[u8; 32]>());
    let request = TradeRequest { protocol: VERSION, ticket: ticket.into(), nonce, identity: None };
    let body = Bytes::from(serde_json::to_vec(&request)?);
    let bundle = server.send(Method::POST, "/executor/v1/trade", "", ("application/json", body)).await?;
    let bundle: Bundle = serde_json::from_slice(&bundle)?;
    let mut calls = 1;
    let tell = async |path: &str, body: Value| {
        let body = ("application/json", Bytes::from(body.to_string()));
        server.send(Method::POST, &format!("/executor/v1/{path}"), &bundle.token, body).await
    };
    let mut reports = Vec::new();
    for step in &bundle.steps {
        let position = step.position;
        let change =
            |report: Value| json!({ "step": { "position": position, "report": report, "age_ms": 0 } });
        if IDLE.contains(&step.name.as_str()) {
            reports.push(change(json!({ "status": "skipped" })));
            continue;
        }
        reports.push(change(json!({ "status": "running" })));
        if step.name == names::PLAN {
            tell("reports", json!({ "reports": reports })).await?;
            reports.clear();
            calls += 1;
        }
        let log = LogChunk { position, offset: 0, bytes: format!("{}\n", step.name).repeat(40).into() };
        reports.push(json!({ "log": log }));
        let mut report = json!({ "status": "succeeded" });
        if step.position == 1 {
            report["commit"] = "c0ffee0000000000000000000000000000000000".into();
        }
        if step.position == 3 {
            report["tool_version"] = "1.11.4".into();
        }
        reports.push(change(report));
    }
    let file = Bytes::from(format!("the plan of {}", bundle.run_id));
    let views = read_plan(PLAN_JSON, Known::NOTHING)?.book;
    let kinds = [
        (ArtifactKind::PlanFile, file.clone()),
        (ArtifactKind::PlanJson, Bytes::from_static(PLAN_JSON)),
        (ArtifactKind::PlanJsonRedacted, Bytes::from_static(PLAN_JSON)),
        (ArtifactKind::PlanViews, Bytes::from(views.bytes)),
        (ArtifactKind::PlanText, Bytes::from_static(b"a plan in words")),
    ];
    for (kind, bytes) in kinds {
        let artifact = InlineArtifact { kind, bytes: bytes.into() };
        reports.push(json!({ "artifact": artifact }));
    }
    tell("reports", json!({ "reports": reports })).await?;
    let done = PlanDone {
        working_directory_sha256: None,
        plan_sha256: Sha256Digest::of(&file),
        plan_json_sha256: Sha256Digest::of(PLAN_JSON),
        lock_file_sha256: None,
        base_lineage: None,
        base_serial: None,
        summary: Some(views.index.summary),
        risk: Some(views.index.risk.highest),
        gates: Vec::new(),
        gates_sha256: None,
        effect: None,
        drift: None,
        effects: None,
    };
    tell("plan/result", serde_json::to_value(done)?).await?;
    Ok(calls + 2)
}
