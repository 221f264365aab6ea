//! The Git credentials that a run in an agent pool gets: the one that its repository selects, and those that the pool
//! lists. Whoever holds a pool token can read them, so a GitHub App's key is replaced by a read-only token.

use super::app_tokens::{self, AppTokenError, InstallationToken};
use super::places::{self, Place};
use super::uses::{self, Opened};
use super::{GitSecret, store};
use crate::Deps;
use crate::formats::ids::{GitCredentialId, RunId};
use crate::formats::protocol::Source;
use crate::platform::db::{DbError, Query};
use crate::targets::workspaces::{RepoUrl, Transport};

/// What a run's pool lists.
pub(crate) struct Allowance {
    pub(super) pool: String,
    pub(super) names: Vec<String>,
}

impl Allowance {
    /// `None` if the run has no pool.
    pub(crate) async fn of_run(query: &impl Query, run: RunId) -> Result<Option<Self>, DbError> {
        store::find_allowance(query, run).await
    }

    /// Limits a source to the allowed credentials. `all` is what [`uses::find_for_run`] returned for it.
    pub(crate) fn restrict(&self, deps: &Deps, source: &mut Source, all: &mut Vec<Opened>) {
        let own = place_of(deps, &source.repo_url)
            .and_then(|place| places::best(all.iter(), &place, |one| uses::terms(&one.shown)))
            .map(|own| own.shown.id);
        all.retain(|one| self.allows(one, own));
        source.credentials = all.iter().cloned().map(Into::into).collect();
    }

    /// Why a run of the repository `repo_url` does not get this credential.
    pub(crate) async fn refusal(
        &self,
        query: &impl Query,
        deps: &Deps,
        repo_url: &str,
        wanted: &Opened,
    ) -> Result<Option<String>, DbError> {
        let mut own = None;
        if let Some(place) = place_of(deps, repo_url) {
            let all =
                uses::of_host(query, wanted.shown.business_unit_id, place.transport, &place.host).await?;
            own = places::best(all, &place, |one| uses::terms(&one.shown)).map(|own| own.shown.id);
        }
        let (pool, name) = (&self.pool, &wanted.shown.name);
        Ok((!self.allows(wanted, own)).then(|| {
            let names = [self.names.as_slice(), std::slice::from_ref(name)].concat().join(",");
            format!(
                "the agent pool {pool} may not use the Git credential {name}; an admin can allow it with `plumb pool \
                 update {pool} --git-credentials '{names}'`"
            )
        }))
    }

    fn allows(&self, credential: &Opened, own: Option<GitCredentialId>) -> bool {
        own == Some(credential.shown.id) || self.names.contains(&credential.shown.name)
    }
}

/// Whether [`replace_app_keys`] has anything to replace.
pub(crate) fn has_app_key(source: &Source) -> bool {
    source.credentials.iter().any(|one| matches!(one.secret, GitSecret::GithubApp(_)))
}

/// Replaces each App's key by a new token, which lasts an hour. An App that fails is dropped, unless the repository itself
/// needs it. This calls the forge, so the caller holds no connection.
pub(crate) async fn replace_app_keys(deps: &Deps, source: &mut Source) -> Result<(), AppTokenError> {
    let own_prefix = place_of(deps, &source.repo_url)
        .and_then(|place| {
            places::best(&source.credentials, &place, |one| {
                (Transport::Http, one.host.as_str(), one.path_prefix.as_str())
            })
        })
        .map(|own| own.path_prefix.clone());
    for mut credential in std::mem::take(&mut source.credentials) {
        if let GitSecret::GithubApp(app) = &credential.secret {
            let minted = app_tokens::mint(app, deps.allow_private_addresses, &deps.private_networks).await;
            match minted {
                Ok(token) => credential.secret = login(token),
                Err(error) if own_prefix.as_ref() == Some(&credential.path_prefix) => return Err(error),
                Err(error) => {
                    tracing::warn!(%error, "failed to create a GitHub App's token for submodules");
                    continue;
                }
            }
        }
        source.credentials.push(credential);
    }
    Ok(())
}

/// The same for a secret that is used at once, so a recent token is enough.
pub(crate) async fn replace_app_key(deps: &Deps, secret: &mut GitSecret) -> Result<(), AppTokenError> {
    if let GitSecret::GithubApp(app) = secret {
        let token =
            app_tokens::reuse_or_mint(app, deps.allow_private_addresses, &deps.private_networks).await?;
        *secret = login(token);
    }
    Ok(())
}

fn login(token: InstallationToken) -> GitSecret {
    GitSecret::Token { username: app_tokens::USERNAME.into(), token: token.into_text() }
}

fn place_of(deps: &Deps, repo_url: &str) -> Option<Place> {
    Place::of(&RepoUrl::parse(repo_url, deps.local_repos()).ok()?)
}
