//! The task that reads what the code of an existing workspace declares.
//!
//! It shares its kind with the branch listing. Code that cannot be read is a result and not a failure: the console starts
//! this task whenever it shows variables, and each failure would be a dead letter.

use std::time::Duration;

use serde_json::{Value, json};

use super::needs::Declarations;
use super::rules::Survey;
use super::tasks::{all_code, read_tree};
use super::tree::{Tree, split};
use super::{repository_name, store};
use crate::Deps;
use crate::formats::terragrunt::UNIT_FILE;
use crate::platform::access::Scope;
use crate::platform::adapters::{Git, Snapshot};
use crate::platform::tasks::service::{database, find_recent_result};
use crate::platform::tasks::{ClaimedTask, FailedAttempt};
use crate::targets::git_credentials;
use crate::targets::workspaces::tasks::git;
use crate::targets::workspaces::{self, RepoUrl, Workspace};

/// How long after its last use a result is reused.
const REUSE_AGE_MAX: Duration = Duration::from_secs(600);

/// Returns the [`Declarations`], and records on the workspace whether its code shows a state.
#[plumbline_macros::boxed]
pub async fn read(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let conn = deps.db.conn().await.map_err(database)?;
    let found = workspaces::service::find(&conn, Scope::One(task.business_unit_id), task.subject_id.into());
    let Some(workspace) = found.await.map_err(database)? else {
        return Ok(json!(Declarations::unread("the workspace was deleted")));
    };
    let is_unit = store::is_unit(&conn, workspace.id).await.map_err(database)?;
    let recent = find_recent_result(&conn, task, REUSE_AGE_MAX).await.map_err(database)?;
    drop(conn);
    if let Some(recent) = recent
        && recent["problems"] == json!([])
        && recent["workspace_version"] == workspace.version
        && recent["is_terragrunt_unit"] == is_unit
        && let Some(tip) = branch_tip(deps, task, &workspace).await
        && recent["commit_sha"] == tip
    {
        return Ok(recent);
    }
    let found = declarations(deps, task, &workspace, is_unit).await;
    let found = found.unwrap_or_else(|failure| Declarations::unread(failure.why()));
    if found.declares_state || found.problems.is_empty() {
        let conn = deps.db.conn().await.map_err(database)?;
        store::set_declares_state(&conn, vec![workspace.id], found.declares_state).await.map_err(database)?;
    }
    Ok(json!(found))
}

/// The commit of the workspace's branch, without a clone. `None` for a tag, and for a failure, which the clone reports.
async fn branch_tip(deps: &Deps, task: &ClaimedTask, workspace: &Workspace) -> Option<String> {
    let repository = RepoUrl::parse(&workspace.repo_url, deps.local_repos()).ok()?;
    let login = git_credentials::tasks::login(deps, task, &repository).await.ok()?;
    let name = format!("refs/heads/{}", workspace.repo_ref);
    Git::new(deps).find_ref(&repository, &name, login.as_ref()).await.ok()?
}

async fn declarations(
    deps: &Deps,
    task: &ClaimedTask,
    workspace: &Workspace,
    is_unit: bool,
) -> Result<Declarations, FailedAttempt> {
    let repository = RepoUrl::parse(&workspace.repo_url, deps.local_repos())
        .map_err(|reason| FailedAttempt::Permanent(format!("repo_url: {reason}")))?;
    let login = git_credentials::tasks::login(deps, task, &repository).await?;
    let client = Git::new(deps);
    let reference = workspace.repo_ref.strip_prefix("refs/tags/").unwrap_or(&workspace.repo_ref);
    let snapshot =
        Snapshot::open(&client, &repository, Some(reference), login.as_ref()).await.map_err(git)?;
    // A unit can include files from anywhere in the repository.
    let select = |tree: &Tree| if is_unit { all_code(tree) } else { root_files(tree, workspace) };
    let mut tree = read_tree(&snapshot, select).await.map_err(git)?;
    tree.paths.retain(|path| is_unit || split(path).1 != UNIT_FILE);

    let (workspace, commit_sha) = (workspace.clone(), Some(snapshot.commit_sha.clone()));
    let parsing = tokio::task::spawn_blocking(move || {
        let survey = Survey::new(&tree, repository_name(&workspace.repo_url));
        let Workspace { tf_working_dir, var_files, tool, variant, .. } = &workspace;
        Declarations {
            commit_sha,
            workspace_version: Some(workspace.version),
            is_terragrunt_unit: is_unit,
            ..Declarations::read(
                (&survey, &tree),
                tf_working_dir,
                var_files,
                variant.clone().unwrap_or_default(),
                *tool,
            )
        }
    });
    parsing.await.map_err(|_| FailedAttempt::Permanent("the repository could not be parsed".into()))
}

/// The code in the working directory, and the workspace's var files, whatever their names.
fn root_files(tree: &Tree, workspace: &Workspace) -> Vec<String> {
    let Some(directory) = tree.resolve(&workspace.tf_working_dir) else { return Vec::new() };
    let named = workspace.var_files.iter().filter_map(|file| tree.resolve(&format!("{directory}/{file}")));
    let named = named.filter(|path| tree.paths.contains(path));
    let own =
        tree.paths.iter().filter(|path| split(path).0 == directory && super::directories::is_read(path));
    own.cloned().chain(named).collect()
}
