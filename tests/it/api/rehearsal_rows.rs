//! A rehearsal for the tests that call every route.

use plumbline_core::formats::ids::BusinessUnitId;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::plane::TestPlane;
use serde_json::{Value, json};
use uuid::Uuid;

pub(super) fn request(patch: usize) -> Value {
    json!({ "upgrade": { "kind": "tool", "name": "tofu", "version": format!("1.11.{patch}") } })
}

/// Stores a rehearsal whose workspaces wait for their runs, and returns its ID.
pub(super) async fn insert(plane: &TestPlane, unit: BusinessUnitId) -> String {
    const INSERT: &str = "
        WITH inserted AS (INSERT INTO rehearsals (id, business_unit_id, upgrade) VALUES ($1, $2, $3))
        INSERT INTO rehearsal_workspaces SELECT $1, $2, id FROM workspaces WHERE business_unit_id = $2";
    let id = Uuid::now_v7();
    plane.db().conn().await.unwrap().execute(INSERT, &[&id, &unit, &request(0)["upgrade"]]).await.unwrap();
    id.to_string()
}
