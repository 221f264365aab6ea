//! The inventory and drift checks at scale: classification, the first reads, and a user's run beside due checks.

mod classification;
mod drift_checks;

use anyhow::ensure;
use classification::{Classification, Estate};
use reqwest::Method;
use serde_json::Value;

use crate::harness::{Report, median};
use crate::server::Server;

const STATES: i64 = 1000;
const ROUNDS: usize = 5;
const REQUESTS: usize = 20;
const INDEXED_STATES: &str = include_str!("states.sql");
const CASE: &str = "classify 100,000 assets against 1,000 states";

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let (large, small) = (Estate::seed(STATES).await?, Estate::seed(STATES / 10).await?);
    let (mut many, mut unchanged, mut few) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        few.push(small.classify_from_empty().await?);
        many.push(large.classify_from_empty().await?);
        unchanged.push(large.classify_unchanged().await?);
    }
    report_classifications(report, medians(&many), medians(&unchanged), medians(&few));
    drop(small);
    reads(&large.server, report).await?;
    drop(large);
    drift_checks::run(report).await
}

fn report_classifications(
    report: &mut Report,
    many: Classification,
    unchanged: Classification,
    few: Classification,
) {
    let cpu =
        |one: Classification| format!("worker {:.0} ms CPU, Postgres {:.0} ms CPU", one.worker, one.postgres);
    report.takes_at_most(CASE, "wall", 10_000.0, many.seconds * 1000.0, cpu(many));
    report.at_most(
        &format!("{CASE}: memory"),
        "MB",
        80.0,
        many.megabytes.max(unchanged.megabytes),
        format!("worker peak: {:.1} MB from empty, {:.1} MB unchanged", many.megabytes, unchanged.megabytes),
    );
    report.at_most(
        &format!("{CASE}, compared with 10,000 against 100"),
        "× the time",
        12.0,
        many.seconds / few.seconds,
        format!("10,000: {:.2} s, {}", few.seconds, cpu(few)),
    );
    report.reported(&format!("{CASE} again, without changes"), "s", unchanged.seconds, cpu(unchanged));
}

fn medians(all: &[Classification]) -> Classification {
    Classification {
        seconds: median(all.iter().map(|one| one.seconds)),
        megabytes: median(all.iter().map(|one| one.megabytes)),
        worker: median(all.iter().map(|one| one.worker)),
        postgres: median(all.iter().map(|one| one.postgres)),
    }
}

async fn reads(server: &Server, report: &mut Report) -> anyhow::Result<()> {
    // Autovacuum would do this within a minute, during the measurement.
    server.execute("VACUUM ANALYZE cloud_assets, inventory_counts").await?;
    // The search matches fewer assets than fill a page, so it reads all of them.
    for (what, path, items, budget) in [
        ("summary", "summary", None, Some(50.0)),
        ("first page", "assets?limit=50", Some(50), Some(50.0)),
        ("filtered page", "assets?limit=50&iac_status=unmanaged&account_id=111122223337", Some(50), None),
        ("search", "assets?limit=50&search=stack-777-service-42", Some(1), None),
    ] {
        let path = format!("/api/v1/inventory/{path}");
        let body: Value = serde_json::from_slice(&server.api(Method::GET, &path, None).await?)?;
        let found = body["items"].as_array().map(Vec::len);
        ensure!(found == items, "{path} returned {found:?} assets, not {items:?}");
        let cost =
            server.measure(REQUESTS, async |_| server.api(Method::GET, &path, None).await.map(drop)).await?;
        let what = format!("inventory of 100,000 assets: {what}");
        let beside = format!("server {:.1} ms CPU, Postgres {:.1} ms CPU", cost.cpu, cost.postgres);
        match budget {
            Some(budget) => report.takes_at_most(&what, "wall", budget, cost.wall, beside),
            None => report.reported(&what, "ms", cost.wall, beside),
        }
    }
    Ok(())
}
