//! SQL of the settings that [`super::Workspace`] lacks.

use std::collections::HashMap;

use serde_json::{Value, json};
use tokio_postgres::types::Json;

use super::backends::{self, Backend};
use super::modes;
use super::option_table::{OptionValues, option_columns};
use super::variants::Variant;
use crate::formats::ids::{PoolId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, Tx, from_row};

/// The columns that the released [`super::Workspace`] has no fields for.
#[derive(Clone, PartialEq)]
pub(crate) struct Stored {
    pub(crate) values: OptionValues,
    pub(crate) backend: Backend,
    /// `None` is the installation's own launcher.
    pub(super) pool_id: Option<PoolId>,
    /// Until an admin sets the mode, it depends on whether the workspace has a repository.
    pub(super) is_upload_mode_set: bool,
    pub(crate) variant: Option<Variant>,
    pub(crate) environment_guessed: bool,
    /// Whether only a pull request has the workspace.
    pub(crate) is_proposed: bool,
}

impl Stored {
    /// The settings by field and column name. An absent one is null.
    pub(super) fn record(&self) -> Value {
        let mut record = json!(self.backend);
        if let (Value::Object(all), Value::Object(values)) = (&mut record, json!(self.values)) {
            all.extend(values);
        }
        record["pool_id"] = json!(self.pool_id);
        record["uploads"] = json!(self.is_upload_mode_set.then_some(self.values.uploads));
        record
    }
}

// The subquery hides the array's length, so that one cached plan serves every page size.
const OF_WORKSPACES: &str = concat!(
    "SELECT w.id, (SELECT row_to_json(o) FROM (SELECT ",
    option_columns!(),
    ") o) AS options,
        w.pool_id, (SELECT name FROM agent_pools WHERE id = w.pool_id) AS pool, w.execution_mode, w.uploads, w.repo_url,
        w.variant, w.environment_guessed, w.proposed_by IS NOT NULL AS is_proposed,
        CASE WHEN w.state_mode <> 'managed' OR w.wrapper IS NOT NULL OR w.build_command IS NOT NULL
             THEN backend_of(w.id) END AS backend
    FROM unnest((SELECT $1::uuid[])) AS ids (id), LATERAL (SELECT * FROM workspaces WHERE id = ids.id OFFSET 0) w"
);

/// Omits the workspaces that do not exist.
pub(crate) async fn of_workspaces(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<HashMap<WorkspaceId, Stored>, DbError> {
    let rows = query.query(OF_WORKSPACES, &[&ids.to_vec()]).await?;
    rows.iter().map(|row| Ok((row.get("id"), stored(row)?))).collect()
}

pub(crate) async fn find(query: &impl Query, id: WorkspaceId) -> Result<Option<Stored>, DbError> {
    Ok(of_workspaces(query, &[id]).await?.remove(&id))
}

fn stored(row: &Row) -> Result<Stored, DbError> {
    let mut values: Value = row.get("options");
    values["pool"] = row.get::<_, Option<&str>>("pool").into();
    values["uploads"] = json!(modes::read(row)?.1);
    Ok(from_row!(Stored {
        values: serde_json::from_value(values)
            .map_err(|error| DbError::Row(format!("a workspace option is invalid: {error}")))?,
        backend: backends::read(row)?,
        pool_id,
        is_upload_mode_set: row.get::<_, Option<&str>>("uploads").is_some(),
        variant: row.try_get::<_, Option<Json<Variant>>>("variant")?.map(|variant| variant.0),
        environment_guessed,
        is_proposed,
        ..row
    }))
}

const SET: &str = concat!(
    "UPDATE workspaces SET (state_mode, backend_config, wrapper, build_command, terragrunt_version, ",
    option_columns!(),
    ") = (SELECT state_mode, backend_config, wrapper, build_command, terragrunt_version, ",
    option_columns!(),
    " FROM jsonb_populate_record(NULL::workspaces, $2)) WHERE id = $1"
);

/// Stores the options and the backend.
pub(super) async fn set(tx: &Tx<'_>, id: WorkspaceId, stored: &Stored) -> Result<(), DbError> {
    tx.execute(SET, &[&id, &stored.record()]).await.map(drop)
}
