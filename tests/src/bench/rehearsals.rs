//! A rehearsal against plans of the same workspaces, and the growth of its report.

use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use plumbline_core::platform::db::Query as _;
use reqwest::Method;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::harness::{Report, median};
use crate::plan_runs::{COMMIT, RESOURCES, Shell};
use crate::providers::mirror;
use crate::server::Server;

const WORKSPACES: usize = 50;
const ROUNDS: usize = 3;
const TIMEOUT: Duration = Duration::from_secs(1200);
const NEW_VERSION: &str = "99.0.0";
/// The rehearsal runs that the queue started while the run `$1` was waiting in it, from the time `$2`. A run's `started_at`
/// does not give that order: it is the first call of its executor, and executors that start together call in any order.
const OVERTAKING: &str = "
    SELECT (SELECT count(*) FROM finished_tasks t JOIN runs other ON other.id = t.subject_id
            WHERE other.trigger_source = 'rehearsal' AND t.class = 'executor'
              AND t.claimed_at >= $2::text::timestamptz AND t.claimed_at < own.claimed_at),
           extract(epoch FROM r.started_at - r.created_at)::float8
    FROM runs r JOIN finished_tasks own ON own.subject_id = r.id AND own.kind = 'run_plan' WHERE r.id = $1";
const OPEN_RUNS: &str = "SELECT FROM runs WHERE completed_at IS NULL";

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    Box::pin(against_plans(report)).await?;
    Box::pin(report_growth(report)).await
}

async fn against_plans(report: &mut Report) -> anyhow::Result<()> {
    let root = tempfile::Builder::new()
        .permissions(std::os::unix::fs::PermissionsExt::from_mode(0o755))
        .tempdir()?;
    let providers = root.path().join("mirror");
    std::fs::create_dir(&providers)?;
    let path = providers.to_str().context("the mirror's path is not UTF-8")?;
    let server =
        Server::start_with(&["--wakes", "once", "--scan", "off"], &[("PLUMBLINE_PROVIDER_MIRROR", path)])
            .await?;
    server.configure("drift", &json!({ "interval_hours": 0 })).await?;
    let (shell, stack) = Shell::with_workspace(&server, root.path()).await?;
    let installed = mirror("PLUMBLINE_TEST_RANDOM_PROVIDER")?;
    let copy = format!(
        "cp -RL '{}'/. . && cd registry.terraform.io/hashicorp/random && cp -R ./* {NEW_VERSION}",
        installed.display()
    );
    shell.run(&providers, &copy).await?;
    let code = "terraform {\nrequired_providers {\nrandom = { version = \"< 99\" }\n}\n}\nresource \"random_id\" \"it\" { byte_length = 4 }\n";
    std::fs::write(stack.join("random.tf"), code)?;
    shell.run(&stack, COMMIT).await?;
    for number in 0..WORKSPACES {
        shell.apply_peak(&stack, &format!("w{number}")).await?;
    }
    let ids = server.db.conn().await?.query("SELECT id FROM workspaces WHERE name <> 'stack'", &[]).await?;
    let plans = Vec::from_iter(
        ids.iter().map(|row| json!({ "workspace_id": row.get::<_, Uuid>(0), "command": "plan" })),
    );
    let upgrade = json!({ "kind": "provider", "name": "hashicorp/random", "version": NEW_VERSION });
    let request = json!({ "upgrade": upgrade, "selector": { "names": ["w*"] } });

    let (mut planned, mut rehearsed, mut overtaking, mut waits) = (Vec::new(), Vec::new(), 0, Vec::new());
    for _ in 0..ROUNDS {
        let began = Instant::now();
        for plan in &plans {
            post(&server, "runs", plan).await?;
        }
        until(&server, OPEN_RUNS).await?;
        planned.push(began.elapsed().as_secs_f64());

        let began = Instant::now();
        let id = post(&server, "rehearsals", &request).await?;
        let open =
            format!("SELECT FROM rehearsal_workspaces WHERE rehearsal_id = '{id}' AND findings IS NULL");
        until(&server, &format!("{open} OFFSET {}", WORKSPACES / 2)).await?;
        let own = post(&server, "runs", &plans[0]).await?;
        let queued_at: String =
            server.db.conn().await?.query_one("SELECT plumbline_now()::text", &[]).await?.get(0);
        until(&server, &open).await?;
        rehearsed.push(began.elapsed().as_secs_f64());
        let result: Value = serde_json::from_slice(
            &server.api(Method::GET, &format!("/api/v1/rehearsals/{id}"), None).await?,
        )?;
        ensure!(result["counts"]["no_new_changes"] == WORKSPACES, "{result}");
        until(&server, OPEN_RUNS).await?;
        let row = server.db.conn().await?.query_one(OVERTAKING, &[&own, &queued_at]).await?;
        overtaking = overtaking.max(row.get::<_, i64>(0));
        waits.push(row.get::<_, f64>(1));
    }
    ensure!(
        server.db.conn().await?.query("SELECT FROM runs WHERE status = 'failed'", &[]).await?.is_empty(),
        "a run failed"
    );
    let ratio = median(rehearsed.iter().zip(&planned).map(|(rehearsed, planned)| rehearsed / planned));
    let beside =
        format!("{:.1} s; {:.1} s for plans; {RESOURCES} resources each", median(rehearsed), median(planned));
    report.at_most("rehearsal of 50 workspaces", "× plans", 2.2, ratio, beside);
    let (case, beside) =
        ("rehearsal runs that start ahead of a user's plan", format!("it waited {:.2} s", median(waits)));
    report.holds(case, "≤ 1", overtaking.to_string(), beside, overtaking <= 1);
    Ok(())
}

/// Each workspace has a finding of its own, and one that all share.
async fn report_growth(report: &mut Report) -> anyhow::Result<()> {
    let server = Server::start(&[]).await?;
    let (mut stored, mut costs) = (0, Vec::new());
    for count in [100, 1_000] {
        for _ in stored..count {
            server.workspace().await?;
        }
        stored = count;
        let (id, unit) = (Uuid::now_v7(), server.unit);
        let finding = |summary| {
            format!(
                "jsonb_build_object('kind', 'changes', 'summary', {summary}, 'places', ARRAY['db.a'], 'count', 1)"
            )
        };
        let findings = format!("jsonb_build_array({}, {})", finding("'db: open'"), finding("id"));
        let upgrade = json!({ "kind": "tool", "name": "tofu", "version": "1.11.5" });
        let insert = format!(
            "INSERT INTO rehearsals (id, business_unit_id, upgrade) VALUES ('{id}', '{unit}', '{upgrade}');
             INSERT INTO rehearsal_workspaces SELECT '{id}', '{unit}', id, NULL, {findings} FROM workspaces; ANALYZE"
        );
        server.execute(&insert).await?;
        let path = format!("/api/v1/rehearsals/{id}");
        costs.push(
            server
                .measure(20_000 / count, async |_| server.api(Method::GET, &path, None).await.map(drop))
                .await?
                .total(),
        );
    }
    let beside = format!("{:.1} ms CPU with Postgres; {:.1} ms for 100", costs[1], costs[0]);
    report.at_most("report of 1,000 workspaces", "× 100 workspaces", 12.0, costs[1] / costs[0], beside);
    Ok(())
}

async fn post(server: &Server, path: &str, body: &Value) -> anyhow::Result<Uuid> {
    let created: Value =
        serde_json::from_slice(&server.api(Method::POST, &format!("/api/v1/{path}"), Some(body)).await?)?;
    Ok(created["id"].as_str().context("no ID")?.parse()?)
}

/// Waits until the query has no rows.
async fn until(server: &Server, query: &str) -> anyhow::Result<()> {
    let began = Instant::now();
    while !server.db.conn().await?.query(query, &[]).await?.is_empty() {
        ensure!(began.elapsed() < TIMEOUT, "timed out: {query}: {}", server.complaints()?);
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}
