//! An agent pool for the sweeps over every route.

use plumbline_core::formats::ids::BusinessUnitId;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::plane::TestPlane;
use uuid::Uuid;

pub(super) const ID: Uuid = Uuid::from_u128(0x0189_0000_0000_7000_8000_0000_0000_1179);

/// A pool, a valid token and an offline agent, all with this ID: restored if a request removed them.
pub(super) async fn ensure(plane: &TestPlane, unit: BusinessUnitId, id: Uuid) {
    const ENSURE: &str = "
        WITH pool AS (
            INSERT INTO agent_pools (id, business_unit_id, name) VALUES ($1, $2, 'theirs') ON CONFLICT DO NOTHING
        ), token AS (
            INSERT INTO pool_tokens (id, business_unit_id, pool_id, token_hash) VALUES ($1, $2, $1, uuid_send($1))
            ON CONFLICT (id) DO UPDATE SET revoked_at = NULL
        )
        INSERT INTO agents (id, business_unit_id, pool_id, token_id, secret_hash, name, version, platform, slots, last_seen_at)
        VALUES ($1, $2, $1, $1, uuid_send($1), 'theirs', '1', '{}', 1, plumbline_now() - interval '5 minutes')
        ON CONFLICT DO NOTHING";
    plane.db().conn().await.unwrap().execute(ENSURE, &[&id, &unit]).await.unwrap();
}
