//! SQL of the pins of external states. The caller of every write has locked the workspace.

use std::collections::HashMap;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::formats::ids::{BusinessUnitId, RunId, WorkspaceId};
use crate::formats::states::locations::BackendLocation;
use crate::platform::db::{DbError, Query, Row, Tx, from_row};
use crate::state_backend::tfstates::pins::{Found, Pin};
use crate::state_backend::tfstates::{ExternalStateView, UnacceptedBackend};

const FIND: &str = "SELECT location, lineage, confirmed_at FROM state_pins WHERE workspace_id = $1";

pub(crate) async fn find_pin(query: &impl Query, id: WorkspaceId) -> Result<Option<Pin>, DbError> {
    query.query_opt(FIND, &[&id]).await?.as_ref().map(read_pin).transpose()
}

const SET: &str = "
    INSERT INTO state_pins AS p (workspace_id, business_unit_id, location, lineage)
    SELECT id, business_unit_id, $2, $3 FROM workspaces WHERE id = $1
    ON CONFLICT (workspace_id) DO UPDATE SET location = excluded.location, lineage = excluded.lineage";

pub(crate) async fn set_pin(
    query: &impl Query,
    id: WorkspaceId,
    location: Option<&BackendLocation>,
    lineage: Option<&str>,
) -> Result<(), DbError> {
    query.execute(SET, &[&id, &location.map(|location| json!(location)), &lineage]).await.map(drop)
}

const REMOVE: &str = "DELETE FROM state_pins WHERE workspace_id = $1";

pub(crate) async fn remove_pin(query: &impl Query, id: WorkspaceId) -> Result<(), DbError> {
    query.execute(REMOVE, &[&id]).await?;
    set_unaccepted(query, id, None).await
}

const CONFIRM: &str =
    "UPDATE state_pins SET confirmed_at = CASE WHEN $2 THEN plumbline_now() END WHERE workspace_id = $1";

/// Records whether the copy is known to equal the backend's state now.
pub(crate) async fn set_confirmed(
    query: &impl Query,
    id: WorkspaceId,
    is_confirmed: bool,
) -> Result<(), DbError> {
    query.execute(CONFIRM, &[&id, &is_confirmed]).await.map(drop)
}

const SET_UNACCEPTED: &str =
    "UPDATE workspaces SET unaccepted_run_id = $2 WHERE id = $1 AND unaccepted_run_id IS DISTINCT FROM $2";

pub(crate) async fn set_unaccepted(
    query: &impl Query,
    id: WorkspaceId,
    run: Option<RunId>,
) -> Result<(), DbError> {
    query.execute(SET_UNACCEPTED, &[&id, &run]).await.map(drop)
}

/// Another workspace of the business unit with the lineage of a state.
pub(crate) enum Owner {
    /// It has pinned the state at this location, or stores it in Plumbline.
    Here(String),
    /// It has pinned another location, so one of the states began as a copy.
    Elsewhere(String),
}

/// No other workspace can pin or adopt the lineage until the transaction ends.
pub(crate) async fn find_owner(
    tx: &Tx<'_>,
    id: WorkspaceId,
    found: &Found,
) -> Result<Option<Owner>, DbError> {
    let Some((lineage, _)) = found.base() else { return Ok(None) };
    let holders = super::lock_holders(tx, id, lineage).await?;
    let here = holders.iter().find(|holder| {
        !holder.is_external || holder.location.as_ref().is_some_and(|pinned| pinned.is_same(&found.location))
    });
    Ok(match here {
        Some(holder) => Some(Owner::Here(holder.name.clone())),
        None => {
            holders.first().filter(|_| !found.is_empty).map(|holder| Owner::Elsewhere(holder.name.clone()))
        }
    })
}

/// The name of another workspace that has, or may have, this state, unless an admin has chosen the workspace `id` for it.
pub(crate) async fn find_rival(
    query: &impl Query,
    id: WorkspaceId,
    found: &Found,
) -> Result<Option<String>, DbError> {
    let key = found.location.settings.get("key").and_then(Value::as_str);
    for row in query.query(include_str!("../sql/claims.sql"), &[&id, &key]).await? {
        if read(&row, "location")?.is_none_or(|location| found.is_at(&location, row.get("lineage"))) {
            return Ok(Some(row.get("name")));
        }
    }
    Ok(None)
}

const CHOOSE: &str = "UPDATE state_pins SET is_chosen = (workspace_id = $1) WHERE workspace_id = $1 OR workspace_id = ANY ($2)";

/// Makes the workspace the only one that can apply to its pinned location.
pub(crate) async fn choose(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    id: WorkspaceId,
    location: &BackendLocation,
) -> Result<(), DbError> {
    let others = list_locations(tx, unit, id).await?.into_iter().filter(|(_, other)| other.is_same(location));
    tx.execute(CHOOSE, &[&id, &Vec::from_iter(others.map(|(other, _)| other))]).await.map(drop)
}

const LOCK_CHOICES: &str = "SELECT pg_advisory_xact_lock(hashtextextended('state choice:' || $1::text, 0))";

/// Keeps two admins from choosing different workspaces at once. Call it before writing a pin.
pub(crate) async fn lock_choices(tx: &Tx<'_>, unit: BusinessUnitId) -> Result<(), DbError> {
    tx.execute(LOCK_CHOICES, &[&unit]).await.map(drop)
}

const LOCATIONS: &str =
    "SELECT workspace_id, location FROM state_pins WHERE business_unit_id = $1 AND workspace_id <> $2";

/// The pinned locations of a business unit, except for the reader's.
pub(in crate::state_backend::tfstates) async fn list_locations(
    query: &impl Query,
    unit: BusinessUnitId,
    reader: WorkspaceId,
) -> Result<Vec<(WorkspaceId, BackendLocation)>, DbError> {
    let mut found = Vec::new();
    for row in query.query(LOCATIONS, &[&unit, &reader]).await? {
        found.extend(read(&row, "location")?.map(|location| (row.get("workspace_id"), location)));
    }
    Ok(found)
}

const VIEWS: &str = "
    SELECT w.id, p.location, p.lineage, p.confirmed_at, r.id AS run_id, r.planned_tfstate
    FROM workspaces w
    LEFT JOIN state_pins p ON p.workspace_id = w.id
    LEFT JOIN runs r ON r.id = w.unaccepted_run_id
    WHERE w.id = ANY ($1) AND w.state_mode = 'external'";

/// Omits the workspaces whose state is managed.
pub(crate) async fn views(
    query: &impl Query,
    ids: Vec<WorkspaceId>,
) -> Result<HashMap<WorkspaceId, ExternalStateView>, DbError> {
    let view = |row: &Row| {
        let pin = read_pin(row)?;
        let unaccepted = read::<Found>(row, "planned_tfstate")?.map(|found| UnacceptedBackend {
            run_id: row.get("run_id"),
            location: found.location.to_string(),
            is_empty: found.is_empty,
        });
        let location = pin.location.as_ref().map(ToString::to_string);
        let view = ExternalStateView {
            location,
            backend: pin.location,
            lineage: pin.lineage,
            copy_confirmed_at: pin.confirmed_at,
            unaccepted,
        };
        Ok((row.get("id"), view))
    };
    if ids.is_empty() {
        return Ok(HashMap::new());
    }
    query.query(VIEWS, &[&ids]).await?.iter().map(view).collect()
}

fn read_pin(row: &Row) -> Result<Pin, DbError> {
    Ok(from_row!(Pin { location: read(row, "location")?, lineage, confirmed_at, ..row }))
}

/// Reads a nullable JSON column.
pub(crate) fn read<T: DeserializeOwned>(row: &Row, column: &str) -> Result<Option<T>, DbError> {
    let value = row.get::<_, Option<Value>>(column).map(serde_json::from_value).transpose();
    value.map_err(|_| DbError::Row(format!("{column} has an invalid format")))
}
