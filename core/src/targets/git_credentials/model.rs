//! Git credentials as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{BusinessUnitId, GitCredentialId, WorkspaceId};
use crate::formats::text::words;
use crate::platform::secrets::SecretText;
use crate::targets::workspaces::Transport;

words! {
    /// Authentication method of the Git credential.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum GitCredentialKind {
        /// A personal access token or password, used over HTTPS.
        Token => "token",
        /// A private key, used over SSH.
        SshKey => "ssh_key",
        /// A GitHub App installation, used over HTTPS with short-lived tokens.
        GithubApp => "github_app",
    } with parse
}

impl GitCredentialKind {
    /// How Git speaks with the host.
    pub fn transport(self) -> Transport {
        match self {
            Self::Token | Self::GithubApp => Transport::Http,
            Self::SshKey => Transport::Ssh,
        }
    }
}

/// A masked secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
#[schema(as = MaskedGitSecret)]
pub struct MaskedSecret {
    /// Whether the secret is set.
    pub configured: bool,
    /// Last four characters of the secret. Absent for private keys and short secrets.
    pub masked_tail: Option<String>,
}

/// A Git credential, with its secret masked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct GitCredential {
    /// Git credential ID.
    pub id: GitCredentialId,
    /// Business unit that owns the credential.
    pub business_unit_id: BusinessUnitId,
    /// Name of the credential.
    pub name: String,
    /// Authentication method of the Git credential.
    pub kind: GitCredentialKind,
    /// The only host the credential is sent to. Includes the port if it is not the default.
    pub host: String,
    /// Path prefix of the repositories the credential applies to. Empty for all repositories on the host.
    pub path_prefix: String,
    /// Username sent with the token.
    pub username: Option<String>,
    /// The token or private key.
    pub secret: MaskedSecret,
    /// SSH public key to register with the Git host.
    pub public_key: Option<String>,
    /// Pinned SSH host keys or their fingerprints.
    pub host_keys: Vec<String>,
    /// App ID or client ID of the GitHub App.
    pub app_id: Option<String>,
    /// Installation ID of the GitHub App.
    pub installation_id: Option<i64>,
    /// URL of the GitHub API that issues installation tokens.
    pub api_url: Option<String>,
    /// Repository used in the last connection test.
    pub test_repo_url: Option<String>,
    /// Time of last use, accurate to one minute.
    pub last_used_at: Option<DateTime<Utc>>,
    /// Version, incremented on each update. Used for `ETag` and `If-Match`.
    pub version: i32,
    /// Creation time.
    pub created_at: DateTime<Utc>,
    /// Time of the last update.
    pub updated_at: DateTime<Utc>,
}

/// Request to create a Git credential.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewGitCredential {
    /// Name, 1 to 255 characters and unique in the business unit.
    pub name: String,
    /// Authentication method of the Git credential.
    pub kind: GitCredentialKind,
    /// Git host, with `:port` if the port is not the default.
    pub host: String,
    /// Path prefix of the repositories to use it for, such as `org` or `group/team`. Default: the whole host.
    #[serde(default)]
    pub path_prefix: Option<String>,
    /// For `token`: the username sent with the token. Default: the username the Git host expects for tokens.
    #[serde(default)]
    pub username: Option<String>,
    /// For `token`: the token or password.
    #[serde(default)]
    #[schema(value_type = Option<String>, format = Password)]
    pub token: Option<SecretText>,
    /// For `ssh_key`: an OpenSSH private key without a passphrase. For `github_app`: the app's PEM private key.
    #[serde(default)]
    #[schema(value_type = Option<String>, format = Password)]
    pub private_key: Option<SecretText>,
    /// For `ssh_key`: `known_hosts` lines or `SHA256:…` fingerprints. At least one is required.
    #[serde(default)]
    pub host_keys: Option<Vec<String>>,
    /// For `github_app`: the app ID or client ID.
    #[serde(default)]
    pub app_id: Option<String>,
    /// For `github_app`: the installation ID.
    #[serde(default)]
    pub installation_id: Option<i64>,
    /// For `github_app`: the GitHub API URL. Default: derived from the host.
    #[serde(default)]
    pub api_url: Option<String>,
}

/// Request to update a Git credential. Omitted fields are unchanged. The host cannot be changed.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GitCredentialChange {
    /// New name.
    #[serde(default)]
    pub name: Option<String>,
    /// New path prefix.
    #[serde(default)]
    pub path_prefix: Option<String>,
    /// New username to send with the token.
    #[serde(default)]
    pub username: Option<String>,
    /// Replaces the token.
    #[serde(default)]
    #[schema(value_type = Option<String>, format = Password)]
    pub token: Option<SecretText>,
    /// Replaces the private key.
    #[serde(default)]
    #[schema(value_type = Option<String>, format = Password)]
    pub private_key: Option<SecretText>,
    /// Replaces all host keys.
    #[serde(default)]
    pub host_keys: Option<Vec<String>>,
    /// New GitHub App ID or client ID.
    #[serde(default)]
    pub app_id: Option<String>,
    /// New GitHub App installation ID.
    #[serde(default)]
    pub installation_id: Option<i64>,
    /// New GitHub API URL. Requires `private_key` in the same request.
    #[serde(default)]
    pub api_url: Option<String>,
}

/// Request to test a Git credential.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TestGitCredential {
    /// URL of a repository the credential applies to. Default: the repository used in the last test.
    #[serde(default)]
    pub repo_url: Option<String>,
}

/// Outcome of the connection test.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TestOutcome {
    /// The repository is readable.
    Ok,
    /// The Git host or a Plumbline security rule denied access.
    Refused,
    /// The host's SSH key does not match any pinned key.
    HostKeyMismatch,
    /// The host is unreachable.
    Unreachable,
}

/// Result of a connection test task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TestResult {
    /// Outcome of the connection test.
    pub outcome: TestOutcome,
    /// Human-readable details, without secrets.
    pub detail: String,
    /// Repository that was tested.
    pub repo_url: String,
}

/// Usage of a Git credential.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct GitCredentialUsage {
    /// Number of workspaces whose repository uses the credential.
    pub workspaces_total: usize,
    /// The first 100 of those workspaces.
    pub workspaces: Vec<UsingWorkspace>,
    /// Time of last use, accurate to one minute.
    pub last_used_at: Option<DateTime<Utc>>,
}

/// A workspace whose repository uses the credential.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[expect(missing_docs, reason = "the fields are those of a workspace")]
pub struct UsingWorkspace {
    pub id: WorkspaceId,
    pub name: String,
    pub repo_url: String,
}
