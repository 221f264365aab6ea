//! SQL of a run's variables.

use crate::platform::db::{DbError, Row};
use crate::targets::variables::pins::PinnedVariables;

/// `None` before the run has begun.
pub(crate) fn pinned(row: &Row) -> Result<Option<PinnedVariables>, DbError> {
    let Some(pins) = row.get::<_, Option<serde_json::Value>>("pinned_variables") else { return Ok(None) };
    let pins = serde_json::from_value(pins)
        .map_err(|_| DbError::Row("runs.pinned_variables has an invalid format".into()))?;
    Ok(Some(PinnedVariables { pins, sealed: row.get("pinned_variables_sealed") }))
}
