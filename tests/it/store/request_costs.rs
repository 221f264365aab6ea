//! The statements and buffers of the ten most used requests. Unlike times, they are the same on every machine.

use plumbline_core::delivery::evidence;
use plumbline_core::delivery::gates::GateMode;
use plumbline_core::platform::db::{Connect, Db, PgMode, Query as _};
use plumbline_core::platform::limits::Limits;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::plane::databases::POOL_SIZE;
use plumbline_test_support::store::cluster::PrivateCluster;
use plumbline_test_support::world::WorkspaceFixture;
use plumbline_tests::wire::Wire;
use serde_json::json;

/// Method, path, statements, and buffers with stored evidence and without. The buffers are up to 1.5 times those measured.
const BUDGETS: [(&str, &str, usize, [i64; 2]); 10] = [
    ("GET", "overview", 23, [800, 11_000]),
    ("GET", "workspaces", 6, [2100, 6500]),
    ("GET", "workspaces/{workspace}", 6, [65, 130]),
    ("GET", "runs", 3, [1800, 1800]),
    ("GET", "runs?workspace_id={workspace}", 4, [800, 800]),
    ("GET", "runs/{run}", 16, [150, 150]),
    ("GET", "runs/{run}/steps", 3, [30, 30]),
    ("GET", "runs/{run}/logs?position=1", 5, [40, 40]),
    ("PUT", "workspaces/{workspace}", 13, [110, 175]),
    ("POST", "runs", 10, [190, 190]),
];
/// Postgres considers a generic plan after five executions.
const WARM_UPS: usize = 6;
/// The lowest counts, which leaves out occasional work such as recording that a user is active.
const SAMPLES: usize = 3;

const ADD_WORKSPACES: &str = "
    INSERT INTO workspaces (id, business_unit_id, name, environment, aws_account_id, region, repo_url, tf_working_dir)
    SELECT gen_random_uuid(), business_unit_id, 'net-' || n, 'dev', 'global', 'global', repo_url, 'stacks/' || n
    FROM workspaces, generate_series(1, 99) n";
// Ten plans for each workspace, with the steps of the real one.
const ADD_RUNS: &str = "
    WITH added AS (
        INSERT INTO runs (id, business_unit_id, workspace_id, command, status, branch, plan_summary, planned_at, completed_at)
        SELECT gen_random_uuid(), w.business_unit_id, w.id, command, status, branch, plan_summary, planned_at, completed_at
        FROM runs r, workspaces w, generate_series(1, 10) WHERE r.id = '{run}' RETURNING id)
    INSERT INTO run_steps (business_unit_id, run_id, position, phase, name, status, started_at, completed_at)
    SELECT business_unit_id, added.id, position, phase, name, status, started_at, completed_at
    FROM added, run_steps WHERE run_id = '{run}'";
const BUFFERS: &str =
    "SELECT pg_stat_get_db_blocks_fetched(oid) FROM pg_database WHERE datname = current_database()";

/// The buffers that the database's sessions have read so far.
async fn buffers(world: &WorkspaceFixture) -> i64 {
    let conn = world.plane.deps.db.conn().await.unwrap();
    conn.query_one("SELECT pg_stat_force_next_flush()", &[]).await.unwrap();
    conn.query_one(BUFFERS, &[]).await.unwrap().get(0)
}

#[tokio::test]
async fn the_most_used_requests_keep_their_budgets_in_a_young_database() {
    // The shared server reuses databases, whose idle sessions report their buffers up to ten seconds late. Its asynchronous
    // commits and the transactions of other tests also keep VACUUM from marking pages as visible, which the planner considers.
    let cluster = PrivateCluster::start().await;
    let limits = Limits { bcrypt_cost: 4, scan_mode: GateMode::Off, ..Limits::default() };
    let mut world =
        WorkspaceFixture::on(TestPlane::start_on(&cluster.url(), limits, POOL_SIZE, PgMode::Direct).await)
            .await;
    world.run_sql("ALTER SYSTEM SET autovacuum = off").await;
    world.run_sql("SELECT pg_reload_conf()").await;
    let run = world.trigger("plan").await;
    FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await;
    let wire = Wire::before(&world.plane.database_url).await.unwrap();
    let connect = Connect { url: wire.url.clone(), pool_size: 1, mode: PgMode::Direct };
    world.plane.share(Db::new(&connect).unwrap());
    world.run_sql(ADD_WORKSPACES).await;
    let mut over = Vec::new();

    for (runs, additions) in [(1_000, 1), (3_000, 2)] {
        for _ in 0..additions {
            world.run_sql(&ADD_RUNS.replace("{run}", &run)).await;
        }
        for is_stored in [false, true] {
            if is_stored {
                evidence::refresh(&world.plane.deps).await.unwrap();
            }
            world.run_sql("VACUUM ANALYZE").await;
            for (method, template, statements_max, buffers_max) in BUDGETS {
                let path = template.replace("{workspace}", &world.workspace).replace("{run}", &run);
                let (mut statements, mut read) = (usize::MAX, i64::MAX);
                for round in 0..WARM_UPS + SAMPLES {
                    let body = match method {
                        "PUT" => Some(json!({ "tags": { "round": round.to_string() } })),
                        "POST" => Some(json!({ "workspace_id": world.workspace, "command": "plan" })),
                        _ => None,
                    };
                    let before = buffers(&world).await;
                    wire.take();
                    let (path, token) = (format!("/api/v1/{path}"), world.token.as_str());
                    let response =
                        world.plane.call_with(method, &path, token, body, &[("If-Match", "*")]).await;
                    assert!(response.0.is_success(), "{path}: {response:?}");
                    if round >= WARM_UPS {
                        statements = statements.min(wire.take());
                        read = read.min(buffers(&world).await - before);
                    }
                }
                assert!(statements > 0 && read > 0, "{path} was not counted");
                if statements > statements_max || read > buffers_max[usize::from(!is_stored)] {
                    let case = format!("{method} {template}, {runs} runs, evidence stored: {is_stored}");
                    over.push(format!("{case}: {statements} statements, {read} buffers"));
                }
            }
        }
    }

    assert!(over.is_empty(), "{over:#?}");
}
