//! Reads the facts of workspaces that selectors are matched against.

use std::collections::{BTreeMap, HashMap};

use tokio_postgres::types::Json;

use super::{Candidate, Restriction, Selector, Subject};
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, from_row};

/// `None` if the workspace does not exist.
pub async fn subject(query: &impl Query, id: WorkspaceId) -> Result<Option<Subject>, DbError> {
    Ok(locate(query, id).await?.map(|found| found.subject))
}

const BY_ID: &str = "
    SELECT id, business_unit_id, name AS shown_name, coalesce(selector_name, name) AS name, environment,
        environment_guessed, tags
    FROM workspaces WHERE id = ANY ($1)";

/// Omits the workspaces that do not exist.
pub(crate) async fn subjects(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<HashMap<WorkspaceId, Subject>, DbError> {
    Ok(candidates(query, ids).await?.into_iter().map(|found| (found.id, found.subject)).collect())
}

/// Like [`subjects`], with each workspace's name and business unit.
pub async fn candidates(query: &impl Query, ids: &[WorkspaceId]) -> Result<Vec<Candidate>, DbError> {
    query.query(BY_ID, &[&ids.to_vec()]).await?.iter().map(read_candidate).collect()
}

/// Like [`subject`], with the workspace's name and business unit.
pub async fn locate(query: &impl Query, id: WorkspaceId) -> Result<Option<Candidate>, DbError> {
    query.query_opt(BY_ID, &[&vec![id]]).await?.as_ref().map(read_candidate).transpose()
}

const OF_UNIT: &str = "
    SELECT id, business_unit_id, name AS shown_name, coalesce(selector_name, name) AS name, environment,
        environment_guessed, tags
    FROM workspaces WHERE business_unit_id = $1 AND instance_id IS DISTINCT FROM id ORDER BY shown_name, id";

/// Every workspace of a business unit, sorted by name. Omits those of state checks, which are their own `instance_id`.
pub(crate) async fn of_unit(query: &impl Query, unit: BusinessUnitId) -> Result<Vec<Candidate>, DbError> {
    query.query(OF_UNIT, &[&unit]).await?.iter().map(read_candidate).collect()
}

/// Reads the columns `workspace_id`, `environment` and `selector` of an approval rule.
pub fn restriction(row: &Row) -> Result<Restriction, DbError> {
    let selector = row.try_get::<_, Option<Json<Selector>>>("selector")?.map(|Json(selector)| selector);
    Ok(Restriction::new(row.get("workspace_id"), row.get("environment"), selector))
}

/// Reads the columns that `BY_ID` selects.
pub(crate) fn read_candidate(row: &Row) -> Result<Candidate, DbError> {
    let subject = from_row!(Subject {
        name,
        environment,
        is_environment_guessed: row.get("environment_guessed"),
        tags: row.try_get::<_, Json<BTreeMap<String, String>>>("tags")?.0,
        ..row
    });
    Ok(from_row!(Candidate { id, business_unit_id, name: row.get("shown_name"), subject: subject, ..row }))
}
