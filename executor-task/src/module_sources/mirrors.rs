//! Clones a module's repository as the supervisor, with the credential that covers its URL.

use std::path::Path;

use plumbline_formats::git_access::places::{Place, best};
use plumbline_formats::protocol::module_credentials::{ModuleCredential, ModuleCredentialRequest};
use plumbline_formats::protocol::{GitCredential, Source};
use plumbline_formats::repositories::{LocalRepos, RepoUrl, Transport};
use tempfile::TempDir;
use url::Url;

use super::failures;
use crate::error::StepError;
use crate::git;
use crate::git_access::terms;
use crate::logs::Log;
use crate::session::Session;

/// A bare clone that belongs to the child. It is deleted when dropped.
pub(super) struct Mirror(TempDir);

impl Mirror {
    pub(super) fn path(&self) -> &Path {
        self.0.path()
    }
}

/// `None` if no credential covers the URL.
pub(super) async fn mirror(session: &Session, log: &Log, url: &str) -> Result<Option<Mirror>, StepError> {
    let Ok(repository) = RepoUrl::parse(url, LocalRepos::Refused) else { return Ok(None) };
    let own = &session.bundle.source;
    for candidate in candidates(repository, &own.repo_url) {
        let Some(place) = Place::of(&candidate) else { continue };
        let Some(credential) = find_credential(session, &candidate, &place).await? else { continue };
        session.secrets.add([credential.secret.words()]);
        let source =
            Source { repo_url: candidate.as_str().to_owned(), credentials: vec![credential], ..own.clone() };
        let failed = || StepError::machine("failed to create a module's mirror");
        let directory = tempfile::Builder::new().prefix("git-mirror-").tempdir_in(&session.layout.given);
        let directory = directory.map_err(failed())?;
        git::clone_bare(session, log, &source, directory.path())
            .await
            .map_err(|error| error.reworded(|cause| failures::with_credential(&candidate, &place, &cause)))?;
        // The supervisor runs no Git in it from here on.
        session.isolation.give(directory.path()).map_err(failed())?;
        return Ok(Some(Mirror(directory)));
    }
    Ok(None)
}

/// The URL and, for SSH, the same repository over HTTPS. The workspace's own host keeps its scheme and port.
fn candidates(repository: RepoUrl, own: &str) -> Vec<RepoUrl> {
    let place = Place::of(&repository).filter(|place| place.transport == Transport::Ssh);
    let over_https = place.and_then(|place| {
        let host = Url::parse(&format!("https://{}", place.host)).ok()?.host_str()?.to_owned();
        let own = Url::parse(own)
            .ok()
            .filter(|own| own.scheme().starts_with("http") && own.host_str() == Some(&host));
        let origin = own.map_or_else(|| format!("https://{host}"), |own| own.origin().ascii_serialization());
        RepoUrl::parse(&format!("{origin}/{}", repository.path()), LocalRepos::Refused).ok()
    });
    [repository].into_iter().chain(over_https).collect()
}

/// The control plane selects the credential and records its use. An apply has only those in the bundle.
async fn find_credential(
    session: &Session,
    repository: &RepoUrl,
    place: &Place,
) -> Result<Option<GitCredential>, StepError> {
    let own = &session.bundle.source;
    if !place.is_encrypted && !own.allow_private_addresses {
        return Ok(None);
    }
    let request = ModuleCredentialRequest { repo_url: repository.as_str().to_owned() };
    let ModuleCredential { credential: served } =
        session.callback.post("module-credential", &request).await?;
    Ok(best(own.credentials.iter().chain(&served), place, terms).cloned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_ssh_url_is_also_tried_over_https_and_only_on_its_own_host() {
        let tried = |url: &str, own: &str| {
            let all = candidates(RepoUrl::parse(url, LocalRepos::Refused).unwrap(), own);
            assert_eq!(all[0].as_str(), url);
            all.get(1).map(|other| other.as_str().to_owned())
        };
        let own = "https://a.example:8443/org/infra.git";
        assert_eq!(tried("git@a.example:org/m.git", own).unwrap(), "https://a.example:8443/org/m.git");
        assert_eq!(tried("ssh://git@b.example:2222/org/m.git", own).unwrap(), "https://b.example/org/m.git");
        assert_eq!(
            tried("ssh://git@a.example/m", "ssh://git@a.example:2222/x").unwrap(),
            "https://a.example/m"
        );
        assert_eq!(tried("https://b.example/org/m.git", own), None);
    }
}
