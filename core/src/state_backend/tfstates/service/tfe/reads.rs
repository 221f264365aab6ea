//! The current version and whole outputs, for users and for runs. A client would take an omitted value for `null`, so
//! only sensitive values are ever withheld.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use crate::Deps;
use crate::formats::ids::{StateVersionId, WorkspaceId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::attempts::RunReader;
use crate::state_backend::tfstates::service::reads::require_home;
use crate::state_backend::tfstates::service::sharing::{find_shared, shared_state};
use crate::state_backend::tfstates::service::{
    StateBody, find_row, read_shared, require_managed, version_outputs, versions,
};
use crate::state_backend::tfstates::{StateError, StateOutput, StateVersionView, Unreadable, Withheld};

/// `None` only if the workspace has no state and could store one: clients then plan from an empty state.
#[plumbline_macros::boxed]
pub async fn current_version(
    deps: &Deps,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
) -> Result<Option<StateVersionView>, StateError> {
    ctx.require(Permission::Read)?;
    let row = find_row(&deps.db.conn().await?, ctx.scope.unit(), workspace_id).await?;
    require_managed(&row)?;
    let Some(head) = &row.head else { return require_home(deps, &row).await.map(|()| None) };
    match versions::get(deps, ctx, head.version_id).await {
        Ok(version) => Ok(Some(version.view)),
        Err(StateError::NotFound(_)) => Err(StateError::HeadMoved),
        Err(error) => Err(error),
    }
}

/// Like [`version_outputs`], with long values.
#[plumbline_macros::boxed]
pub async fn outputs(
    deps: &Deps,
    ctx: &Ctx,
    id: StateVersionId,
    shows_sensitive: bool,
) -> Result<Vec<StateOutput>, StateError> {
    let (_, found) = version_outputs(deps, ctx, id, shows_sensitive).await?;
    let is_whole =
        |output: &StateOutput| output.withheld != Some(Withheld::TooLong) && !output.kind.is_null();
    if !found.truncated && found.items.iter().all(is_whole) {
        return Ok(found.items);
    }
    let version = versions::get(deps, ctx, id).await?;
    parse(&shared_state(deps, &version).await?, shows_sensitive)
}

/// The version that [`read_shared`] serves to the run. `None` if the workspace has no state.
#[plumbline_macros::boxed]
pub async fn shared_version(
    deps: &Deps,
    reader: &RunReader,
    workspace_id: WorkspaceId,
) -> Result<Option<StateVersionView>, StateError> {
    let found = find_shared(&deps.db.conn().await?, reader, workspace_id).await?;
    Ok(found.map(|(_, version, _)| version.view))
}

/// The outputs in the state that [`read_shared`] serves to the run.
#[plumbline_macros::boxed]
pub async fn shared_outputs(
    deps: &Deps,
    reader: &RunReader,
    workspace_id: WorkspaceId,
    shows_sensitive: bool,
) -> Result<Vec<StateOutput>, StateError> {
    match read_shared(deps, reader, workspace_id).await? {
        StateBody::Empty => Ok(Vec::new()),
        StateBody::Inline { bytes, .. } => parse(&bytes, shows_sensitive),
        StateBody::Elsewhere(_) => Err(Unreadable::NoState.into()),
    }
}

#[derive(Deserialize)]
struct ReducedState {
    outputs: BTreeMap<String, StoredOutput>,
}

#[derive(Deserialize)]
struct StoredOutput {
    value: Value,
    #[serde(rename = "type")]
    kind: Value,
    #[serde(default)]
    sensitive: bool,
}

fn parse(reduced: &[u8], shows_sensitive: bool) -> Result<Vec<StateOutput>, StateError> {
    let reduced: ReducedState = serde_json::from_slice(reduced).map_err(|_| Unreadable::Broken)?;
    let outputs = reduced.outputs.into_iter().map(|(name, StoredOutput { value, kind, sensitive })| {
        let withheld = (sensitive && !shows_sensitive).then_some(Withheld::Sensitive);
        let value = if withheld.is_some() { Value::Null } else { value };
        StateOutput { name, kind, sensitive, value, withheld, size_bytes: None }
    });
    Ok(outputs.collect())
}
