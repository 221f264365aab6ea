//! Inventory objects for the sweeps over every route. No worker may run the scans that those sweeps request.

use plumbline_core::formats::ids::BusinessUnitId;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::plane::TestPlane;
use serde_json::{Value, json};
use uuid::Uuid;

/// The ID of both the ignore rule and the asset in the unit that has one of everything.
pub(super) const ID: Uuid = Uuid::from_u128(0x0189_0000_0000_7000_8000_0000_0000_00b1);

/// A request that creates an ignore rule.
pub(crate) fn ignore_rule(tag: &str) -> Value {
    json!({ "match_type": "tag", "pattern": tag })
}

/// A request that creates a drift repair rule.
pub(super) fn repair_rule(name: &str) -> Value {
    json!({ "name": name, "selector": { "names": ["*"] }, "resource_types": ["aws_*"], "attributes": ["tags"] })
}

/// Gives a new workspace an applied commit and drift, so that it can be repaired.
pub(super) async fn add_drift(plane: &TestPlane, workspace: Uuid) {
    const ADD: &str = "
        WITH applied AS (
            INSERT INTO runs (id, business_unit_id, workspace_id, command, status, branch, commit_sha, completed_at)
            SELECT id, business_unit_id, id, 'apply', 'applied', repo_ref, repeat('c', 40), plumbline_now()
            FROM workspaces WHERE id = $1
        )
        INSERT INTO drift_reports (business_unit_id, workspace_id, modified)
        SELECT business_unit_id, id, 1 FROM workspaces WHERE id = $1";
    plane.db().conn().await.unwrap().execute(ADD, &[&workspace]).await.unwrap();
}

/// Inserts an ignore rule, an unmanaged asset, a drift acceptance and a drift repair rule with this ID, or restores what a
/// request has deleted.
pub(super) async fn ensure(plane: &TestPlane, unit: BusinessUnitId, id: Uuid) {
    const ENSURE: &str = "
        WITH inventory AS (
            INSERT INTO inventories (business_unit_id) VALUES ($1) ON CONFLICT DO NOTHING
        ), rule AS (
            INSERT INTO inventory_ignore_rules (id, business_unit_id, match_type, pattern)
            VALUES ($2, $1, 'tag', 'theirs') ON CONFLICT DO NOTHING
        ), repair_rule AS (
            INSERT INTO drift_repair_rules (id, business_unit_id, name, selector, resource_types, attributes)
            VALUES ($2, $1, 'theirs', jsonb_build_object('names', ARRAY['theirs']), '{a}', '{tags}') ON CONFLICT DO NOTHING
        ), acceptance AS (
            INSERT INTO drift_acceptances (id, business_unit_id, workspace_id, address, attribute, value, reason)
            SELECT $2, $1, id, '*', '*', '*', 'theirs' FROM workspaces WHERE business_unit_id = $1
            ORDER BY id = $2 DESC, id LIMIT 1 ON CONFLICT DO NOTHING
        )
        INSERT INTO cloud_assets (id, business_unit_id, key, fingerprint, asset_id, asset_type, provider, tags, iac_status,
                                  other_workspace_ids)
        VALUES ($2, $1, $2, 0, 'arn:aws:s3:::theirs', 's3:bucket', 'aws', '{}', 'unmanaged', '{}') ON CONFLICT DO NOTHING";
    plane.db().conn().await.unwrap().execute(ENSURE, &[&unit, &id]).await.unwrap();
}
