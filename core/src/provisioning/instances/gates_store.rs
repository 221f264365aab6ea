//! SQL of the gates of Helm instances.

use tokio_postgres::types::Json;

use crate::formats::ids::{BusinessUnitId, InstanceId, PreviewId, TaskId};
use crate::platform::db::{DbError, Query, from_row};
use crate::provisioning::catalog::AcceptedFindings;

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

const TERMS: &str = "
    SELECT i.attempted_definition - 'outputs' - 'target' = i.proven_definition - 'outputs' - 'target', coalesce(
        (SELECT p.accepted_findings -> r.service FROM previews p JOIN preview_results r ON r.preview_id = p.id
         WHERE p.id = $2 AND r.instance_id = i.id),
        i.kept_version -> 'accepted_findings', s.accepted_findings)
    FROM instances i JOIN services s ON s.name = i.service WHERE i.id = $1";

/// The accepted pairs of a rule and a resource, and whether the latest attempt has the instance's proven definition.
pub(super) async fn terms(
    query: &impl Query,
    id: InstanceId,
    preview: Option<PreviewId>,
) -> Result<(Vec<(String, String)>, bool), DbError> {
    let row = query.query_one(TERMS, &[&id, &preview]).await?;
    let Json::<AcceptedFindings>(accepted) = row.try_get(1)?;
    let pairs = accepted
        .iter()
        .flat_map(|(resource, rules)| rules.iter().map(|rule| (rule.clone(), resource.clone())));
    Ok((pairs.collect(), row.get::<_, Option<bool>>(0) == Some(true)))
}
