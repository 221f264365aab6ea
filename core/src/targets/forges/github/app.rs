//! Installation tokens for GitHub's API, each limited to one purpose. Those that can write cover one repository.
//!
//! GitHub refuses to mint a token if the App lacks any requested permission. Optional permissions therefore get their own
//! tokens, minted when they are needed.

use serde::Deserialize;
use serde_json::{Value, json};

use crate::formats::git_secrets::AppKey;
use crate::platform::secrets::SecretText;
use crate::targets::forges::http::Http;
use crate::targets::forges::{ForgeError, wire};
use crate::targets::git_credentials::app_tokens::{self, cache};

/// Permission names with their access levels.
pub(super) type Permissions = &'static [(&'static str, &'static str)];

/// Required: pull requests, reviews, comments and commit statuses.
pub(super) const REPORTING: Permissions = &[("pull_requests", "write"), ("statuses", "write")];
/// Needed only to apply before merge.
pub(super) const CHECKS: Permissions = &[("checks", "read")];
/// Needed only to apply before merge after a workflow has failed and then run again.
pub(super) const ACTIONS: Permissions = &[("actions", "read")];
/// GitHub lists a reaction to a pull request's comment under this permission alone.
pub(super) const REACTING: Permissions = &[("issues", "write"), ("pull_requests", "write")];
/// Needed only to merge automatically.
pub(super) const MERGING: Permissions = &[("contents", "write"), ("pull_requests", "write")];
/// Needed only to apply before merge: a branch and its protection are part of the contents.
pub(super) const RULES: Permissions = &[("contents", "read"), ("pull_requests", "read")];
/// Polls of all repositories share one token.
const POLLING: Permissions = &[("pull_requests", "read")];
/// Needed only to register the webhook.
pub(super) const HOOKS: Permissions = &[("repository_hooks", "write")];

/// A GitHub App's installation on one repository.
pub(super) struct Installation {
    pub app: AppKey,
    /// The repository's name, without its owner.
    pub repository_name: String,
}

#[derive(Deserialize)]
struct Minted {
    token: SecretText,
}

impl Installation {
    /// A client that shares the connections of `http` and has exactly these permissions on the repository.
    pub(super) async fn client(&self, http: &Http, permissions: Permissions) -> Result<Http, ForgeError> {
        self.reuse_or_mint(http, json!({ "repositories": [self.repository_name] }), permissions).await
    }

    /// A client that can read the pull requests of all repositories of the installation, whatever their names.
    pub(super) async fn polling_client(&self, http: &Http) -> Result<Http, ForgeError> {
        self.reuse_or_mint(http, json!({}), POLLING).await
    }

    async fn reuse_or_mint(
        &self,
        http: &Http,
        mut body: Value,
        permissions: Permissions,
    ) -> Result<Http, ForgeError> {
        body["permissions"] = permissions.iter().copied().collect();
        let (installation, scope) = (cache::Installation::of(&self.app), body.to_string());
        if let Some(cached) = installation.find(&scope) {
            return Ok(http.with_minted(cached));
        }
        let jwt = app_tokens::app_jwt(&self.app).map_err(|error| ForgeError::Refused(error.to_string()))?;
        let as_app = http.with_token(jwt.into());
        let path = format!("/app/installations/{}/access_tokens", self.app.installation_id);
        match as_app.create::<Minted>(&path, body).await {
            Ok(minted) => Ok(http.with_minted(installation.keep(&scope, minted.token.expose().to_owned()))),
            Err(ForgeError::Refused(why) | ForgeError::NotFound(why)) => {
                let needed: Vec<String> =
                    permissions.iter().map(|(name, level)| format!("{name}: {level}")).collect();
                Err(ForgeError::Refused(format!(
                    "the GitHub App needs a valid app ID, installation ID and private key, access to the repository, \
                     and these permissions: {}. {why}",
                    needed.join(", ")
                )))
            }
            Err(error) => Err(error),
        }
    }

    /// Whether `app` is this App. A credential holds either the app ID or the client ID.
    pub(super) fn is(&self, app: &wire::App) -> bool {
        self.app.app_id.parse::<i64>().ok() == Some(app.id)
            || app.client_id.as_ref() == Some(&self.app.app_id)
    }
}
