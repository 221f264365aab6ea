//! The first pages of workspaces and runs, as the history grows.

use anyhow::ensure;
use plumbline_core::delivery::evidence;
use plumbline_core::platform::page::Page;
use reqwest::Method;
use serde::de::IgnoredAny;
use serde_json::Value;

use crate::harness::{CpuBudget, Report};
use crate::server::{Cost, Server};

const PAGES: usize = 200;
/// Two measurements of the same work differ by up to this factor.
const NOISE: f64 = 1.1;

pub(crate) const ADD_WORKSPACES: &str = "
    INSERT INTO workspaces (id, business_unit_id, name, environment, aws_account_id, region, repo_url, tf_working_dir)
    SELECT gen_random_uuid(), unit.id, 'net-' || n, 'dev', 'global', 'global', 'https://git.example.com/net.git',
           'stacks/' || n
    FROM business_units unit, generate_series(1, 1000) n WHERE unit.slug = 'default'";
// One finished plan for each workspace.
const ADD_RUNS: &str = "
    WITH added AS (
        INSERT INTO runs (id, business_unit_id, workspace_id, command, status, branch, plan_summary, planned_at, completed_at)
        SELECT gen_random_uuid(), business_unit_id, id, 'plan', 'planned', 'main', '{\"add\": 1}', now(), now()
        FROM workspaces WHERE name LIKE 'net-%' RETURNING business_unit_id, id)
    INSERT INTO run_steps (business_unit_id, run_id, position, phase, name, status, completed_at)
    SELECT business_unit_id, id, n, 'plan', 'Step ' || n, 'skipped', now() FROM added, generate_series(1, 11) n";
// The newest run of each workspace becomes a drift check that found nothing.
pub(crate) const ADD_CHECKS: &str = "
    WITH checks AS (
        UPDATE runs SET command = 'drift', has_changes = false, started_at = planned_at
        WHERE id IN (SELECT DISTINCT ON (workspace_id) id FROM runs ORDER BY workspace_id, id DESC)
        RETURNING id, business_unit_id, workspace_id),
    reports AS (INSERT INTO drift_reports (business_unit_id, workspace_id, run_id) SELECT business_unit_id, workspace_id, id FROM checks)
    UPDATE workspaces SET drift_status = 'clean', drift_checked_at = now()";

pub(crate) async fn run(server: &Server, report: &mut Report) -> anyhow::Result<()> {
    server.execute(ADD_WORKSPACES).await?;
    let (mut workspaces, mut runs, mut computed) = (Vec::new(), Vec::new(), 0.0);
    for thousands in [1, 2, 7] {
        add_runs(server, thousands).await?;
        computed = page(server, "workspaces").await?.total();
        store_evidence(server).await?;
        workspaces.push(page(server, "workspaces").await?);
        runs.push(page(server, "runs").await?);
    }
    let computed = format!("; {computed:.2} ms CPU before the evidence is stored");
    for (what, costs, postgres, more) in
        [("1,000 workspaces", workspaces, 0.55, computed.as_str()), ("10,000 runs", runs, 1.0, "")]
    {
        let what = format!("first page of {what}");
        report.costs_at_most(&what, CpuBudget { server: 2.0, postgres }, costs[2], more);
        let [one, three, ten] = [0, 1, 2].map(|at| costs[at].total());
        let beside = format!("{one:.2}, {three:.2} and {ten:.2} ms CPU");
        let [one, three, ten] = [0, 1, 2].map(|at| costs[at].relative());
        let what = format!("{what}: with only 1,000 or 3,000 runs");
        report.at_most(&what, "× with 10,000", NOISE, one.max(three) / ten, beside);
    }
    Ok(())
}

pub(crate) async fn add_runs(server: &Server, thousands: usize) -> anyhow::Result<()> {
    for _ in 0..thousands {
        server.execute(ADD_RUNS).await?;
    }
    server.execute("VACUUM ANALYZE").await
}

/// Does what the reconciler does within a minute.
async fn store_evidence(server: &Server) -> anyhow::Result<()> {
    evidence::refresh(&server.deps()?).await?;
    server.execute("VACUUM ANALYZE").await
}

pub(crate) async fn page(server: &Server, what: &str) -> anyhow::Result<Cost> {
    let path = format!("/api/v1/{what}");
    let body: Value = serde_json::from_slice(&server.api(Method::GET, &path, None).await?)?;
    ensure!(body["items"].as_array().is_some_and(|items| items.len() >= 50), "a full page of {what}");
    server.measure(PAGES, async |_| server.api(Method::GET, &path, None).await.map(drop)).await
}

/// Reads 1,000 workspaces in the largest pages.
pub(crate) async fn all_workspaces(server: &Server) -> anyhow::Result<Cost> {
    let list = async |_| {
        let (mut cursor, mut count) = (String::new(), 0);
        loop {
            let body =
                server.api(Method::GET, &format!("/api/v1/workspaces?limit=200{cursor}"), None).await?;
            let page: Page<IgnoredAny> = serde_json::from_slice(&body)?;
            count += page.items.len();
            let Some(next) = page.next_cursor else { break };
            cursor = format!("&cursor={next}");
        }
        ensure!(count == 1000, "the list has {count} workspaces");
        Ok(())
    };
    server.measure(20, list).await
}
