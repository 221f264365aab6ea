//! The workspaces that a command selects with `-w`, `-p` and `-d`.

use super::model::Command;
use crate::formats::ids::{PullRequestId, RepositoryId, WorkspaceId};
use crate::platform::db::{DbError, Query};

/// A workspace by everything that users call it.
pub(super) struct Named {
    pub(super) id: WorkspaceId,
    pub(super) name: String,
    /// Whether the business unit has another workspace with this name.
    pub(super) has_namesake: bool,
    pub(super) directory: String,
    pub(super) is_opted_in: bool,
    terraform_workspace: Option<String>,
}

const OF_REPOSITORY: &str = "
    SELECT w.id, w.name, w.tf_working_dir, w.webhook_enabled, w.terraform_workspace,
           w.name IN (SELECT name FROM workspaces WHERE business_unit_id = (SELECT business_unit_id FROM repositories WHERE id = $1)
                      AND proposed_by IS NULL GROUP BY name HAVING count(*) > 1)
    FROM workspaces w WHERE w.repository_id = $1 OR w.proposed_by = $2 ORDER BY w.name, w.id";

/// The repository's workspaces, and those that a pull request proposes.
pub(super) async fn of_repository(
    query: &impl Query,
    id: RepositoryId,
    proposer: Option<PullRequestId>,
) -> Result<Vec<Named>, DbError> {
    let rows = query.query(OF_REPOSITORY, &[&id, &proposer]).await?;
    let named = rows.iter().map(|row| Named {
        id: row.get(0),
        name: row.get(1),
        directory: row.get(2),
        is_opted_in: row.get(3),
        terraform_workspace: row.get(4),
        has_namesake: row.get(5),
    });
    Ok(named.collect())
}

impl Command {
    /// Whether the command names its workspaces.
    pub(super) fn is_narrowed(&self) -> bool {
        self.workspace.is_some() || self.directory.is_some()
    }

    /// Whether the workspace matches every option that was given.
    pub(super) fn selects(&self, one: &Named) -> bool {
        let terraform_workspace = one.terraform_workspace.as_deref().unwrap_or("default");
        self.workspace.as_ref().is_none_or(|name| one.name == *name || one.id.to_string() == *name)
            && self.directory.as_ref().is_none_or(|directory| one.directory == *directory)
            && self
                .terraform_workspace
                .as_ref()
                .is_none_or(|name| name == terraform_workspace || *name == one.name)
    }
}
