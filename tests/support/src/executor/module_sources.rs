//! Credentials for private modules.

use axum::Json;
use axum::extract::State;
use plumbline_core::formats::git_access::places::{Place, best};
use plumbline_core::formats::protocol::module_credentials::{ModuleCredential, ModuleCredentialRequest};
use plumbline_core::formats::repositories::{LocalRepos, RepoUrl, Transport};
use plumbline_core::targets::git_credentials::GitSecret;

use super::fake_callback::FakeCallback;

/// The route of [`FakeCallback`].
pub(super) async fn module_credential(
    State(fake): State<FakeCallback>,
    Json(request): Json<ModuleCredentialRequest>,
) -> Json<ModuleCredential> {
    let place = Place::of(&RepoUrl::parse(&request.repo_url, LocalRepos::Refused).unwrap()).unwrap();
    let all = fake.module_credentials.lock().unwrap().clone();
    let credential = best(all, &place, |one| {
        let is_key = matches!(one.secret, GitSecret::SshKey { .. });
        (if is_key { Transport::Ssh } else { Transport::Http }, &one.host, &one.path_prefix)
    });
    Json(ModuleCredential { credential })
}
