//! A discovery and a state check for the tests that call every route.

use plumbline_core::formats::ids::BusinessUnitId;
use plumbline_core::formats::protocol::state_checks::StateCheck;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::tasks::TaskKind;
use plumbline_test_support::plane::TestPlane;
use serde_json::{Value, json};
use uuid::Uuid;

const REPOSITORY: &str = "https://git.example.com/infra.git";

/// Stores a finished discovery, and returns the request that checks it with one executor.
pub(super) async fn request(plane: &TestPlane, unit: BusinessUnitId) -> Value {
    const INSERT: &str = "
        INSERT INTO finished_tasks (id, business_unit_id, class, kind, subject_id, payload, priority, outcome, attempts,
                                    attempts_max, lease_token, dedupe_key, created_at, result)
        VALUES ($1, $2, 'short', $3, $1, '{}', 1, 'done', 1, 1, 1, 'discovery', plumbline_now(), $4)";
    let workspace = json!({ "path": "app", "name": "app", "environment": "dev" });
    let result = json!({
        "repo_url": REPOSITORY, "ref": "main", "commit_sha": "c0".repeat(20),
        "state_probes": [{ "workspace": workspace, "check": StateCheck::default() }],
    });
    let (id, kind) = (Uuid::now_v7(), TaskKind::RepositoryDiscover.as_str());
    plane.db().conn().await.unwrap().execute(INSERT, &[&id, &unit, &kind, &result]).await.unwrap();
    json!({ "discovery_task_id": id })
}

/// Stores a finished check, and returns its ID.
pub(super) async fn insert(plane: &TestPlane, unit: BusinessUnitId) -> String {
    const INSERT: &str = "
        INSERT INTO state_checks (run_id, check_id, business_unit_id, repo_url, commit_sha, request)
        VALUES ($1, $1, $2, $3, repeat('c0', 20), $4)";
    let (id, check) = (Uuid::now_v7(), json!(StateCheck::default()));
    plane.db().conn().await.unwrap().execute(INSERT, &[&id, &unit, &REPOSITORY, &check]).await.unwrap();
    id.to_string()
}
