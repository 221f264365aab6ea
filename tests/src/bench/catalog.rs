//! How the diff of a catalog grows with the number of instances.

use std::time::Instant;

use reqwest::Method;
use serde_json::{Value, json};

use crate::harness::{Report, median};
use crate::server::Server;
use crate::services::{insert, offer};

const ROUNDS: usize = 21;
const COUNTS: [i32; 2] = [1_000, 10_000];
const REPOSITORY: &str = "https://charts.example.com";
/// Every instance has other inputs, and the new schema rejects about a tenth of them.
const INPUTS: &str =
    "UPDATE instances SET inputs = jsonb_build_object('label', id, 'days', abs(hashtext(id::text) % 100))";

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let properties = json!({ "label": { "pattern": "^[a-f0-9-]+$" }, "days": { "maximum": 89 }, "backups": { "default": true } });
    let service = json!({
        "description": "Web",
        "helm": { "chart": "web", "repo": REPOSITORY, "version": "2.0.0", "cluster": "main" },
        "sizes": { "small": {} },
        "inputs": { "type": "object", "additionalProperties": false, "properties": properties },
    });
    let file = json!({ "catalog": json!({ "services": { "web": service } }).to_string() });
    let servers = [Server::start(&[]).await?, Server::start(&[]).await?];
    for (server, count) in servers.iter().zip(COUNTS) {
        offer(server, REPOSITORY).await?;
        insert(server, "default", "ready", count).await?;
        server.execute(INPUTS).await?;
    }
    let mut times = [Vec::new(), Vec::new()];
    for _ in 0..ROUNDS {
        for ((server, count), times) in servers.iter().zip(COUNTS).zip(&mut times) {
            let began = Instant::now();
            let diff = server.api(Method::POST, "/api/v1/catalog/diff", Some(&file)).await?;
            times.push(began.elapsed().as_secs_f64() * 1000.0);
            let diff: Value = serde_json::from_slice(&diff)?;
            let groups = diff["instances"].as_array().into_iter().flatten();
            let planned: i64 = groups.filter_map(|group| group["count"].as_i64()).sum();
            anyhow::ensure!(planned == i64::from(count), "the diff covers {planned} of {count} instances");
        }
    }
    let [few, many] = times.map(median);
    let beside = format!("{many:.0} ms; {few:.1} ms for 1,000");
    report.at_most("catalog diff over 10,000 instances", "× 1,000 instances", 12.0, many / few, beside);
    Ok(())
}
