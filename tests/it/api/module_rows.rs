//! Modules and host aliases for the sweeps over every route. No worker may sync them: their host does not exist.

use plumbline_core::formats::ids::BusinessUnitId;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::plane::TestPlane;
use serde_json::{Value, json};
use uuid::Uuid;

/// Of the module and of the alias.
pub(super) const ID: Uuid = Uuid::from_u128(0x0189_0000_0000_7000_8000_0000_0000_1151);

pub(super) fn module(name: &str) -> Value {
    json!({ "name": name, "provider": "aws", "repo_url": "https://git.example.com/acme/vpc.git" })
}

pub(super) fn alias(organization: &str) -> Value {
    json!({ "host": "tfe.example.com", "organization": organization })
}

/// A module with the version 1.0.0, and an alias: created again if a request deleted them.
pub(super) async fn ensure(plane: &TestPlane, unit: BusinessUnitId) {
    const ENSURE: &str = r#"
        WITH added AS (
            INSERT INTO modules (id, business_unit_id, name, provider, repo_url, repository_key, path, tag_prefix, shared,
                                 next_poll_at)
            VALUES ($1, $2, 'theirs', 'aws', 'https://git.example.com/vpc.git', 'git.example.com/vpc', '.', '', true,
                    'infinity')
            ON CONFLICT DO NOTHING
        ), published AS (
            INSERT INTO module_versions (module_id, version, tag, commit_sha, archive_key, size_bytes, contents)
            VALUES ($1, '1.0.0', 'v1.0.0', 'abc', 'modules/a.tar.gz', 1, '{"inputs": [], "outputs": [], "warnings": []}')
            ON CONFLICT DO NOTHING
        )
        INSERT INTO host_aliases (id, business_unit_id, host, organization) VALUES ($1, $2, 'tfe.example.com', 'theirs')
        ON CONFLICT DO NOTHING"#;
    plane.db().conn().await.unwrap().execute(ENSURE, &[&ID, &unit]).await.unwrap();
}
