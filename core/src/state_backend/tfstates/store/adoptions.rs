//! SQL of the last adoption, which is recorded beside the head.

use super::StateRow;
use crate::platform::db::{DbError, Query as _, Tx};
use crate::state_backend::tfstates::Adoption;

/// What the database knows about an adoption, beyond the head.
#[derive(Clone, Copy, Debug)]
pub(in crate::state_backend::tfstates) struct AdoptionHistory {
    /// The serial with which the head's lineage came in: by the last adoption, or else by a push.
    pub adopted_serial: Option<i64>,
    pub held_resources: bool,
    /// Whether another workspace of the unit has the same lineage from the same source.
    pub is_adopted_elsewhere: bool,
}

// IS DISTINCT FROM: a version whose resources are not counted may hold some.
const GET: &str = "
    SELECT CASE WHEN t.adopted_lineage = t.head_lineage THEN t.adopted_serial
                ELSE (SELECT CASE WHEN v.run_id IS NULL THEN v.serial END FROM state_versions v
                      WHERE v.workspace_id = $2 AND v.lineage = t.head_lineage ORDER BY v.id LIMIT 1)
           END AS adopted_serial,
           EXISTS (SELECT 1 FROM state_versions v
                   WHERE v.workspace_id = $2 AND v.resource_count IS DISTINCT FROM 0) AS held_resources,
           EXISTS (SELECT 1 FROM tfstates o
                   WHERE o.business_unit_id = $1 AND o.workspace_id <> $2 AND o.adopted_from = $3
                     AND o.adopted_lineage = $4 AND o.head_lineage = $4) AS is_adopted_elsewhere
    FROM tfstates t WHERE t.workspace_id = $2 AND t.business_unit_id = $1";

/// The caller holds the row's lock.
pub(in crate::state_backend::tfstates) async fn get_adoption_history(
    tx: &Tx<'_>,
    row: &StateRow,
    adoption: &Adoption,
) -> Result<AdoptionHistory, DbError> {
    let params: [&dyn crate::platform::db::Param; 4] =
        [&row.business_unit_id, &row.workspace_id, &adoption.source, &adoption.tfstate.lineage];
    let found = tx.query_one(GET, &params).await?;
    Ok(AdoptionHistory {
        adopted_serial: found.get("adopted_serial"),
        held_resources: found.get("held_resources"),
        is_adopted_elsewhere: found.get("is_adopted_elsewhere"),
    })
}

const SET: &str = "
    UPDATE tfstates SET adopted_from = $3, adopted_lineage = head_lineage, adopted_serial = head_serial
    WHERE workspace_id = $2 AND business_unit_id = $1";

/// Records that the head was adopted from a source.
pub(in crate::state_backend::tfstates) async fn set_head_adopted(
    tx: &Tx<'_>,
    row: &StateRow,
    source: Option<&str>,
) -> Result<(), DbError> {
    tx.execute(SET, &[&row.business_unit_id, &row.workspace_id, &source]).await?;
    Ok(())
}
