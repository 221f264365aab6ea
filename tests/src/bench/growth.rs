//! What runs leave in Postgres and the object store. Real runs are repeated daily on a moved clock, with every sweep.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::ensure;
use plumbline_core::Deps;
use plumbline_core::formats::ids::TaskId;
use plumbline_core::orchestration::sweeps;
use plumbline_core::platform::adapters::DirectoryStore;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::ports::{ExecutorFate, LaunchError, LaunchRequest, Launcher};

use crate::harness::Report;
use crate::plan_runs::{COMMIT, Shell};
use crate::server::Server;

const YEAR_DAYS: u32 = 365;
/// Copies of a plan or an apply, enough to average out Postgres's pages.
const SAMPLE_DAYS: u32 = 60;
/// What one clean check left before there was retention by kind of run: objects, and rows with indexes.
const UNLIMITED_CHECK_KB: f64 = 148.0 + 19.0;
const APPLY: &str =
    r#""$PLUMB" approve --yes "$("$PLUMB" run apply stack | sed -n 's/.*plumb approve //p')""#;

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let server = Server::start(&["--wakes", "once", "--scan", "off", "--fsync", "off"]).await?;
    let home = tempfile::tempdir()?;
    let (shell, stack) = Shell::with_workspace(&server, home.path()).await?;
    for version in [1, 2] {
        std::fs::write(stack.join("main.tf"), code(version))?;
        shell.run(&stack, &format!("{COMMIT} && {APPLY}")).await?;
    }
    shell.run(&stack, r#""$PLUMB" run plan stack && "$PLUMB" run drift stack"#).await?;
    let objects = server.home().join("objects/plumbline");
    let blobs = Arc::new(DirectoryStore::new(&objects, "http://127.0.0.1:9/blobs", [0; 32]));
    let history = History { deps: Deps { blobs, ..server.deps()? }, server: &server, objects };
    history.settle().await?;
    server.execute(include_str!("growth.sql")).await?;
    let state_kb = history.number("SELECT max(size_bytes) FROM state_versions").await? / 1e3;
    let check = history.seed("drift").await?;
    let others = [history.seed("plan").await?, history.seed("apply").await?];

    let rows = history.repeat(&check, YEAR_DAYS).await?.0;
    // The whole store counts, so that the expiry of the seeds is no gain.
    let files = kilobytes(&history.objects)?;
    report.at_most(
        "a year of daily clean drift checks with the suggested retention",
        "× 365 × 167 kB",
        0.1,
        (rows + files) / (f64::from(YEAR_DAYS) * UNLIMITED_CHECK_KB),
        format!("{}; a state of {state_kb:.0} kB", shares(rows, files)),
    );

    server.execute("UPDATE installation SET default_retention_enabled = false").await?;
    let year = history.repeat(&check, YEAR_DAYS).await?;
    report.reported("the same year without retention", "kB", year.0 + year.1, shares(year.0, year.1));
    report_each(report, &check, YEAR_DAYS, year);
    for seed in &others {
        report_each(report, seed, SAMPLE_DAYS, history.repeat(seed, SAMPLE_DAYS).await?);
    }
    Ok(())
}

/// Fifty resources with a state of about 44 kB. Three of them change with the version.
fn code(version: u32) -> String {
    let padding = "x".repeat(150);
    format!(
        "resource \"terraform_data\" \"r\" {{\n  count = 50\n  \
         input = \"${{count.index < 3 ? {version} : 0}}${{sha256(count.index)}}{padding}\"\n}}\n"
    )
}

fn report_each(report: &mut Report, seed: &Seed, runs: u32, (rows, files): (f64, f64)) {
    let (rows, files) = (rows / f64::from(runs), files / f64::from(runs));
    let what = format!("one `{}` run without retention, excluding state versions", seed.command);
    report.reported(&what, "kB", rows + files, shares(rows, files));
}

fn shares(rows: f64, files: f64) -> String {
    format!("Postgres {rows:.0} kB, objects {files:.0} kB")
}

/// A real run, with the keys and contents of its objects.
struct Seed {
    command: &'static str,
    id: String,
    objects: Vec<(String, Vec<u8>)>,
}

struct History<'a> {
    server: &'a Server,
    deps: Deps,
    objects: PathBuf,
}

impl History<'_> {
    /// Sweeps until the seeds' logs are archived and their executors have stopped.
    async fn settle(&self) -> anyhow::Result<()> {
        const UNSETTLED: &str =
            "SELECT count(*) + (SELECT count(*) FROM executors WHERE status <> 'stopped') FROM log_chunks";
        let began = Instant::now();
        loop {
            self.sweep().await?;
            if self.number(UNSETTLED).await? < 1.0 {
                return Ok(());
            }
            ensure!(began.elapsed() < Duration::from_secs(30), "the seed runs did not settle");
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    async fn seed(&self, command: &'static str) -> anyhow::Result<Seed> {
        const SEED: &str = "
            SELECT s.id::text, ARRAY(SELECT key FROM blobs WHERE split_part(key, '/', 3) = s.id::text)
            FROM growth.seeds s WHERE command = $1";
        let row = self.deps.db.conn().await?.query_one(SEED, &[&command]).await?;
        let mut objects = Vec::new();
        for key in row.get::<_, Vec<String>>(1) {
            let bytes = std::fs::read(self.objects.join(&key))?;
            objects.push((key, bytes));
        }
        Ok(Seed { command, id: row.get(0), objects })
    }

    /// The kilobytes that a daily copy of the seed adds to Postgres and to the object store.
    async fn repeat(&self, seed: &Seed, days: u32) -> anyhow::Result<(f64, f64)> {
        // Free space from earlier days would hide growth.
        self.server.execute("VACUUM FULL").await?;
        let before = self.sizes().await?;
        for day in 1..=days {
            let row =
                self.deps.db.conn().await?.query_one("SELECT growth.next_day($1)", &[&seed.command]).await?;
            for (key, bytes) in &seed.objects {
                let path = self.objects.join(key.replace(&seed.id, row.get(0)));
                std::fs::create_dir_all(path.parent().expect("a key has directories"))?;
                std::fs::write(path, bytes)?;
            }
            self.sweep().await?;
            // In place of autovacuum.
            if day.is_multiple_of(14) {
                self.server.execute("VACUUM").await?;
            }
        }
        let after = self.sizes().await?;
        Ok((after.0 - before.0, after.1 - before.1))
    }

    async fn sweep(&self) -> anyhow::Result<()> {
        for report in Box::pin(sweeps::run_due(&self.deps, &NoExecutors, &sweeps::Pace::default())).await {
            ensure!(report.outcome.is_ok(), "{report:?}");
        }
        Ok(())
    }

    async fn sizes(&self) -> anyhow::Result<(f64, f64)> {
        const TABLES: &str = "
            SELECT sum(pg_total_relation_size(oid))::bigint FROM pg_class
            WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace";
        self.server.execute("VACUUM").await?;
        Ok((self.number(TABLES).await? / 1e3, kilobytes(&self.objects)?))
    }

    async fn number(&self, sql: &str) -> anyhow::Result<f64> {
        Ok(self.deps.db.conn().await?.query_one(sql, &[]).await?.get::<_, i64>(0) as f64)
    }
}

fn kilobytes(path: &Path) -> std::io::Result<f64> {
    if path.is_file() {
        return Ok(path.metadata()?.len() as f64 / 1e3);
    }
    std::fs::read_dir(path)?.map(|entry| kilobytes(&entry?.path())).sum()
}

/// The launcher of the sweeps. Every executor has ended before they run.
#[derive(Debug)]
struct NoExecutors;

#[async_trait::async_trait]
impl Launcher for NoExecutors {
    fn name(&self) -> &'static str {
        "local"
    }

    async fn launch(&self, _: &LaunchRequest) -> Result<String, LaunchError> {
        unreachable!("sweeps launch nothing")
    }

    async fn find(&self, _: TaskId, _: i64) -> Result<Option<String>, LaunchError> {
        Ok(None)
    }

    async fn describe(&self, handles: &[String]) -> Result<Vec<ExecutorFate>, LaunchError> {
        Ok(handles.iter().map(|_| ExecutorFate::Stopped { reason: "exit code 0".into() }).collect())
    }

    async fn stop(&self, _: &str, _: &str) -> Result<(), LaunchError> {
        Ok(())
    }
}
