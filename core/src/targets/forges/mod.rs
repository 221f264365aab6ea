//! Clients for the APIs of GitHub, Forgejo or Gitea, and GitLab, behind one port.
//!
//! The API's address is derived from the credential and the repository, never from a payload or a response.

mod model;
#[cfg(feature = "store")]
mod port;

pub use model::{Account, Comment, CommitStatus, ForgePullRequest, StatusState};
#[cfg(feature = "store")]
pub use port::{Forge, ForgeError};

/// A client for the repository at `url`, an HTTP(S) URL on the credential's host.
#[cfg(feature = "store")]
pub async fn connect(
    deps: &crate::Deps,
    kind: crate::formats::forges::ForgeKind,
    url: &crate::formats::repositories::RepoUrl,
    secret: &crate::formats::git_secrets::GitSecret,
) -> Result<Box<dyn Forge>, ForgeError> {
    todo!()
}
