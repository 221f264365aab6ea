//! Loads the code and the workspaces for a comparison.

use std::collections::BTreeMap;

use super::model::{Estate, StackChanges};
use super::pairs;
use super::rules::{self, Workspaces};
use super::sides::Side;
use crate::Deps;
use crate::formats::inputs;
use crate::formats::repositories::RepoUrl;
use crate::platform::adapters::{BareClone, GitError, Snapshot};
use crate::platform::db::DbError;
use crate::targets::discovery::listing::{Known, Locations};
use crate::targets::discovery::needs::Supplies;
use crate::targets::discovery::tasks::{all_code, read_tree};
use crate::targets::discovery::tree::{Tree, split};
use crate::targets::discovery::{repository_name, store};
use crate::targets::workspaces::imports;

/// The changes between two trees of a clone. With `within`, only those of the stacks that it lists.
pub(crate) async fn compare(
    deps: &Deps,
    (estate, url, branch): (Estate, &RepoUrl, &str),
    clone: &BareClone<'_>,
    (before, after): (&inputs::Tree, &inputs::Tree),
    within: Option<StackChanges>,
) -> Result<StackChanges, GitError> {
    let (before, after) = (read(clone, before).await?, read(clone, after).await?);
    let workspaces = load(deps, estate, url.as_str(), branch).await.map_err(|error| {
        tracing::warn!(%error, "cannot load the workspaces for a comparison");
        GitError::Unavailable("the repository's workspaces could not be loaded".into())
    })?;
    parse(move || rules::compare(&before, &after, &workspaces, within.as_ref())).await
}

/// The new path of each directory with code that has moved. The root is the empty string.
pub(crate) async fn moved_directories(
    clone: &BareClone<'_>,
    (before, after): (&inputs::Tree, &inputs::Tree),
) -> Result<BTreeMap<String, String>, GitError> {
    let (before, after) = (read(clone, before).await?, read(clone, after).await?);
    parse(move || {
        let none = Workspaces::default();
        pairs::directories(&Side::new(&before, None, &none), &Side::new(&after, None, &none))
    })
    .await
}

async fn read(clone: &BareClone<'_>, tree: &inputs::Tree) -> Result<Tree, GitError> {
    // A moved chart is recognized by its `Chart.yaml`.
    let select = |tree: &Tree| {
        let charts = tree.paths.iter().filter(|path| split(path).1 == "Chart.yaml");
        Vec::from_iter(all_code(tree).into_iter().chain(charts.cloned()))
    };
    Ok(Tree { is_exhaustive: true, ..read_tree(&Snapshot::of(clone, tree), select).await? })
}

async fn load(deps: &Deps, estate: Estate, url: &str, branch: &str) -> Result<Workspaces, DbError> {
    let conn = deps.db.conn().await?;
    let existing = imports::existing(&conn, estate.unit, url).await?;
    let supplies = Supplies::load(&conn, estate.unit, url).await?;
    let stored = store::list_stored(&conn, estate, url, branch).await?;
    let known = existing.into_iter().filter_map(|(id, mut workspace)| {
        let stored = stored.get(&id)?;
        workspace.is_of_repository = stored.is_of_repository;
        Some(Known {
            id,
            workspace,
            kind_on_branch: stored.kind_on_branch,
            is_unit: stored.has_wrapper && stored.kind_on_branch.is_some(),
            variables: supplies.environment_of(id),
            locations: Locations::default(),
        })
    });
    let (own, foreign) = known.partition(|known| known.workspace.is_of_repository);
    Ok(Workspaces { repository: repository_name(url).into(), branch: branch.into(), own, foreign, stored })
}

/// Parsing a large repository takes seconds, in which the runtime must keep serving.
async fn parse<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, GitError> {
    let parsed = tokio::task::spawn_blocking(work).await;
    parsed.map_err(|_| GitError::Refused("the repository could not be parsed".into()))
}
