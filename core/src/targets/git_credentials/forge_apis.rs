//! Selects the credential for a forge's API, and pauses it while the forge's rate limit is reached.

use std::time::Duration;

use super::uses::{self, Opened};
use super::{GitCredential, GitCredentialError, Place, store};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, GitCredentialId};
use crate::formats::repositories::{LocalRepos, RepoUrl, Transport};
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Query};

/// The credential for the API of a repository's forge, and the repository's HTTP(S) URL at the credential's host.
pub(crate) async fn find(
    query: &impl Query,
    deps: &Deps,
    unit: BusinessUnitId,
    repository: &RepoUrl,
    named: Option<GitCredentialId>,
) -> Result<Option<(Opened, RepoUrl)>, GitCredentialError> {
    let opened = match (named, web_url(repository, None)) {
        (Some(id), _) => uses::open_one(query, deps, unit, id).await?,
        (None, Some(url)) => uses::find(query, deps, unit, &url).await?,
        (None, None) => None,
    };
    Ok(opened.and_then(|opened| url_for(deps, &opened.shown, repository).map(|url| (opened, url))))
}

/// Whether the unit has this credential, and it may be sent to the repository's forge.
pub(crate) async fn can_serve(
    query: &impl Query,
    deps: &Deps,
    unit: BusinessUnitId,
    repository: &RepoUrl,
    id: GitCredentialId,
) -> Result<bool, DbError> {
    let found = store::find(query, Scope::One(unit), id).await?;
    Ok(found.is_some_and(|stored| url_for(deps, &stored.shown, repository).is_some()))
}

/// How much longer the credential must not be used for API calls.
pub(crate) async fn paused_for(query: &impl Query, id: GitCredentialId) -> Result<Option<Duration>, DbError> {
    Ok(store::paused_seconds(query, id).await?.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok()))
}

pub(crate) async fn pause(query: &impl Query, id: GitCredentialId, time: Duration) -> Result<(), DbError> {
    store::pause(query, id, time.as_secs_f64()).await
}

/// `None` if the credential is for another host, is an SSH key, or would be sent unencrypted.
fn url_for(deps: &Deps, credential: &GitCredential, repository: &RepoUrl) -> Option<RepoUrl> {
    let url = web_url(repository, Some(&credential.host))?;
    let place = Place::of(&url)?;
    let fits = credential.kind.transport() == Transport::Http
        && place.host == credential.host
        && url.endpoint()?.0 == repository.endpoint()?.0;
    (fits && uses::is_safe(deps, &place)).then_some(url)
}

/// An SSH URL has no HTTPS port, so the credential's host supplies it.
fn web_url(repository: &RepoUrl, host: Option<&str>) -> Option<RepoUrl> {
    if repository.transport() == Transport::Http {
        return Some(repository.clone());
    }
    let host = host.unwrap_or(repository.endpoint()?.0);
    RepoUrl::parse(&format!("https://{host}/{}", repository.path()), LocalRepos::Refused).ok()
}
