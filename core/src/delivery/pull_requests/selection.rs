//! The workspaces that a command selects with `-w`, `-p` and `-d`.

use super::model::Command;
use crate::formats::ids::{PullRequestId, RepositoryId, WorkspaceId};
use crate::formats::text::matches_wildcard;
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
    FROM workspaces w
    WHERE w.repository_id = $1 OR w.proposed_by = $2
       OR w.id = ANY (ARRAY(SELECT workspace_id FROM pull_request_runs WHERE pull_request_id = $2))
    ORDER BY w.name, w.id";

/// The repository's workspaces, and those that a pull request proposes or lists.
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
        !self.workspaces.is_empty() || !self.directories.is_empty()
    }

    /// Whether the workspace matches a value of every option that was given.
    pub(super) fn selects(&self, one: &Named) -> bool {
        self.matches(one, |_| true)
    }

    /// Whether it does so without a wildcard. Only then does `plumb plan` add a workspace that is not affected.
    pub(super) fn names(&self, one: &Named) -> bool {
        self.matches(one, |value| !value.contains('*'))
    }

    /// A value that matches none of the workspaces, such as a misspelled one among several.
    pub(super) fn find_unmatched(&self, all: &[Named]) -> Option<&String> {
        let mut options = self.options().into_iter();
        options.find_map(|(values, fits)| values.iter().find(|value| !all.iter().any(|one| fits(value, one))))
    }

    fn matches(&self, one: &Named, counts: fn(&str) -> bool) -> bool {
        let mut options = self.options().into_iter();
        options.all(|(values, fits)| {
            values.is_empty() || values.iter().any(|value| counts(value) && fits(value, one))
        })
    }

    fn options(&self) -> [(&[String], Matcher); 3] {
        [
            (&self.workspaces, |value, one| {
                matches_wildcard(value, &one.name) || one.id.to_string() == value
            }),
            (&self.directories, |value, one| matches_path(value, &one.directory)),
            (&self.terraform_workspaces, |value, one| {
                matches_wildcard(value, one.terraform_workspace.as_deref().unwrap_or("default"))
                    || value == one.name
            }),
        ]
    }
}

type Matcher = fn(&str, &Named) -> bool;

/// As in a shell, `*` stays within one name. A pattern with `**` matches at any depth.
fn matches_path(pattern: &str, path: &str) -> bool {
    (pattern.contains("**") || pattern.matches('/').count() == path.matches('/').count())
        && matches_wildcard(pattern, path)
}
