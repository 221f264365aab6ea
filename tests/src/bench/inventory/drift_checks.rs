//! How long a user's run waits for its executor, on an idle server and on one with 1,000 drift checks due. Executors are
//! real processes. The checks' repository never responds, so they hold their slots as long plans would.

use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use axum::Router;
use axum::http::StatusCode;
use axum::routing::any;
use chrono::{DateTime, Utc};
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::orchestration::scan_dispatch;
use plumbline_core::platform::db::{Param, Query as _, Row};
use plumbline_core::platform::limits::Limits;
use plumbline_core::provisioning::instances;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use super::{INDEXED_STATES, STATES};
use crate::harness::{Report, median, quantile};
use crate::server::Server;

const ROUNDS: usize = 31;
/// Keeps launches below their rate limit, and lets the previous executor exit.
const PAUSE: Duration = Duration::from_millis(100);
const POLL: Duration = Duration::from_millis(10);
const TIMEOUT: Duration = Duration::from_secs(30);

const WORKSPACES: &str = "
    INSERT INTO workspaces (id, business_unit_id, name, environment, aws_account_id, region, repo_url, tf_working_dir)
    SELECT gen_random_uuid(), $1, 'stack-' || n, 'prod', 'global', 'global', $2 || '/slow.git', 'stacks/' || n
    FROM generate_series(1, $3) n";
// Its runs fail at the clone, which frees their slot for the next round.
const OWN_REPOSITORY: &str = "UPDATE workspaces SET repo_url = $2 || '/missing.git' WHERE id = $1";
const STARTED: &str = "
    SELECT extract(epoch FROM traded_at - $2)::float8 * 1000 FROM executors
    WHERE subject_id = $1::text::uuid AND traded_at IS NOT NULL";
const NO_RETRY: &str = "UPDATE tasks SET attempts_max = 1 WHERE subject_id = $1::text::uuid";
const ENDED: &str = "SELECT FROM runs WHERE id = $1::text::uuid AND completed_at IS NOT NULL";
const CHECKS_RUNNING: &str = "
    SELECT count(*) FROM runs r JOIN executors e ON e.subject_id = r.id
    WHERE r.command = 'drift' AND r.completed_at IS NULL AND e.status = 'live' HAVING count(*) >= $1";

pub(super) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let origin = format!("http://{}", listener.local_addr()?);
    let repositories: Router =
        Router::new().route("/slow.git/{*path}", any(std::future::pending::<StatusCode>)).fallback(not_found);
    tokio::spawn(async move { axum::serve(listener, repositories).await });

    let idle = Fleet::start(&origin).await?;
    compare(report, &idle, &Fleet::start(&origin).await?, "1,000 drift checks").await?;
    let instances = Fleet::start(&origin).await?;
    let module = json!({ "repo": format!("{origin}/slow.git"), "version": "v1" });
    let file = json!({ "services": { "db": { "description": "Database", "terraform": module, "sizes": { "small": {} } } } });
    instances
        .server
        .api(Method::PUT, "/api/v1/catalog", Some(&json!({ "catalog": file.to_string() })))
        .await?;
    instances.server.execute(include_str!("instances.sql")).await?;
    compare(report, &idle, &instances, "the health checks of 1,000 instances").await
}

async fn compare(report: &mut Report, idle: &Fleet, busy: &Fleet, due: &str) -> anyhow::Result<()> {
    busy.server.configure("drift", &json!({ "interval_hours": 24 })).await?;
    busy.tick().await?;
    // The first runs open connections. On the busy server, the wake-up also starts the dispatch.
    idle.start_run().await?;
    busy.start_run().await?;
    busy.running_checks().await?;

    let (mut alone, mut beside, mut after_tick) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        alone.push(idle.start_run().await?);
        beside.push(busy.start_run().await?);
        busy.tick().await?;
        after_tick.push(busy.start_run().await?);
    }
    let checks = busy.running_checks().await?;
    let p90 = |waits: &[f64]| quantile(waits.iter().copied(), 0.9);
    let tails = format!("p90 {:.0} and {:.0} ms; {checks} checks running", p90(&beside), p90(&alone));
    let [alone, beside, after_tick] = [alone, beside, after_tick].map(median);
    let what = &format!("POST run → executor started, with {due} due");
    report.at_most(
        what,
        "× idle",
        2.0,
        beside / alone,
        format!("{beside:.1} ms; idle {alone:.1} ms; {tails}"),
    );
    let what = format!("{what}, directly after a tick");
    report.reported(&what, "× idle", after_tick / alone, format!("{after_tick:.1} ms"));
    Ok(())
}

/// Responds late, so that a run's retries are turned off before its clone fails.
async fn not_found() -> StatusCode {
    tokio::time::sleep(PAUSE).await;
    StatusCode::NOT_FOUND
}

/// A server with 1,000 applied workspaces, and one more that the user plans.
struct Fleet {
    server: Server,
    workspace: WorkspaceId,
}

impl Fleet {
    async fn start(origin: &str) -> anyhow::Result<Self> {
        let server = Server::start(&["--wakes", "once", "--scan", "off"]).await?;
        let workspace = server.workspace().await?;
        let conn = server.db.conn().await?;
        conn.execute(OWN_REPOSITORY, &[&workspace, &origin]).await?;
        conn.execute(WORKSPACES, &[&server.unit, &origin, &STATES]).await?;
        drop(conn);
        server.execute(INDEXED_STATES).await?;
        server.execute("VACUUM ANALYZE").await?;
        Ok(Self { server, workspace })
    }

    /// Runs a tick of the `drift` function, and the sweep for finished health checks. It does not wake the worker; the next run does.
    async fn tick(&self) -> anyhow::Result<()> {
        let tick = scan_dispatch::enqueue_due(&self.server.deps()?).await?;
        ensure!(tick.failed_units == 0, "the tick failed: {tick:?}");
        instances::outputs::sweep(&self.server.deps()?).await?;
        Ok(())
    }

    /// Returns the milliseconds from the request until the run's executor has redeemed its ticket.
    async fn start_run(&self) -> anyhow::Result<f64> {
        tokio::time::sleep(PAUSE).await;
        let body = json!({ "workspace_id": self.workspace, "command": "plan" });
        let began: DateTime<Utc> = self.wait_for("SELECT plumbline_now()", &[]).await?.get(0);
        let run: Value =
            serde_json::from_slice(&self.server.api(Method::POST, "/api/v1/runs", Some(&body)).await?)?;
        let id = run["id"].as_str().context("the run has no ID")?;
        let waited = self.wait_for(STARTED, &[&id, &began]).await?.get(0);
        self.server.db.conn().await?.execute(NO_RETRY, &[&id]).await?;
        self.wait_for(ENDED, &[&id]).await?;
        Ok(waited)
    }

    /// Waits until the checks fill their share of the unit's executors, and fails if they take more.
    async fn running_checks(&self) -> anyhow::Result<i64> {
        let share = i64::from(Limits::default().unit_executors_max / 4);
        let running: i64 = self.wait_for(CHECKS_RUNNING, &[&share]).await?.get(0);
        ensure!(running == share, "{running} drift checks are running, not {share}");
        Ok(running)
    }

    async fn wait_for(&self, sql: &str, params: &[&dyn Param]) -> anyhow::Result<Row> {
        let (conn, began) = (self.server.db.conn().await?, Instant::now());
        while began.elapsed() < TIMEOUT {
            if let Some(row) = conn.query(sql, params).await?.pop() {
                return Ok(row);
            }
            tokio::time::sleep(POLL).await;
        }
        bail!("no row within {TIMEOUT:?} for {}: {}", sql.trim(), self.server.complaints()?)
    }
}
