//! Storing what an import found, many workspaces at once.

use std::collections::BTreeMap;

use serde_json::json;

use super::Settings;
use super::backends::Backend;
use super::imports_store::{self as store, Import};
use super::selections::{Selections, Shift};
use super::variants::Variant;
use crate::formats::ids::{BusinessUnitId, ClusterId, WorkspaceId};
use crate::platform::access::Actor;
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::selectors;
use crate::platform::tasks::{self, Lease, TaskError};

/// Workspaces that one transaction stores at most.
pub(crate) const BATCH_MAX: usize = 100;

/// Who imports what.
#[derive(Clone, Debug)]
pub(crate) struct Batch<'a> {
    /// Into which unit.
    pub unit: BusinessUnitId,
    /// Who asked for it.
    pub actor: &'a Actor,
    /// The attempt that does it.
    pub lease: Lease,
    /// The workspaces, with ids that a repeated attempt gives them again. All of one repository and one branch.
    pub workspaces: &'a [(WorkspaceId, Settings)],
}

/// What discovery found out about a workspace besides its [`Settings`].
#[derive(Clone, Debug, Default)]
pub(crate) struct Findings {
    pub backend: Backend,
    pub variant: Variant,
    pub is_environment_guessed: bool,
}

/// Stores those that are not there, each with its audit entry. Returns the workspaces that this import made, now or in an
/// earlier attempt, with the grants and rules that cover each. `findings` is in the order of the batch.
pub(crate) async fn import(
    tx: &Tx<'_>,
    batch: &Batch<'_>,
    findings: &[Findings],
) -> Result<BTreeMap<WorkspaceId, Shift>, ImportError> {
    let Some((_, first)) = batch.workspaces.first() else { return Ok(BTreeMap::new()) };
    let shared = Import {
        unit: batch.unit,
        created_by: batch.actor.user_id(),
        repo_url: first.repo_url(),
        repo_ref: first.repo_ref(),
    };
    let made = store::import(tx, &shared, batch.workspaces, findings).await?;
    // An attempt that lost its lease must not store beside its successor.
    tasks::service::lock_held(tx, batch.lease).await?;
    let ids: Vec<WorkspaceId> = batch.workspaces.iter().map(|(id, _)| *id).collect();
    let selections = Selections::of_unit(tx, batch.unit).await?;
    let stored = selectors::store::candidates(tx, &ids).await?;
    let stored = stored.iter().filter(|workspace| workspace.business_unit_id == batch.unit);
    let ours =
        BTreeMap::from_iter(stored.map(|workspace| (workspace.id, selections.shift(None, Some(workspace)))));
    for ((id, settings), found) in batch.workspaces.iter().zip(findings) {
        if let Some(shift) = ours.get(id).filter(|_| made.contains(id)) {
            let mut entry = entry(batch, *id, settings, found);
            shift.add_to(&mut entry.details);
            audit::service::record(tx, &entry).await?;
        }
    }
    Ok(ours)
}

/// What discovery needs to know about a workspace.
#[derive(Clone, Debug)]
pub(crate) struct Existing {
    pub name: String,
    /// Whether it belongs to the repository that is imported.
    pub is_of_repository: bool,
    pub aws_account_id: String,
    pub region: String,
    pub environment: String,
    pub tf_working_dir: String,
    pub var_files: Vec<String>,
    pub terraform_workspace: Option<String>,
    pub variant: Variant,
    pub backend_config: Vec<String>,
}

impl From<&Settings> for Existing {
    fn from(settings: &Settings) -> Self {
        Self {
            name: settings.name().to_owned(),
            is_of_repository: true,
            aws_account_id: settings.aws_account_id().to_owned(),
            region: settings.region().to_owned(),
            environment: settings.environment().to_owned(),
            tf_working_dir: settings.tf_working_dir().to_owned(),
            var_files: settings.var_files().to_vec(),
            terraform_workspace: settings.terraform_workspace().map(str::to_owned),
            variant: Variant::default(),
            backend_config: Vec::new(),
        }
    }
}

/// Every workspace of the business unit, oldest first.
pub(crate) async fn existing(
    query: &impl Query,
    unit: BusinessUnitId,
    repo_url: &str,
) -> Result<Vec<(WorkspaceId, Existing)>, DbError> {
    store::list_existing(query, unit, repo_url).await
}

/// Those of the clusters that the business unit has registered.
pub(crate) async fn registered_clusters(
    query: &impl Query,
    unit: BusinessUnitId,
    ids: Vec<ClusterId>,
) -> Result<Vec<ClusterId>, DbError> {
    store::registered_clusters(query, unit, ids).await
}

/// Why a batch was not stored.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ImportError {
    /// Another attempt owns the task.
    #[error(transparent)]
    Task(#[from] TaskError),
    /// The database.
    #[error(transparent)]
    Db(#[from] DbError),
}

fn entry(batch: &Batch<'_>, id: WorkspaceId, settings: &Settings, found: &Findings) -> Entry {
    let details = json!({
        "name": settings.name(),
        "aws_account_id": settings.aws_account_id(),
        "region": settings.region(),
        "environment": settings.environment(),
        "repo_url": settings.repo_url(),
        "tf_working_dir": settings.tf_working_dir(),
        "var_files": settings.var_files(),
        "terraform_workspace": settings.terraform_workspace(),
        "tool_version": settings.tool_version(),
        "backend": found.backend,
        "variant": found.variant,
        "task_id": batch.lease.task_id,
    });
    Entry::new(Some(batch.unit), batch.actor.clone(), Action::WorkspaceImport, "workspace", id, details)
        .in_workspace(id)
}
