//! Follows a repository that was renamed or transferred on its forge, and stops at another one that has taken its path.
//!
//! `outbound` checks that every URL keeps its credential; the worker then changes the repository and its workspaces in one
//! transaction. Their IDs, fingerprints and pull requests stay, so no run starts.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::json;

use super::Repository;
use super::access::{Access, Client};
use super::store::moves as store;
use crate::formats::forges::{ForgeKind, repository_key};
use crate::formats::ids::WorkspaceId;
use crate::formats::repositories::{LocalRepos, RepoUrl};
use crate::formats::text::words;
use crate::platform::access::Actor;
use crate::platform::audit::{Action, Entry};
use crate::platform::db::{DbError, Tx};
use crate::targets::forges::Identity;
use crate::targets::git_credentials::{GitCredentialError, forge_apis, uses};
use crate::targets::workspaces::lookups;

/// Workspaces for which the error of a move has a command.
const COMMANDS_MAX: usize = 5;

words! {
    /// Why a repository is not at its stored path.
    Displacement {
        /// It has moved, and the move was not followed.
        Moved => "moved",
        /// Another repository has taken the path.
        Replaced => "replaced",
    }
}

/// Where a repository is now.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Move {
    key: String,
    /// The new form of the repository's URL and of each URL of its workspaces.
    urls: BTreeMap<String, String>,
    keeps_credentials: bool,
}

/// Requests the repository's ID and current path. `None` if that fails; the sync's own error then stands.
pub(crate) async fn identify(access: Access<'_>, client: &Client) -> Option<Identity> {
    let identity = client.forge.identify().await;
    client.settle(access.deps, identity).await.ok()?
}

pub(crate) fn replaced_error(repository: &Repository) -> String {
    let Repository { key, url, .. } = repository;
    format!(
        "another repository has taken the path {key}, so its pushes and pull requests are ignored; if the original was \
         renamed, run `plumb workspace update WORKSPACE --repo-url NEW_URL` for each workspace and `plumb repo connect NEW_URL`; \
         to use the new repository, run `plumb repo connect {url}`"
    )
}

/// The move to `path`. `None` if it changes nothing or cannot be checked.
pub(crate) async fn find(access: Access<'_>, path: &str) -> Option<Move> {
    check(access, path).await.unwrap_or_else(|error| {
        tracing::warn!(repository.id = %access.repository.id, %error, "failed to check a moved repository");
        None
    })
}

/// Moves a locked repository. Returns the audit entry to record, or the error to show on the repository.
pub(crate) async fn follow(
    tx: &Tx<'_>,
    repository: &Repository,
    moved: &Move,
) -> Result<Result<Entry, String>, DbError> {
    let (id, unit) = (repository.id, repository.business_unit_id);
    let members = store::members(tx, id).await?;
    let obstacle = if !moved.keeps_credentials {
        Some("different Git credentials apply there")
    } else if members.iter().any(|(_, url)| !moved.urls.contains_key(url)) {
        Some("a workspace changed during the sync")
    } else if store::is_taken(tx, unit, &moved.key, moved.urls.values().cloned().collect()).await? {
        Some("the business unit already uses that repository")
    } else {
        None
    };
    if let Some(why) = obstacle {
        return Ok(Err(refusal(tx, repository, moved, &members, why).await?));
    }
    let url = moved.url_for(&repository.url);
    let count = store::update(tx, repository, (&moved.key, url), &moved.urls).await?;
    let details = json!({ "from": repository.key, "to": moved.key, "url": url, "workspaces": count });
    Ok(Ok(Entry::new(Some(unit), Actor::System, Action::RepositoryMove, "repository", id, details)))
}

impl Move {
    fn url_for<'a>(&'a self, old: &'a str) -> &'a str {
        self.urls.get(old).map_or(old, String::as_str)
    }
}

async fn check(access: Access<'_>, path: &str) -> Result<Option<Move>, GitCredentialError> {
    let (deps, repository) = (access.deps, access.repository);
    let (unit, named) = (repository.business_unit_id, repository.api_credential_id);
    let conn = deps.db.conn().await?;
    let mut all: BTreeSet<String> =
        store::members(&conn, repository.id).await?.into_iter().map(|(_, url)| url).collect();
    all.insert(repository.url.clone());
    let mut moved = Move { key: String::new(), urls: BTreeMap::new(), keeps_credentials: true };
    for text in all {
        let Ok(old) = RepoUrl::parse(&text, LocalRepos::Refused) else { return Ok(None) };
        let Some(new) = with_path(&old, repository.forge, path) else { return Ok(None) };
        let mut credentials = Vec::new();
        for url in [&old, &new] {
            let git = uses::find(&conn, deps, unit, url).await?;
            let api = forge_apis::find(&conn, deps, unit, url, named).await?;
            credentials.push((git.map(|opened| opened.shown.id), api.map(|(opened, _)| opened.shown.id)));
        }
        moved.keeps_credentials &= credentials[0] == credentials[1];
        moved.key = repository_key(&new);
        moved.urls.insert(text, new.as_str().to_owned());
    }
    Ok((moved.key != repository.key).then_some(moved))
}

/// The URL with another repository path, in the same form. `None` if the path is not plain: it comes from a response.
fn with_path(url: &RepoUrl, forge: ForgeKind, path: &str) -> Option<RepoUrl> {
    let is_name = |segment: &str| {
        !matches!(segment, "" | "." | "..")
            && segment.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._+~".contains(&byte))
    };
    let mut old = url.path();
    if forge == ForgeKind::Forgejo {
        // Segments before the owner are the sub-path of the installation.
        old = old.rmatch_indices('/').nth(1).map_or(old, |(slash, _)| &old[slash + 1..]);
    }
    let start = url.as_str().strip_suffix(old).filter(|_| path.split('/').all(is_name))?;
    let end = old.strip_suffix(".git").map_or("", |_| ".git");
    RepoUrl::parse(&format!("{start}{path}{end}"), LocalRepos::Refused).ok()
}

async fn refusal(
    tx: &Tx<'_>,
    repository: &Repository,
    moved: &Move,
    members: &[(WorkspaceId, String)],
    why: &str,
) -> Result<String, DbError> {
    let mut updates = Vec::new();
    for (id, url) in members.iter().take(COMMANDS_MAX) {
        let workspace = lookups::argument(tx, *id).await?;
        updates.push(format!("`plumb workspace update {workspace} --repo-url {}`", moved.url_for(url)));
    }
    let updates = updates.join(", ");
    let more = match members.len().saturating_sub(COMMANDS_MAX) {
        0 => String::new(),
        count => format!(" and the same for {count} more"),
    };
    Ok(format!(
        "the repository has moved to {}, and was not followed because {why}; to follow it, run {updates}{more}, then \
         `plumb repo connect {} --git-host {}`",
        moved.key,
        moved.url_for(&repository.url),
        repository.forge
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn moved(url: &str, forge: ForgeKind, path: &str) -> Option<String> {
        with_path(&RepoUrl::parse(url, LocalRepos::Refused).unwrap(), forge, path)
            .map(|url| url.as_str().into())
    }

    #[test]
    fn a_moved_url_keeps_its_form() {
        for (forge, old, new) in [
            (ForgeKind::Github, "https://git.example/a/b", "https://git.example/c/d"),
            (ForgeKind::Github, "git@git.example:a/b.git", "git@git.example:c/d.git"),
            (
                ForgeKind::Gitlab,
                "ssh://git@git.example:2222/a/sub/b.git",
                "ssh://git@git.example:2222/c/d.git",
            ),
            (ForgeKind::Forgejo, "https://git.example/gitea/a/b.git", "https://git.example/gitea/c/d.git"),
        ] {
            assert_eq!(moved(old, forge, "c/d").as_deref(), Some(new));
        }
    }

    #[test]
    fn a_path_that_is_not_plain_is_not_followed() {
        for path in ["", "../d", "c//d", "c/d?x", "c/d;x", "c/%2e%2e"] {
            assert_eq!(moved("https://git.example/a/b", ForgeKind::Github, path), None, "{path}");
        }
    }
}
