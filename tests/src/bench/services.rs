//! How long an order waits for its executor, alone and beside a unit with 10,000 queued tasks, and for the next one after a SIGKILL.
//! Executors are real processes; the repository of their chart keeps their helm waiting, as a slow installation would.

use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use plumbline_core::platform::db::{Query as _, Row};
use plumbline_core::platform::limits::Limits;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use crate::harness::{Report, median, quantile};
use crate::server::Server;

const ORDERS: usize = 100;
const KILLS: usize = 5;
/// Below the launch rate, which is not what is measured.
const BETWEEN: Duration = Duration::from_millis(50);
const PATIENCE: Duration = Duration::from_secs(20);

const NOISE: &str = "
    INSERT INTO queue_units (business_unit_id, class) SELECT id, 'executor' FROM business_units WHERE slug = 'noisy';
    INSERT INTO tasks (id, business_unit_id, class, kind, subject_id, attempts_max, dedupe_key)
    SELECT id, business_unit_id, 'executor', 'instance_provision', id, 5, id::text FROM instances;
    ANALYZE";

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let repository = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", repository.local_addr()?);
    let options = ["--wakes", "once", "--sweep-seconds", "1"];
    let servers = [Server::start(&options).await?, Server::start(&options).await?];
    let [quiet, noisy] = &servers;
    offer(quiet, &url).await?;
    offer(noisy, &url).await?;
    noisy
        .api(Method::POST, "/api/v1/business-units", Some(&json!({ "slug": "noisy", "name": "Noisy" })))
        .await?;
    insert(noisy, "noisy", "requested", 10_000).await?;
    noisy.execute(NOISE).await?;
    let mut waiting = Vec::new();
    for _ in 0..Limits::default().unit_executors_max {
        waiting.push(
            tokio::time::timeout(PATIENCE, repository.accept())
                .await
                .context("no helm asks for its chart")??,
        );
    }
    let mut waits = [Vec::new(), Vec::new()];
    for _ in 0..ORDERS {
        for (server, waits) in servers.iter().zip(&mut waits) {
            let id = order(server).await?;
            waits.push(kill_once_started(server, &id, 1).await?);
            last_attempt(server, &id).await?;
            tokio::time::sleep(BETWEEN).await;
        }
    }
    let [alone, beside] = waits.map(|waits| (quantile(waits.clone(), 0.99), median(waits)));
    report.at_most(
        "p99 enqueue → executor started, while another unit has 10,000 queued tasks",
        "× quiet",
        2.0,
        beside.0 / alone.0,
        format!("{:.0} ms, median {:.0}; quiet {:.0} ms, median {:.0}", beside.0, beside.1, alone.0, alone.1),
    );
    recovery(quiet, report).await
}

async fn recovery(server: &Server, report: &mut Report) -> anyhow::Result<()> {
    let mut taken = Vec::new();
    for _ in 0..KILLS {
        let id = order(server).await?;
        kill_once_started(server, &id, 1).await?;
        let killed = Instant::now();
        kill_once_started(server, &id, 2).await?;
        taken.push(killed.elapsed().as_secs_f64());
        last_attempt(server, &id).await?;
    }
    // A sweep, the first backoff, and a second for the wake-up.
    let budget = 2.0 + Limits::default().backoff_base.as_secs_f64();
    let beside = "1 s sweep period, 2.5 to 5 s backoff; a 1 min period adds up to 1 min".into();
    report.at_most("SIGKILL of an executor → the next one started", "s", budget, median(taken), beside);
    Ok(())
}

/// Offers `web` on the server's own cluster, which is never looked at.
pub(crate) async fn offer(server: &Server, repository: &str) -> anyhow::Result<()> {
    offer_on(server, server.facts.kubeconfig.as_ref(), repository).await
}

/// The same on another cluster.
pub(crate) async fn offer_on(
    server: &Server,
    kubeconfig: &std::path::Path,
    repository: &str,
) -> anyhow::Result<()> {
    let cluster = json!({ "name": "main", "kubeconfig": std::fs::read_to_string(kubeconfig)? });
    server.api(Method::POST, "/api/v1/clusters", Some(&cluster)).await?;
    let helm = json!({ "chart": "web", "repo": repository, "version": "1.0.0", "cluster": "main" });
    let file =
        json!({ "services": { "web": { "description": "Web", "helm": helm, "sizes": { "small": {} } } } });
    server.api(Method::PUT, "/api/v1/catalog", Some(&json!({ "catalog": file.to_string() }))).await?;
    server
        .execute("INSERT INTO release_scans (cluster_id, asked_at) SELECT id, 'infinity' FROM clusters")
        .await
}

/// Rows of instances that have what the catalog says.
pub(crate) async fn insert(server: &Server, unit: &str, status: &str, count: i32) -> anyhow::Result<()> {
    const INSERT: &str = "
        INSERT INTO instances (id, business_unit_id, service, size, inputs, status, cluster_id, namespace, release_name,
                               installed_digest, expires_at)
        SELECT gen_random_uuid(), u.id, s.name, z.name, '{}', $2, s.cluster_id, u.slug, 'web-' || gen_random_uuid(), z.digest,
               now() + interval '7 days'
        FROM generate_series(1, $3), business_units u, services s, service_sizes z WHERE u.slug = $1";
    server.db.conn().await?.execute(INSERT, &[&unit, &status, &count]).await?;
    server.execute("ANALYZE instances").await
}

async fn order(server: &Server) -> anyhow::Result<String> {
    let order = json!({ "service_type": "web", "size": "small" });
    let made: Value =
        serde_json::from_slice(&server.api(Method::POST, "/api/v1/instances", Some(&order)).await?)?;
    Ok(made["id"].as_str().context("an id")?.to_owned())
}

/// Returns the milliseconds from the order until that attempt's executor had traded its ticket.
async fn kill_once_started(server: &Server, id: &str, attempt: i64) -> anyhow::Result<f64> {
    const STARTED: &str = "
        SELECT split_part(e.handle, ':', 1)::int, extract(epoch FROM k.traded_at - t.created_at)::float8 * 1000
        FROM tasks t JOIN executors e ON e.task_id = t.id JOIN tickets k ON k.executor_id = e.id
        WHERE t.subject_id = $1::text::uuid AND e.lease_token = $2 AND e.handle IS NOT NULL AND k.traded_at IS NOT NULL";
    let (conn, began) = (server.db.conn().await?, Instant::now());
    let started: Row = loop {
        tokio::time::sleep(Duration::from_millis(10)).await;
        if let Some(row) = conn.query_opt(STARTED, &[&id, &attempt]).await? {
            break row;
        }
        if began.elapsed() > PATIENCE {
            let tasks = server.api(Method::GET, "/api/v1/tasks?limit=3", None).await?;
            bail!(
                "attempt {attempt} for {id} was not started: {}\n{}",
                String::from_utf8_lossy(&tasks),
                server.complaints()?
            );
        }
    };
    kill(Pid::from_raw(started.get(0)), Signal::SIGKILL)?;
    Ok(started.get(1))
}

async fn last_attempt(server: &Server, id: &str) -> anyhow::Result<()> {
    server.execute(&format!("UPDATE tasks SET attempts_max = 1 WHERE subject_id = '{id}'")).await
}
