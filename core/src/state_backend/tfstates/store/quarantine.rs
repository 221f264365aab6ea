//! SQL of `quarantined_states`.

use super::StateRow;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{
    BusinessUnitId, QuarantinedStateId, StateStoreId, StateVersionId, UserId, WorkspaceId,
};
use crate::platform::db::{DbError, Query, Row, Tx, from_row};
use crate::platform::page::PageRequest;
use crate::state_backend::tfstates::QuarantinedStateView;

/// A quarantined body and where it is.
#[derive(Clone, Debug)]
pub(in crate::state_backend::tfstates) struct QuarantinedRow {
    pub view: QuarantinedStateView,
    pub business_unit_id: BusinessUnitId,
    pub md5: [u8; 16],
    pub key: String,
    /// `None`: in the platform's own store.
    pub store_id: Option<StateStoreId>,
    /// The version that its writer is known to have continued.
    pub base_version_id: Option<StateVersionId>,
}

const INSERT: &str = include_str!("../sql/quarantine.sql");

/// Keeps a body that is not the head. Returns its id, and the key of the copy that is kept: another one than
/// `new.key` if the same body was kept before.
pub(in crate::state_backend::tfstates) async fn insert_quarantined(
    tx: &Tx<'_>,
    row: &StateRow,
    id: QuarantinedStateId,
    reason: &str,
    new: &super::NewVersion<'_>,
) -> Result<(QuarantinedStateId, String), DbError> {
    let kept = tx
        .query_one(
            INSERT,
            &[
                &row.business_unit_id,
                &row.workspace_id,
                &id,
                &reason,
                &new.serial,
                &new.lineage,
                &new.lock_id,
                &new.md5.as_slice(),
                &new.sha256.0.as_slice(),
                &new.size_bytes,
                &new.key,
                &new.run_id,
                &new.created_by,
                &new.store_id,
            ],
        )
        .await?;
    Ok((kept.get("id"), kept.get("key")))
}

const LIST: &str = "
    SELECT * FROM quarantined_states
    WHERE workspace_id = $2 AND ($1::uuid IS NULL OR business_unit_id = $1) AND ($3::uuid IS NULL OR id < $3)
      AND expired_at IS NULL
    ORDER BY id DESC LIMIT $4";

/// Newest first, decided ones included; one more than a page holds, if there is one.
pub(in crate::state_backend::tfstates) async fn list_quarantined(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    workspace_id: WorkspaceId,
    page: PageRequest,
) -> Result<Vec<QuarantinedStateView>, DbError> {
    let rows = query.query(LIST, &[&unit, &workspace_id, &page.cursor, &(page.limit + 1)]).await?;
    rows.iter().map(|row| Ok(read(row)?.view)).collect()
}

const FIND: &str = "
    SELECT * FROM quarantined_states
    WHERE id = $2 AND ($1::uuid IS NULL OR business_unit_id = $1) AND expired_at IS NULL";

pub(in crate::state_backend::tfstates) async fn find_quarantined(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: QuarantinedStateId,
) -> Result<Option<QuarantinedRow>, DbError> {
    query.query_opt(FIND, &[&unit, &id]).await?.as_ref().map(read).transpose()
}

const RESOLVE: &str = "
    UPDATE quarantined_states SET resolved_at = plumbline_now(), resolved_by = $3, resolution = $4
    WHERE id = $2 AND business_unit_id = $1 AND resolved_at IS NULL";

/// Records a person's decision. Returns whether it was still open.
pub(in crate::state_backend::tfstates) async fn resolve_quarantined(
    tx: &Tx<'_>,
    quarantined: &QuarantinedRow,
    by: Option<UserId>,
    resolution: &str,
) -> Result<bool, DbError> {
    let params: [&dyn crate::platform::db::Param; 4] =
        [&quarantined.business_unit_id, &quarantined.view.id, &by, &resolution];
    Ok(tx.execute(RESOLVE, &params).await? > 0)
}

const FIND_KEPT: &str = "
    SELECT bool_or(is_open) FROM (
        SELECT false AS is_open FROM state_versions WHERE workspace_id = $1 AND sha256 = $2
        UNION ALL SELECT resolved_at IS NULL FROM quarantined_states WHERE workspace_id = $1 AND sha256 = $2) AS kept";

/// `None` if the workspace has no such file; otherwise whether it awaits a decision.
pub(in crate::state_backend::tfstates) async fn find_kept(
    query: &impl Query,
    workspace_id: WorkspaceId,
    sha256: Sha256Digest,
) -> Result<Option<bool>, DbError> {
    Ok(query.query_one(FIND_KEPT, &[&workspace_id, &sha256.0.as_slice()]).await?.get(0))
}

const RESOLVE_PUSHED: &str = "
    UPDATE quarantined_states q SET resolved_at = plumbline_now(), resolved_by = $2, resolution = 'promoted'
    WHERE workspace_id = $1 AND resolved_at IS NULL AND reason = ANY ($3)
      AND EXISTS (SELECT FROM state_versions v WHERE v.workspace_id = $1 AND v.sha256 = q.sha256)";

/// Resolves the states with these reasons that have since been pushed as a version.
pub(in crate::state_backend::tfstates) async fn resolve_pushed(
    tx: &Tx<'_>,
    workspace_id: WorkspaceId,
    by: Option<UserId>,
    reasons: &[&str],
) -> Result<(), DbError> {
    tx.execute(RESOLVE_PUSHED, &[&workspace_id, &by, &reasons]).await.map(drop)
}

const DISCARD_ALL: &str = "
    UPDATE quarantined_states SET resolved_at = plumbline_now(), resolved_by = $2, resolution = 'discarded'
    WHERE workspace_id = $1 AND resolved_at IS NULL AND reason = $3";

pub(in crate::state_backend::tfstates) async fn discard_all(
    tx: &Tx<'_>,
    workspace_id: WorkspaceId,
    by: Option<UserId>,
    reason: &str,
) -> Result<(), DbError> {
    tx.execute(DISCARD_ALL, &[&workspace_id, &by, &reason]).await.map(drop)
}

fn read(row: &Row) -> Result<QuarantinedRow, DbError> {
    Ok(from_row!(QuarantinedRow {
        business_unit_id,
        md5: super::md5(row.get("md5"))?,
        key,
        store_id,
        base_version_id,
        view: from_row!(QuarantinedStateView {
            id,
            workspace_id,
            reason,
            serial,
            lineage,
            lock_id,
            sha256: super::sha256(row.get("sha256"))?,
            size_bytes,
            run_id,
            created_by,
            created_at,
            resolved_at,
            resolved_by,
            resolution,
            ..row
        }),
        ..row
    }))
}
