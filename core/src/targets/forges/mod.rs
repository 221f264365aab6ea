//! Clients for the APIs of GitHub, Forgejo or Gitea, and GitLab, behind one port.
//!
//! The API's address is derived from the credential and the repository, never from a payload or a response.

#[cfg(feature = "store")]
mod address;
#[cfg(feature = "store")]
mod failures;
#[cfg(feature = "store")]
mod forgejo;
#[cfg(feature = "store")]
mod github;
#[cfg(feature = "store")]
mod gitlab;
#[cfg(feature = "store")]
mod http;
mod model;
#[cfg(feature = "store")]
mod obstacles;
#[cfg(feature = "store")]
mod port;
#[cfg(feature = "store")]
mod wire;

pub use model::{Account, Comment, CommitStatus, ForgePullRequest, StatusState};
pub use model::{ForgeReview, MergeProgress, PastStatus};
#[cfg(feature = "store")]
pub use port::{Forge, ForgeError, Identity, Listing, Quota};

/// A client for the repository at `url`, an HTTP(S) URL on the credential's host.
///
/// Use it for one task: it pins the host's addresses, and a GitHub App's token expires after an hour.
#[cfg(feature = "store")]
pub async fn connect(
    deps: &crate::Deps,
    kind: crate::formats::forges::ForgeKind,
    url: &crate::formats::repositories::RepoUrl,
    secret: &crate::formats::git_secrets::GitSecret,
) -> Result<Box<dyn Forge>, ForgeError> {
    use crate::formats::forges::ForgeKind;
    use crate::formats::git_secrets::GitSecret;

    let refused = |why: &str| ForgeError::Refused(why.to_owned());
    let forge: Box<dyn Forge> = match (kind, secret) {
        (ForgeKind::None, _) => return Err(refused("the repository has no Git host, and therefore no API")),
        (_, GitSecret::SshKey { .. }) => {
            return Err(refused(
                "an SSH key cannot call the Git host's API; add a token for this repository",
            ));
        }
        (ForgeKind::Forgejo | ForgeKind::Gitlab, GitSecret::GithubApp(_)) => {
            return Err(refused("a GitHub App works only with GitHub; add a token for this repository"));
        }
        (ForgeKind::Github, GitSecret::GithubApp(app)) => {
            Box::new(github::Github::with_app(deps, url, app).await?)
        }
        (ForgeKind::Github, GitSecret::Token { token, .. }) => {
            Box::new(github::Github::with_token(deps, url, token).await?)
        }
        (ForgeKind::Forgejo, GitSecret::Token { token, .. }) => {
            Box::new(forgejo::Forgejo::connect(deps, url, token).await?)
        }
        (ForgeKind::Gitlab, GitSecret::Token { token, .. }) => {
            Box::new(gitlab::Gitlab::connect(deps, url, token).await?)
        }
    };
    Ok(forge)
}
