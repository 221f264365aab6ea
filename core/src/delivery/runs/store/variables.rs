//! SQL of a run's variables.

use chrono::{DateTime, Utc};

use crate::formats::ids::RunId;
use crate::platform::db::{DbError, Query, Row};
use crate::targets::variables::pins::PinnedVariables;

/// `None` before the run has begun.
pub(crate) fn pinned(row: &Row) -> Result<Option<PinnedVariables>, DbError> {
    let Some(pins) = row.get::<_, Option<serde_json::Value>>("pinned_variables") else { return Ok(None) };
    let pins = serde_json::from_value(pins)
        .map_err(|_| DbError::Row("runs.pinned_variables has an invalid format".into()))?;
    Ok(Some(PinnedVariables { pins, sealed: row.get("pinned_variables_sealed") }))
}

const SEALED_VARIABLES: &str = "SELECT variables_sealed FROM runs WHERE id = $1";

/// The run's own variables, sealed. Not among the columns of a run: they may be long, and lists have no use for them.
pub(crate) async fn sealed_variables(query: &impl Query, id: RunId) -> Result<Option<String>, DbError> {
    Ok(query.query_one(SEALED_VARIABLES, &[&id]).await?.get(0))
}

const REMOVED_AT: &str = "SELECT variables_removed_at FROM runs WHERE id = $1";

/// When the values were removed; `None` while there are any, or if there never were.
pub(crate) async fn removed_at(query: &impl Query, id: RunId) -> Result<Option<DateTime<Utc>>, DbError> {
    Ok(query.query_one(REMOVED_AT, &[&id]).await?.get(0))
}

const PINNED_VARIABLES: &str = "SELECT pinned_variables, pinned_variables_sealed FROM runs WHERE id = $1";

/// What the run was pinned with; `None` before it has begun.
pub(crate) async fn pinned_variables(
    query: &impl Query,
    id: RunId,
) -> Result<Option<PinnedVariables>, DbError> {
    pinned(&query.query_one(PINNED_VARIABLES, &[&id]).await?)
}

// What is pinned stays: a second writer changes nothing.
const PIN_VARIABLES: &str = "
    UPDATE runs SET pinned_variables = $2, pinned_variables_sealed = $3
    WHERE id = $1 AND pinned_variables IS NULL";

/// Pins what the run gets.
pub(crate) async fn pin_variables(
    query: &impl Query,
    id: RunId,
    pinned: &PinnedVariables,
) -> Result<(), DbError> {
    query.execute(PIN_VARIABLES, &[&id, &serde_json::json!(pinned.pins), &pinned.sealed]).await?;
    Ok(())
}
