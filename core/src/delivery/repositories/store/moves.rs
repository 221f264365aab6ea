//! SQL of a repository's move to another path.

use std::collections::BTreeMap;

use crate::delivery::repositories::Repository;
use crate::formats::ids::{BusinessUnitId, RepositoryId, WorkspaceId};
use crate::platform::db::{DbError, Query, Tx};

const MEMBERS: &str =
    "SELECT id, repo_url FROM workspaces WHERE repository_id = $1 AND linked_url = repo_url ORDER BY id";

/// The repository's workspaces with their URLs.
pub(crate) async fn members(
    query: &impl Query,
    id: RepositoryId,
) -> Result<Vec<(WorkspaceId, String)>, DbError> {
    Ok(query.query(MEMBERS, &[&id]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const IS_TAKEN: &str = "
    SELECT EXISTS (SELECT 1 FROM repositories WHERE business_unit_id = $1 AND key = $2)
        OR EXISTS (SELECT 1 FROM workspaces WHERE business_unit_id = $1 AND repo_url = ANY ($3) AND instance_id IS NULL)";

pub(crate) async fn is_taken(
    query: &impl Query,
    unit: BusinessUnitId,
    key: &str,
    urls: Vec<String>,
) -> Result<bool, DbError> {
    Ok(query.query_one(IS_TAKEN, &[&unit, &key, &urls]).await?.get(0))
}

const MOVE_REPOSITORY: &str = "
    UPDATE repositories
    SET key = $2, url = $3, pull_requests_etag = NULL, version = version + 1, sync_version = sync_version + 1
    WHERE id = $1";
// `linked_url` changes too: linking the workspace again is not needed, and until then it would belong to no repository.
const MOVE_WORKSPACES: &str = "
    UPDATE workspaces w
    SET repo_url = moved.new_url, linked_url = moved.new_url, version = w.version + 1, updated_at = plumbline_now()
    FROM unnest($2::text[], $3::text[]) AS moved (old_url, new_url)
    WHERE w.repo_url = moved.old_url
      AND w.id IN (SELECT id FROM workspaces WHERE repository_id = $1 ORDER BY id FOR NO KEY UPDATE)";
// New stacks belong to no repository until their merge, and the version of a hidden one cannot change.
const MOVE_PROPOSED: &str = "
    UPDATE workspaces SET repo_url = $3, linked_url = $3, proposed_with = jsonb_set(proposed_with, '{0}', to_jsonb($3::text))
    WHERE repository_id IS NULL AND repo_url = $2 AND id IN (
        SELECT p.workspace_id FROM pull_request_proposals p JOIN pull_requests pull ON pull.id = p.pull_request_id
        WHERE pull.repository_id = $1)";

/// Stores the new key and URL, and replaces the workspaces' URLs by `urls`. Returns the number of moved workspaces.
pub(crate) async fn update(
    tx: &Tx<'_>,
    repository: &Repository,
    (key, url): (&str, &str),
    urls: &BTreeMap<String, String>,
) -> Result<u64, DbError> {
    let (old, new): (Vec<String>, Vec<String>) = urls.clone().into_iter().unzip();
    tx.execute(MOVE_REPOSITORY, &[&repository.id, &key, &url]).await?;
    let count = tx.execute(MOVE_WORKSPACES, &[&repository.id, &old, &new]).await?;
    tx.execute(MOVE_PROPOSED, &[&repository.id, &repository.url, &url]).await?;
    Ok(count)
}
