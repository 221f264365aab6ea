//! Use cases of a workspace's ignored files. Their content is never returned.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use super::service::{self, Change};
use super::store::{self, StoredVariable};
use super::{
    InvalidVariable, NewVariable, Owner, VariableCategory, VariableError, VariableValue, rules, size_of,
};
use crate::Deps;
use crate::formats::configurations::is_var_file;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{VariableId, WorkspaceId};
use crate::formats::variables::ignored_files::{self, IgnoredFile, PREFIX};
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{Query, Tx};
use crate::targets::workspaces::{self, Workspace, WorkspaceKind};

/// A file that is not in Git, and that the workspace's runs get at its path.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct WorkspaceFile {
    /// File ID.
    pub id: VariableId,
    /// Path from the workspace's working directory.
    pub path: String,
    /// Whether it is a `.tfvars` or `.tfvars.json` file. Only an admin can change another file, because it can be code.
    pub is_var_file: bool,
    /// Whether the caller may replace or remove it.
    pub can_edit: bool,
    /// Size of the content. Null if it cannot be decrypted; runs then fail until it is stored again.
    pub size_bytes: Option<usize>,
    /// SHA-256 of the content. Null unless the caller may replace the file.
    pub sha256: Option<String>,
    /// The keys that it sets. Empty for a file other than a var file, unless the caller may replace it.
    pub keys: Vec<String>,
    /// The keys whose values logs and plans show. All other values are redacted.
    pub public_keys: Vec<String>,
    /// Time of the last change.
    pub updated_at: DateTime<Utc>,
}

/// The ignored files of a workspace.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct WorkspaceFiles {
    /// Sorted by path.
    pub items: Vec<WorkspaceFile>,
}

/// Request to store or replace an ignored file.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewWorkspaceFile {
    /// Path from the workspace's working directory, such as `terraform.tfvars` or `../secrets.yaml`.
    #[schema(min_length = 1, max_length = 250)]
    pub path: String,
    /// The content in base64. The file may have 45 KiB.
    #[schema(value_type = String)]
    pub content: VariableValue,
    /// The keys whose values logs and plans may show. Default: those of the replaced file that it still has.
    #[serde(default)]
    pub public_keys: Option<Vec<String>>,
}

pub async fn list(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<WorkspaceFiles, VariableError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    service::unit_of(&conn, ctx.scope, Owner::Workspace(id)).await?;
    let mut items = Vec::new();
    for row in store::ignored_files(&conn, id).await? {
        let can_edit = match require_writer(&conn, ctx, id, path_of(&row)).await {
            Err(VariableError::Access(_)) => false,
            allowed => allowed.map(|()| true)?,
        };
        items.push(show(&row, open(deps, &row)?.as_ref(), can_edit));
    }
    Ok(WorkspaceFiles { items })
}

/// Storing the same file again changes nothing, so it ends no approval.
#[plumbline_macros::boxed]
pub async fn put(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    new: &NewWorkspaceFile,
) -> Result<WorkspaceFile, VariableError> {
    deps.db
        .transaction(async |tx| {
            let workspace = lock(tx, ctx, id).await?;
            let path = check_path(&workspace, &new.path)?;
            require_writer(tx, ctx, id, &path).await?;
            let before = store::ignored_files(tx, id).await?.into_iter().find(|row| path_of(row) == path);
            let old = before.as_ref().map(|row| open(deps, row)).transpose()?.flatten();
            let file = check(path, new, old.as_ref())?;
            let row = match before {
                Some(row) if old.as_ref() == Some(&file) => row,
                before => write(tx, deps, ctx, &workspace, before, &file).await?,
            };
            Ok::<_, VariableError>(show(&row, Some(&file), true))
        })
        .await
}

#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: WorkspaceId, file: VariableId) -> Result<(), VariableError> {
    deps.db
        .transaction(async |tx| {
            lock(tx, ctx, id).await?;
            let row = store::ignored_files(tx, id).await?.into_iter().find(|row| row.id == file);
            let row = row.ok_or(VariableError::NotFound("file"))?;
            require_writer(tx, ctx, id, path_of(&row)).await?;
            store::delete(tx, file).await?;
            service::record(tx, ctx, &row, Change::Delete, &[]).await
        })
        .await
}

async fn lock(tx: &Tx<'_>, ctx: &Ctx, id: WorkspaceId) -> Result<Workspace, VariableError> {
    service::require_writer(tx, ctx, Owner::Workspace(id)).await?;
    let workspace = workspaces::service::find(tx, ctx.scope, id).await?;
    let workspace = workspace.ok_or(VariableError::NotFound("workspace"))?;
    service::lock_owner(tx, ctx, Owner::Workspace(id), workspace.business_unit_id).await?;
    Ok(workspace)
}

async fn require_writer(
    query: &impl Query,
    ctx: &Ctx,
    id: WorkspaceId,
    path: &str,
) -> Result<(), VariableError> {
    // The variables of a business unit need the same right: an admin whose key is not limited to workspaces.
    service::require_writer(query, ctx, if is_var_file(path) { Owner::Workspace(id) } else { Owner::Unit })
        .await
}

fn check_path(workspace: &Workspace, path: &str) -> Result<String, InvalidVariable> {
    if workspace.kind != WorkspaceKind::Terraform {
        return Err(InvalidVariable::new(
            "path",
            "a Helm workspace has no ignored files; set Helm values instead",
        ));
    }
    ignored_files::check_path(&workspace.tf_working_dir, path)
        .map_err(|reason| InvalidVariable::new("path", reason))
}

fn check(
    path: String,
    new: &NewWorkspaceFile,
    old: Option<&IgnoredFile>,
) -> Result<IgnoredFile, InvalidVariable> {
    let content = ignored_files::decode(new.content.as_str());
    let content = content.ok_or_else(|| InvalidVariable::new("content", "must be base64"))?;
    let mut file = IgnoredFile { path, content, public_keys: new.public_keys.clone().unwrap_or_default() };
    file.check().map_err(|(field, reason)| InvalidVariable::new(field, reason))?;
    if let Some(old) = old.filter(|_| new.public_keys.is_none()) {
        file.public_keys = file.keys().into_iter().filter(|key| old.public_keys.contains(key)).collect();
    }
    file.public_keys.sort();
    file.public_keys.dedup();
    Ok(file)
}

async fn write(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    workspace: &Workspace,
    before: Option<StoredVariable>,
    file: &IgnoredFile,
) -> Result<StoredVariable, VariableError> {
    let (key, value) = file.variable();
    let (count, bytes) = store::room(tx, workspace.id.into()).await?;
    let freed = before.as_ref().map_or(0, |row| size_of(&row.key, 0) + i64::from(row.value_bytes));
    rules::check_room(count + i64::from(before.is_none()), bytes - freed + size_of(&key, value.len()))?;
    let value = VariableValue::from(value);
    let row = if let Some(mut row) = before {
        row.value_sealed = service::seal(deps, row.id, &value)?;
        row.value_bytes = i32::try_from(value.as_str().len()).unwrap_or(i32::MAX);
        let row = store::update(tx, &row).await?;
        service::record(tx, ctx, &row, Change::Update, &["value"]).await?;
        row
    } else {
        let category = VariableCategory::Terraform;
        let new = NewVariable { key, category, value, is_secret: true, is_hcl: false, description: None };
        service::insert(tx, deps, ctx, Owner::Workspace(workspace.id), workspace.business_unit_id, &new)
            .await?
    };
    store::set_assigned_names(tx, row.id, if file.is_var_file() { file.keys() } else { Vec::new() }).await?;
    Ok(row)
}

fn path_of(row: &StoredVariable) -> &str {
    row.key.strip_prefix(PREFIX).unwrap_or(&row.key)
}

fn open(deps: &Deps, row: &StoredVariable) -> Result<Option<IgnoredFile>, VariableError> {
    Ok(service::open(deps, row)?.and_then(|value| IgnoredFile::of(&row.key, value.as_str())))
}

fn show(row: &StoredVariable, file: Option<&IgnoredFile>, can_edit: bool) -> WorkspaceFile {
    let is_var_file = is_var_file(path_of(row));
    WorkspaceFile {
        id: row.id,
        path: path_of(row).to_owned(),
        is_var_file,
        can_edit,
        size_bytes: file.map(|file| file.content.len()),
        // A digest would let a viewer test guesses.
        sha256: file.filter(|_| can_edit).map(|file| Sha256Digest::of(&file.content).to_string()),
        // The keys of a map can be data, such as user names.
        keys: file.filter(|_| can_edit || is_var_file).map(IgnoredFile::keys).unwrap_or_default(),
        public_keys: file.map(|file| file.public_keys.clone()).unwrap_or_default(),
        updated_at: row.updated_at,
    }
}
