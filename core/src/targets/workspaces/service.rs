//! Use cases of workspaces. The functions that take a transaction and a scope are what runs call.

use serde_json::{Value, json};

use super::store;
use super::{Workspace, WorkspaceError};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, RunId, TaskId, WorkspaceId};
use crate::platform::access::{Ctx, Permission, Scope};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks::{self, NewTask, TaskKind};

/// Longest note with which a person unblocks a workspace, in characters.
const NOTE_CHARS_MAX: usize = 1000;

/// One workspace.
pub async fn get(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<Workspace, WorkspaceError> {
    ctx.require(Permission::Read)?;
    store::find(&deps.db.conn().await?, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)
}

/// Lets the workspace go on after a user has reviewed what a lost apply left behind. In the caller's transaction, which
/// also starts the next waiting run. `discarded_state` is the object key of a newer state that the user discards.
#[plumbline_macros::boxed]
pub async fn unblock(
    tx: &Tx<'_>,
    ctx: &Ctx,
    id: WorkspaceId,
    note: &str,
    discarded_state: Option<&str>,
) -> Result<Workspace, WorkspaceError> {
    ctx.require(Permission::AdministerState)?;
    let length = note.trim().chars().count();
    if length == 0 || length > NOTE_CHARS_MAX {
        return Err(super::InvalidField::new("note", "must be 1 to 1,000 characters").into());
    }
    let before = store::lock(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    business_units::service::require_in_use::<WorkspaceError>(tx, ctx, before.business_unit_id).await?;
    let blocked = before.blocked.ok_or(WorkspaceError::NotBlocked)?;
    if store::has_quarantined_state(tx, id).await? {
        return Err(WorkspaceError::StateQuarantined);
    }
    store::unblock(tx, id).await?;
    let after = store::find(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    let mut details = json!({ "note": note, "reason": blocked.reason });
    if let Some(key) = discarded_state {
        details["discarded_state"] = key.into();
    }
    let mut entry = entry(ctx, Action::WorkspaceUnblock, &after, details);
    entry.run_id = blocked.run_id;
    audit::service::record(tx, &entry).await?;
    Ok(after)
}

/// Asks for the branches of a workspace's repository. They are the result of the task.
pub async fn request_branches(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
) -> Result<TaskId, WorkspaceError> {
    request_read(tx, deps, ctx, id, TaskKind::WorkspaceBranches).await
}

/// Asks for what the code of a workspace declares. It is the result of the task.
pub async fn request_declarations(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
) -> Result<TaskId, WorkspaceError> {
    request_read(tx, deps, ctx, id, TaskKind::WorkspaceDeclarations).await
}

async fn request_read(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    kind: TaskKind,
) -> Result<TaskId, WorkspaceError> {
    ctx.require(Permission::Read)?;
    let workspace = store::find(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    business_units::service::require_in_use::<WorkspaceError>(tx, ctx, workspace.business_unit_id).await?;
    if workspace.repo_url.is_empty() {
        return Err(super::InvalidField::new("id", "the workspace has no repository").into());
    }
    // Only who asked may read the result, so two people's requests are two tasks.
    let asked_by = ctx.person()?;
    let mut task = NewTask::for_subject(kind, workspace.business_unit_id, id.0);
    task.dedupe_key = format!("{}:{asked_by}", task.dedupe_key);
    task.traceparent = ctx.traceparent.clone();
    task.requested_by = Some(asked_by);
    Ok(tasks::service::enqueue(tx, deps.ids, &task).await?.task_id())
}

/// The workspace, if the scope has it.
pub async fn find(query: &impl Query, scope: Scope, id: WorkspaceId) -> Result<Option<Workspace>, DbError> {
    store::find(query, scope, id).await
}

/// The workspace, locked against other changes until the transaction ends.
pub async fn lock(tx: &Tx<'_>, scope: Scope, id: WorkspaceId) -> Result<Option<Workspace>, DbError> {
    store::lock(tx, scope, id).await
}

/// Says which run may change the workspace now. The caller holds its lock.
pub(crate) async fn set_active_run(
    tx: &Tx<'_>,
    id: WorkspaceId,
    run_id: Option<RunId>,
) -> Result<(), DbError> {
    store::set_active_run(tx, id, run_id).await
}

/// Lets no run change the workspace until a person has resolved it. A workspace that is blocked already keeps its
/// first reason. The caller records it.
pub async fn block(tx: &Tx<'_>, id: WorkspaceId, run_id: RunId, reason: &str) -> Result<(), DbError> {
    store::block(tx, id, Some(run_id), reason).await.map(drop)
}

/// [`block`] for a cause other than a run. Returns `false` if the workspace was blocked already.
pub(crate) async fn block_without_run(tx: &Tx<'_>, id: WorkspaceId, reason: &str) -> Result<bool, DbError> {
    store::block(tx, id, None, reason).await
}

/// Id, name and repository of a unit's workspaces whose repository may be at the host, newest first.
pub(crate) async fn at_host(
    query: &impl Query,
    unit: BusinessUnitId,
    host_name: &str,
    limit: i64,
) -> Result<Vec<(WorkspaceId, String, String)>, DbError> {
    store::naming(query, unit, host_name, limit).await
}

/// The workspaces of another environment with the repository and kind of this one.
pub(crate) async fn siblings(
    query: &impl Query,
    of: &Workspace,
    environment: &str,
) -> Result<Vec<Workspace>, DbError> {
    store::siblings(query, of, environment).await
}

/// What identifies a workspace to people, for the audit log.
pub(super) fn place(workspace: &Workspace) -> Value {
    json!({
        "name": workspace.name,
        "aws_account_id": workspace.aws_account_id,
        "region": workspace.region,
        "environment": workspace.environment,
        "repo_url": workspace.repo_url,
        "tf_working_dir": workspace.tf_working_dir,
        "var_files": workspace.var_files,
        "terraform_workspace": workspace.terraform_workspace,
    })
}

pub(crate) fn entry(ctx: &Ctx, action: Action, workspace: &Workspace, details: Value) -> Entry {
    let unit = Some(workspace.business_unit_id);
    Entry::new(unit, ctx.actor.clone(), action, "workspace", workspace.id, details).in_workspace(workspace.id)
}
