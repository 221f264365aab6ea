//! Changed root modules and charts that no opted-in workspace plans, and the directories that admins have ignored.

use serde_json::{Value, json};

use super::model::{DirectoryKind, UnplannedDirectory};
use super::selection::Named;
use crate::delivery::repositories::Repository;
use crate::formats::ids::{PullRequestId, RepositoryId};
use crate::platform::db::{DbError, Query, Tx};
use crate::targets::changes::{Uncovered, UncoveredKind};

/// Longest value that a suggested command repeats.
const ARGUMENT_BYTES_MAX: usize = 200;

/// An affected workspace that is not opted in.
pub(super) fn not_opted_in(workspace: &Named, kind: DirectoryKind) -> UnplannedDirectory {
    UnplannedDirectory {
        directory: workspace.directory.clone(),
        kind,
        is_new: false,
        moved_from: None,
        workspace_id: Some(workspace.id),
        workspace_name: Some(workspace.name.clone()),
        commands: vec![opt_in(&reference(workspace))],
        ignored_by: None,
    }
}

/// One entry for each workspace of `tracking` that moves to the directory, or else one that proposes a new workspace.
pub(super) fn uncovered(
    found: &Uncovered,
    tracking: &[&Named],
    url: &str,
    branch: &str,
) -> Vec<UnplannedDirectory> {
    let directory = argument(&found.directory, "DIRECTORY");
    let name = found.directory.trim_matches('.').replace('/', "-");
    let name = argument(&name, "NAME");
    let create = format!(
        "plumb workspace create {name} --environment ENVIRONMENT --repo-url {} --repo-ref {} --dir {directory}",
        argument(url, "URL"),
        argument(branch, "BRANCH"),
    );
    let (kind, commands) = match found.kind {
        UncoveredKind::Terraform => (DirectoryKind::Terraform, vec![create, opt_in(name)]),
        UncoveredKind::Helm => {
            (DirectoryKind::Helm, vec![create + " --kind helm --cluster CLUSTER", opt_in(name)])
        }
        UncoveredKind::Terragrunt => (DirectoryKind::Terragrunt, Vec::new()),
    };
    let new = UnplannedDirectory {
        directory: found.directory.clone(),
        kind,
        is_new: found.is_new,
        moved_from: None,
        workspace_id: None,
        workspace_name: None,
        commands,
        ignored_by: None,
    };
    let moved = tracking.iter().filter(|one| Some(&one.directory) == found.moved_from.as_ref()).map(|one| {
        let mut commands = vec![format!("plumb workspace update {} --dir {directory}", reference(one))];
        commands.extend((!one.is_opted_in).then(|| opt_in(&reference(one))));
        UnplannedDirectory {
            moved_from: found.moved_from.clone(),
            workspace_id: Some(one.id),
            workspace_name: Some(one.name.clone()),
            commands,
            ..new.clone()
        }
    });
    let moved = Vec::from_iter(moved);
    if moved.is_empty() { vec![new] } else { moved }
}

/// The text if it is safe to paste into a shell, and otherwise a placeholder. The author of a pull request chooses its paths.
pub(super) fn argument<'a>(text: &'a str, placeholder: &'a str) -> &'a str {
    let is_safe = (1..=ARGUMENT_BYTES_MAX).contains(&text.len())
        && !text.starts_with('-')
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_./-:@+".contains(&byte));
    if is_safe { text } else { placeholder }
}

fn opt_in(workspace: &str) -> String {
    format!("plumb workspace git {workspace} --enable")
}

fn reference(workspace: &Named) -> String {
    let id = workspace.id.to_string();
    if workspace.has_namesake { id } else { argument(&workspace.name, &id).to_owned() }
}

const SET: &str = "UPDATE pull_requests SET unplanned_directories = $2 WHERE id = $1";

pub(super) async fn set(tx: &Tx<'_>, id: PullRequestId, all: &[UnplannedDirectory]) -> Result<(), DbError> {
    tx.execute(SET, &[&id, &json!(all)]).await.map(drop)
}

const OF_ALL: &str = "
    SELECT p.id, found.entry || jsonb_build_object('ignored_by', (
        SELECT min(i.directory) FROM ignored_directories i
        WHERE i.repository_id = p.repository_id
          AND (i.directory = '.' OR starts_with((found.entry ->> 'directory') || '/', i.directory || '/'))))
    FROM pull_requests p, jsonb_array_elements(p.unplanned_directories) WITH ORDINALITY AS found (entry, number)
    WHERE p.id = ANY ($1) ORDER BY p.id, found.number";

/// The unplanned directories of pull requests, with the repository's current exemptions.
pub(super) async fn of_all(
    query: &impl Query,
    ids: Vec<PullRequestId>,
) -> Result<Vec<(PullRequestId, UnplannedDirectory)>, DbError> {
    let mut all = Vec::new();
    for row in query.query(OF_ALL, &[&ids]).await? {
        let entry = serde_json::from_value(row.get::<_, Value>(1));
        all.push((
            row.get(0),
            entry.map_err(|error| DbError::Row(format!("unplanned_directories: {error}")))?,
        ));
    }
    Ok(all)
}

const SHARE_REPOSITORY: &str = "SELECT 1 FROM repositories WHERE id = $1 FOR KEY SHARE";

/// Takes the lock that [`set_ignored`] needs for its foreign key. A repository sync locks the repository before its workspaces.
pub(super) async fn prepare(tx: &Tx<'_>, repository: RepositoryId) -> Result<(), DbError> {
    tx.execute(SHARE_REPOSITORY, &[&repository]).await.map(drop)
}

const IGNORE: &str = "
    INSERT INTO ignored_directories (business_unit_id, repository_id, directory) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING";
const UNIGNORE: &str =
    "DELETE FROM ignored_directories WHERE business_unit_id = $1 AND repository_id = $2 AND directory = $3";

/// Returns whether the setting has changed.
pub(super) async fn set_ignored(
    tx: &Tx<'_>,
    repository: &Repository,
    directory: &str,
    is_ignored: bool,
) -> Result<bool, DbError> {
    let statement = if is_ignored { IGNORE } else { UNIGNORE };
    Ok(tx.execute(statement, &[&repository.business_unit_id, &repository.id, &directory]).await? > 0)
}

const CONCERNED: &str = "SELECT id FROM pull_requests WHERE repository_id = $1 AND status = 'open' AND unplanned_directories <> '[]'";

/// The open pull requests whose status depends on the ignored directories.
pub(super) async fn concerned(
    query: &impl Query,
    repository: RepositoryId,
) -> Result<Vec<PullRequestId>, DbError> {
    Ok(query.query(CONCERNED, &[&repository]).await?.iter().map(|row| row.get(0)).collect())
}
