//! How the diff of a setup file grows with the number of workspaces.

use anyhow::{Context as _, ensure};
use reqwest::Method;
use serde_json::{Value, json};

use crate::harness::Report;
use crate::server::Server;

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let server = Server::start(&[]).await?;
    let small = measure(&server, 100).await?;
    let large = measure(&server, 1000).await?;
    let details = format!("CPU with Postgres {large:.0} ms, and {small:.0} ms for 100");
    report.at_most("setup diff of 1,000 changed workspaces", "× that of 100", 12.0, large / small, details);
    Ok(())
}

/// Applies a file, and returns the CPU milliseconds of a diff that changes every workspace.
async fn measure(server: &Server, workspaces: usize) -> anyhow::Result<f64> {
    let mut setup = request(workspaces, "web");
    loop {
        let pending = changes(server, &setup).await?;
        if pending.is_empty() {
            break;
        }
        ensure!(setup["changes"] != json!(pending), "the apply makes no progress");
        setup["changes"] = json!(pending);
        server.api(Method::POST, "/api/v1/setup/apply", Some(&setup)).await?;
    }
    server.execute("ANALYZE").await?;
    let edited = request(workspaces, "data");
    let cost = server
        .measure(3000 / workspaces, async |_| {
            let count = changes(server, &edited).await?.len();
            ensure!(count == workspaces, "{count} changes for {workspaces} workspaces");
            Ok(())
        })
        .await?;
    Ok(cost.cpu + cost.postgres)
}

async fn changes(server: &Server, request: &Value) -> anyhow::Result<Vec<Value>> {
    let diff: Value =
        serde_json::from_slice(&server.api(Method::POST, "/api/v1/setup/diff", Some(request)).await?)?;
    Ok(diff["changes"].as_array().context("a diff")?.iter().map(|change| change["id"].clone()).collect())
}

fn request(workspaces: usize, team: &str) -> Value {
    let workspaces = Value::from_iter((0..workspaces).map(|n| {
        json!({
            "name": format!("stack-{n}"), "environment": "dev", "repo_url": "https://git.example.com/infra.git",
            "tf_working_dir": format!("stacks/{n}"), "tags": { "team": team }, "variables": [{ "key": "size", "value": "m" }],
        })
    }));
    let file = json!({
        "business_unit": "default", "version": 1, "workspaces": workspaces, "teams": [{ "name": "data" }],
        "grants": [{ "team": "data", "rights": ["plan"], "selector": { "tags": { "team": "data" } } }],
    });
    json!({ "file": format!("{file:#}") })
}
