//! Finds workspaces as a `cloud` block selects them: by name, tags and project. The workspaces of catalog instances and
//! those that a pull request proposes are never found. The caller authorizes.

use std::collections::BTreeMap;

use super::{Workspace, store};
use crate::formats::ids::WorkspaceId;
use crate::formats::text::shell_word;
use crate::platform::db::{DbError, Query};

pub(crate) use super::lookups_store::former_names;
pub use super::lookups_store::{details, matching, named, projects, renamed};

/// The tag whose value is a workspace's project.
pub const PROJECT_TAG: &str = "project";
/// The project of a workspace without that tag.
pub(crate) const DEFAULT_PROJECT: &str = "Default Project";

/// Conditions that a workspace must all meet. Tag keys are in lower case.
#[derive(Clone, Debug, Default)]
pub struct Criteria {
    /// A pattern for the name, ignoring case, in which `*` matches any text.
    pub name: Option<String>,
    /// Tags that must exist, with any value.
    pub keys: Vec<String>,
    /// Tags that must not exist.
    pub excluded_keys: Vec<String>,
    /// Tags that must have these values.
    pub values: BTreeMap<String, String>,
    /// The name of the project.
    pub project: Option<String>,
}

/// What clients read besides a [`Workspace`].
#[derive(Clone, Debug, Default)]
pub struct Details {
    /// The slug of its business unit.
    pub unit_slug: String,
    /// Whether its state lock is held.
    pub is_state_locked: bool,
    /// Resources in its current state, if they were counted.
    pub resource_count: Option<i64>,
}

/// The name of a workspace's project.
pub fn project_of(workspace: &Workspace) -> &str {
    workspace.tags.get(PROJECT_TAG).filter(|name| !name.is_empty()).map_or(DEFAULT_PROJECT, String::as_str)
}

/// The workspace as an argument of a suggested `plumb` command: `NAME`, or `NAME@ENVIRONMENT` if the name is ambiguous.
/// It is the ID only if neither identifies the workspace.
pub async fn argument(query: &impl Query, id: WorkspaceId) -> Result<String, DbError> {
    Ok(arguments(query, &[id]).await?.remove(&id).unwrap_or_else(|| id.to_string()))
}

/// [`argument`] for many workspaces. Omits those that only their ID identifies.
pub(crate) async fn arguments(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<BTreeMap<WorkspaceId, String>, DbError> {
    let found = store::list_namesakes(query, ids).await?.into_iter().filter(|one| one.with_both == 1);
    Ok(BTreeMap::from_iter(found.map(|one| {
        let is_unique = one.with_name == 1 && one.name.parse::<uuid::Uuid>().is_err();
        let name = shell_word(&one.name);
        (one.id, if is_unique { name } else { format!("{name}@{}", shell_word(&one.environment)) })
    })))
}

/// Those whose name alone does not identify them.
pub(crate) async fn with_namesakes(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<Vec<WorkspaceId>, DbError> {
    Ok(store::list_namesakes(query, ids)
        .await?
        .into_iter()
        .filter(|one| one.with_name > 1)
        .map(|one| one.id)
        .collect())
}
