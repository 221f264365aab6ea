//! An emulator with real runs, whose history can be multiplied and whose buffer reads can be counted.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context as _, bail, ensure};
use plumbline_core::Deps;
use plumbline_core::orchestration::sweeps;
use plumbline_core::platform::adapters::LocalLauncher;
use plumbline_core::platform::config::registry::SETTINGS;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::secrets::Keyring;
use reqwest::StatusCode;
use serde_json::json;

use crate::plan_runs::Shell;
use crate::server::Server;

const METRICS_TOKEN: &str = "the-metrics-token-of-the-benchmark";
/// Postgres considers a generic plan after five executions.
const WARM_UPS: usize = 5;
/// The lowest counts, which leaves out occasional work such as renewing a session.
const SAMPLES: usize = 2;
const NEWEST_AUDIT_ENTRIES: u32 = 60;
const SETTLING_PASSES_MAX: usize = 50;

const POSTGRES_SETTINGS: [&str; 3] = [
    "ALTER SYSTEM SET shared_preload_libraries = 'pg_stat_statements'",
    "ALTER SYSTEM SET shared_buffers = '512MB'",
    "ALTER SYSTEM SET autovacuum = off",
];
const RESET: &str = "SELECT pg_stat_statements_reset()";
const STATEMENTS: &str = r"
    SELECT shared_blks_hit + shared_blks_read, left(regexp_replace(query, '\s+', ' ', 'g'), 300) FROM pg_stat_statements
    WHERE query NOT LIKE '%pg_stat_statements%' ORDER BY 1 DESC";

/// What one request or sweep read.
#[derive(Clone, Debug)]
pub(super) struct Reading {
    pub(super) buffers: i64,
    /// The costliest statement, after its buffers.
    pub(super) costliest: String,
}

pub(super) struct Installation {
    pub(super) server: Server,
    /// For the sweeps, with the emulator's keys and object store.
    deps: Deps,
    launcher: LocalLauncher,
}

impl Installation {
    /// Starts an emulator, and runs `seed.sh` against it.
    pub(super) async fn seed() -> anyhow::Result<Self> {
        let options = ["--wakes", "once", "--scan", "off", "--fsync", "off"];
        let server = Server::start(&options).await?;
        for setting in POSTGRES_SETTINGS {
            server.execute(setting).await?;
        }
        let server = server.restart(&options).await?;
        server.execute("CREATE EXTENSION pg_stat_statements").await?;
        // Retention looks for work, but keeps the whole history.
        let names = SETTINGS.iter().map(|setting| setting.name);
        let periods = names.filter(|name| name.starts_with("retention.") && name.ends_with("_days"));
        for (name, value) in
            periods.map(|name| (name, json!(3650))).chain([("metrics.token", json!(METRICS_TOKEN))])
        {
            server.put(&format!("runtime-config/{name}"), &json!({ "value": value })).await?;
        }
        let root = tempfile::tempdir()?;
        let (shell, stack) = Shell::with_workspace(&server, root.path()).await?;
        shell.run(&stack, include_str!("seed.sh")).await?;

        let home = server.home();
        let secret = |name: &str| std::fs::read_to_string(home.join(name)).map(|text| text.trim().to_owned());
        let store = plumbline_s3::S3Store::with_keys(&plumbline_s3::Keys {
            endpoint: server.facts.store_url.clone(),
            region: "us-east-1".to_owned(),
            bucket: "plumbline".to_owned(),
            access_key_id: secret("store-key-id")?,
            secret_access_key: secret("store-secret")?,
        });
        let keys = Arc::new(Keyring::from_root(&secret("root-key")?)?);
        let deps = Deps { blobs: Arc::new(store), keys, ..server.deps()? };
        let launcher =
            LocalLauncher::new(plumbline_tests::bin("executor-task"), home.join("executors"), Vec::new());
        let installation = Self { server, deps, launcher };
        installation.settle().await?;
        installation.server.execute("ANALYZE").await?;
        Ok(installation)
    }

    /// Gives the workspaces with the numbers from `first` to `last` this many runs each.
    pub(super) async fn copy_runs(&self, first: u32, last: u32, runs: u32) -> anyhow::Result<()> {
        let script = include_str!("grow.sql")
            .replace(":first", &first.to_string())
            .replace(":last", &last.to_string())
            .replace(":runs", &runs.to_string())
            .replace(":hours", if runs > 1000 { "1" } else { "18" });
        self.server.execute(&script).await.context("cannot grow the database")
    }

    /// Copies the runs, and then waits until the sweeps are idle.
    pub(super) async fn grow(&self, first: u32, last: u32, runs: u32) -> anyhow::Result<()> {
        self.copy_runs(first, last, runs).await?;
        // The newest page of the audit log is the same at every size, whatever earlier measurements have added.
        for hours in (24..24 + NEWEST_AUDIT_ENTRIES).rev() {
            self.server.put("integrations/drift", &json!({ "interval_hours": hours })).await?;
        }
        self.server.execute("ANALYZE").await?;
        self.settle().await?;
        self.server.execute("VACUUM (ANALYZE, INDEX_CLEANUP ON)").await
    }

    pub(super) async fn get(&self, path: &str) -> reqwest::Result<reqwest::Response> {
        let token = if path == "/metrics" { METRICS_TOKEN } else { self.server.token.as_str() };
        let request = self.server.http.get(format!("{}{path}", self.server.facts.url));
        request.bearer_auth(token).header("X-Business-Unit", "default").send().await
    }

    pub(super) async fn request(&self, path: &str, expected: &str) -> anyhow::Result<Reading> {
        let mut readings = Vec::new();
        for round in 0..WARM_UPS + SAMPLES {
            if round >= WARM_UPS {
                self.server.execute(RESET).await?;
            }
            let response = self.get(path).await?;
            let status = response.status();
            let body = response.text().await?;
            ensure!(status == StatusCode::OK && body.contains(expected), "{status}: {body:.300}");
            if round >= WARM_UPS {
                readings.push(self.read().await?);
            }
        }
        readings.into_iter().min_by_key(|reading| reading.buffers).context("no sample was taken")
    }

    /// What each sweep reads when it has nothing to do.
    pub(super) async fn idle_sweeps(&self) -> anyhow::Result<BTreeMap<&'static str, Reading>> {
        let mut lowest: BTreeMap<&'static str, Reading> = BTreeMap::new();
        for round in 0..WARM_UPS + SAMPLES {
            for (name, work) in sweeps::each(&self.deps, &self.launcher) {
                self.server.execute(RESET).await?;
                work.await.map_err(anyhow::Error::msg).context(name)?;
                let reading = self.read().await?;
                if round >= WARM_UPS && lowest.get(name).is_none_or(|known| reading.buffers < known.buffers) {
                    lowest.insert(name, reading);
                }
            }
        }
        Ok(lowest)
    }

    /// Runs the sweeps until none has work.
    async fn settle(&self) -> anyhow::Result<()> {
        let mut busy = Vec::new();
        for _ in 0..SETTLING_PASSES_MAX {
            busy = sweeps::run_due(&self.deps, &self.launcher, &sweeps::Pace::default()).await;
            busy.retain(|report| report.outcome != Ok(0));
            if busy.is_empty() {
                return Ok(());
            }
        }
        bail!("the sweeps do not become idle: {busy:?}")
    }

    async fn read(&self) -> anyhow::Result<Reading> {
        let rows = self.server.db.conn().await?.query(STATEMENTS, &[]).await?;
        let costliest =
            rows.first().map(|row| format!("{}: {}", row.get::<_, i64>(0), row.get::<_, &str>(1)));
        let buffers = rows.iter().map(|row| row.get::<_, i64>(0)).sum();
        Ok(Reading { buffers, costliest: costliest.unwrap_or_default() })
    }
}
