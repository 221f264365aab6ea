//! The workspaces of instances that are Terraform modules. No list shows them; by their id they are workspaces like any other
//! of the unit that runs the catalog, so that its people can read a log, resolve a block or look at a state.

use super::{LocalRepos, NewWorkspace, Settings, Workspace, WorkspaceChange, WorkspaceError, store};
use crate::formats::ids::{BusinessUnitId, IdSource, InstanceId, WorkspaceId};
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Query, Tx};

/// An instance's workspace; `None` before its first run.
pub(crate) async fn find(query: &impl Query, instance: InstanceId) -> Result<Option<WorkspaceId>, DbError> {
    store::of_instance(query, instance).await
}

/// The same, locked until the transaction ends.
pub(crate) async fn lock(tx: &Tx<'_>, instance: InstanceId) -> Result<Option<Workspace>, DbError> {
    let Some(id) = find(tx, instance).await? else { return Ok(None) };
    store::lock(tx, Scope::All, id).await
}

/// Makes an instance's workspace, or points the one that it has to the wanted code. Account and region stay what they were: what
/// the state names lies there.
pub(crate) async fn ensure(
    tx: &Tx<'_>,
    ids: IdSource,
    (unit, instance): (BusinessUnitId, InstanceId),
    wanted: NewWorkspace,
) -> Result<Workspace, WorkspaceError> {
    if let Some(found) = lock(tx, instance).await? {
        let change = WorkspaceChange {
            repo_url: Some(wanted.repo_url),
            repo_ref: Some(wanted.repo_ref),
            tf_working_dir: Some(wanted.tf_working_dir),
            ..WorkspaceChange::default()
        };
        let (id, version) = (found.id, found.version);
        store::update(tx, id, version, &Settings::validate(change.over(found), LocalRepos::Refused)?).await?;
    } else {
        let settings = Settings::validate(wanted, LocalRepos::Refused)?;
        store::insert(tx, ids.mint(), unit, None, Some(instance), &settings).await?;
    }
    lock(tx, instance).await?.ok_or(WorkspaceError::NotFound)
}
