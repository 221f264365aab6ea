//! SQL of module versions and their archives.

use std::cmp::Reverse;
use std::time::Duration;

use semver::Version;
use serde_json::json;
use uuid::Uuid;

use super::rules::Candidate;
use super::{ModuleContents, ModuleVersion, ModuleVersionDetail};
use crate::platform::db::{DbError, Param, Query, Row};

fn published(row: &Row) -> ModuleVersion {
    ModuleVersion {
        version: row.get("version"),
        tag: row.get("tag"),
        commit_sha: row.get("commit_sha"),
        size_bytes: row.get("size_bytes"),
        published_at: row.get("published_at"),
    }
}

const LIST: &str =
    "SELECT version, tag, commit_sha, size_bytes, published_at FROM module_versions WHERE module_id = $1";

/// Highest version first.
pub(super) async fn list(query: &impl Query, module: Uuid) -> Result<Vec<ModuleVersion>, DbError> {
    let mut versions: Vec<ModuleVersion> =
        query.query(LIST, &[&module]).await?.iter().map(published).collect();
    versions.sort_by_cached_key(|one| Reverse(Version::parse(&one.version).ok()));
    Ok(versions)
}

const FIND: &str = "
    SELECT version, tag, commit_sha, size_bytes, published_at, contents FROM module_versions
    WHERE module_id = $1 AND version = $2";

pub(super) async fn find(
    query: &impl Query,
    module: Uuid,
    version: &Version,
) -> Result<Option<ModuleVersionDetail>, DbError> {
    let Some(row) = query.query_opt(FIND, &[&module, &version.to_string()]).await? else { return Ok(None) };
    let contents = serde_json::from_str(row.get("contents"))
        .map_err(|error| DbError::Row(format!("module_versions.contents: {error}")))?;
    Ok(Some(ModuleVersionDetail { version: published(&row), contents }))
}

const FIND_KEY: &str = "SELECT archive_key FROM module_versions WHERE module_id = $1 AND version = $2";

pub(super) async fn find_key(
    query: &impl Query,
    module: Uuid,
    version: &Version,
) -> Result<Option<String>, DbError> {
    Ok(query.query_opt(FIND_KEY, &[&module, &version.to_string()]).await?.map(|row| row.get(0)))
}

// The lock makes a concurrent removal of the module insert nothing instead of violating the foreign key.
const INSERT: &str = "
    INSERT INTO module_versions (module_id, version, tag, commit_sha, archive_key, size_bytes, contents)
    SELECT id, $2, $3, $4, $5, $6, $7 FROM modules WHERE id = $1 FOR KEY SHARE
    ON CONFLICT DO NOTHING";

/// Returns false if the version exists or the module was removed.
pub(super) async fn insert(
    query: &impl Query,
    module: Uuid,
    candidate: &Candidate,
    (key, size_bytes): (&str, i64),
    contents: &ModuleContents,
) -> Result<bool, DbError> {
    let (version, contents) = (candidate.version.to_string(), json!(contents).to_string());
    let params: [&dyn Param; 7] =
        [&module, &version, &candidate.tag, &candidate.commit_sha, &key, &size_bytes, &contents];
    Ok(query.execute(INSERT, &params).await? == 1)
}

const ANNOUNCE: &str = "
    INSERT INTO module_archives (key, module_id) VALUES ($2, (SELECT id FROM modules WHERE id = $1 FOR KEY SHARE))
    ON CONFLICT DO NOTHING";

/// Records an object before it is written, so that it is deleted with its module.
pub(super) async fn announce(query: &impl Query, module: Uuid, key: &str) -> Result<(), DbError> {
    query.execute(ANNOUNCE, &[&module, &key]).await.map(drop)
}

const ORPHANS: &str = "
    SELECT key FROM module_archives
    WHERE module_id IS NULL AND created_at < plumbline_now() - make_interval(secs => $1) ORDER BY key LIMIT $2";

/// The keys of removed modules' archives that are older than `age_min`.
pub(super) async fn list_orphans(
    query: &impl Query,
    age_min: Duration,
    limit: i64,
) -> Result<Vec<String>, DbError> {
    Ok(query.query(ORPHANS, &[&age_min.as_secs_f64(), &limit]).await?.iter().map(|row| row.get(0)).collect())
}

const DELETE_ORPHAN: &str = "DELETE FROM module_archives WHERE key = $1 AND module_id IS NULL";

pub(super) async fn delete_orphan(query: &impl Query, key: &str) -> Result<(), DbError> {
    query.execute(DELETE_ORPHAN, &[&key]).await.map(drop)
}
