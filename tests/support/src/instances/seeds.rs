//! Rows for the tests of every route: a service, and instances of it.

use plumbline_core::formats::ids::BusinessUnitId;
use plumbline_core::platform::db::Query as _;
use plumbline_core::provisioning::catalog;
use serde_json::{Value, json};

use super::world::CATALOG;
use crate::plane::TestPlane;

/// A preview that comes with [`offer`].
pub const PREVIEW: &str = "01900000-0000-7000-8000-0000000000f1";

/// A catalog whose cluster is the one that other tests register.
pub fn catalog_file() -> String {
    CATALOG.replace("cluster: main", "cluster: prod")
}

/// An order that is taken.
pub fn order() -> Value {
    json!({ "service_type": "web", "size": "small" })
}

/// Offers the service `web`, on whichever cluster there is.
pub async fn offer(plane: &TestPlane) {
    const SERVICE: &str = "
        INSERT INTO services (name, definition, cluster_id, is_offered)
        SELECT 'web', $1, id, true FROM clusters ORDER BY id LIMIT 1 ON CONFLICT DO NOTHING";
    const SIZE: &str = "
        INSERT INTO service_sizes (service, name, target, digest, is_offered) VALUES ('web', $1, $2, $3, true)
        ON CONFLICT DO NOTHING";
    let file = catalog::parse(CATALOG).unwrap();
    let service = &file.services["web"];
    let conn = plane.db().conn().await.unwrap();
    assert_eq!(conn.execute(SERVICE, &[&json!(service)]).await.unwrap(), 1, "there is a cluster");
    conn.execute("INSERT INTO previews (id) VALUES ($1::text::uuid)", &[&PREVIEW]).await.unwrap();
    for (name, (target, digest)) in catalog::targets(service) {
        conn.execute(SIZE, &[&name, &json!(target), &digest.0.to_vec()]).await.unwrap();
    }
}

/// An instance in some status.
pub async fn insert(plane: &TestPlane, unit: BusinessUnitId, id: &str, status: &str) {
    const INSERT: &str = "
        INSERT INTO instances (id, business_unit_id, service, size, inputs, status, cluster_id, namespace, release_name)
        SELECT $1::text::uuid, $2, 'web', 'small', '{}', $3, cluster_id, 'services', 'web-' || $1::text
        FROM services WHERE name = 'web'";
    plane.db().conn().await.unwrap().execute(INSERT, &[&id, &unit, &status]).await.unwrap();
}

/// A preview of an instance's update, and a namespace of its unit. Both have the ID [`PREVIEW`].
pub async fn add_preview_and_namespace(plane: &TestPlane, instance: &str) {
    const INSERT: &str = "
        WITH i AS (SELECT * FROM instances WHERE id = $2::text::uuid), namespace AS (
            INSERT INTO catalog_namespaces SELECT $1::text::uuid, business_unit_id, cluster_id, 'apps' FROM i
        )
        INSERT INTO preview_results (preview_id, instance_id, service, shape, inputs, target)
        SELECT $1::text::uuid, id, service, '[]', inputs, jsonb_build_object('version', '1.0.0') FROM i";
    plane.db().conn().await.unwrap().execute(INSERT, &[&PREVIEW, &instance]).await.unwrap();
}

/// Turns an instance into a Terraform instance that waits for the approval of a run.
pub async fn await_approval(plane: &TestPlane, instance: &str, run: &str) {
    const LINK: &str = "
        WITH r AS (SELECT * FROM runs WHERE id = $2::text::uuid),
        i AS (UPDATE instances SET cluster_id = NULL, namespace = NULL WHERE id = $1::text::uuid RETURNING *),
        w AS (UPDATE workspaces w SET instance_id = i.id FROM i, r WHERE w.id = r.workspace_id),
        o AS (INSERT INTO ordered_runs SELECT r.id, r.business_unit_id, i.id, 1, r.id, 1, '{}', true FROM i, r)
        INSERT INTO instance_events (id, business_unit_id, instance_id, kind, message)
        SELECT id, business_unit_id, id, 'awaiting_approval', 'Waiting' FROM i";
    plane.db().conn().await.unwrap().execute(LINK, &[&instance, &run]).await.unwrap();
}
