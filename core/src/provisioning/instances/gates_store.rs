//! SQL of the gates of Helm instances.

use crate::formats::ids::{BusinessUnitId, InstanceId, TaskId};
use crate::platform::db::{DbError, Query, from_row};

const IS_REPORTED: &str =
    "SELECT 1 FROM instance_events WHERE instance_id = $1 AND task_id = $2 AND message = $3 LIMIT 1";

pub(super) async fn is_reported(
    query: &impl Query,
    id: InstanceId,
    task: TaskId,
    message: &str,
) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_REPORTED, &[&id, &task, &message]).await?.is_some())
}

/// The business unit whose gates apply to an instance, and whether its service is older than the scan of charts.
pub(super) struct Catalog {
    pub unit: BusinessUnitId,
    pub predates_chart_scan: bool,
}

// A service that an early version stored has no operator.
const CATALOG_UNIT: &str = "
    SELECT coalesce(s.operator_id, c.business_unit_id) AS unit, s.predates_chart_scan
    FROM instances i JOIN services s ON s.name = i.service JOIN clusters c ON c.id = i.cluster_id
    WHERE i.id = $1";

pub(super) async fn find_catalog(query: &impl Query, id: InstanceId) -> Result<Option<Catalog>, DbError> {
    let row = query.query_opt(CATALOG_UNIT, &[&id]).await?;
    Ok(row.map(|row| from_row!(Catalog { unit, predates_chart_scan, ..row })))
}
