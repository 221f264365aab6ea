//! SQL of promotions.

use uuid::Uuid;

use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::platform::db::{DbError, Query, Tx};

const FIND: &str = "
    SELECT source_id, target_id FROM promotions
    WHERE business_unit_id = $1 AND (source_id = $2 OR target_id = ANY ($3))";

/// Source and target: of this source, and of everybody who is promoted to one of the targets.
pub(super) async fn find(
    query: &impl Query,
    unit: BusinessUnitId,
    source: WorkspaceId,
    targets: impl Iterator<Item = WorkspaceId>,
) -> Result<Vec<(WorkspaceId, WorkspaceId)>, DbError> {
    let targets: Vec<Uuid> = targets.map(Uuid::from).collect();
    let rows = query.query(FIND, &[&unit, &source, &targets]).await?;
    Ok(rows.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const REMEMBER: &str = "
    INSERT INTO promotions (business_unit_id, source_id, target_id) VALUES ($1, $2, $3)
    ON CONFLICT (source_id) DO UPDATE SET target_id = excluded.target_id
    WHERE promotions.target_id <> excluded.target_id";

/// From now on the source is promoted to this target.
pub(super) async fn remember(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    source: WorkspaceId,
    target: WorkspaceId,
) -> Result<(), DbError> {
    tx.execute(REMEMBER, &[&unit, &source, &target]).await?;
    Ok(())
}
