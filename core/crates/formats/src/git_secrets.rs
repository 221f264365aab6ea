//! Decrypted Git credentials, as the executor protocol carries them.

use serde::{Deserialize, Serialize};

/// What lets Git in, in the clear. Goes into a bundle and to Git; never into a row, a log or an answer to people.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum GitSecret {
    /// Basic authentication.
    Token {
        /// What goes beside it.
        username: String,
        /// The token or password.
        token: String,
    },
    /// An SSH key.
    SshKey {
        /// In OpenSSH's own format.
        private_key: String,
        /// What the host may show.
        host_keys: Vec<String>,
    },
    /// A GitHub App.
    GithubApp(AppKey),
}

impl GitSecret {
    /// Name and token or password; `None` for what is no such pair.
    pub fn into_token(self) -> Option<(String, String)> {
        match self {
            Self::Token { username, token } => Some((username, token)),
            Self::SshKey { .. } | Self::GithubApp(_) => None,
        }
    }
}

/// A GitHub App's installation and its key.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppKey {
    /// The app.
    pub app_id: String,
    /// Its installation.
    pub installation_id: i64,
    /// The API that makes its tokens.
    pub api_url: String,
    /// RSA, in PEM.
    pub private_key: String,
}

impl std::fmt::Debug for GitSecret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Token { .. } => "Token(..)",
            Self::SshKey { .. } => "SshKey(..)",
            Self::GithubApp(_) => "GithubApp(..)",
        })
    }
}

impl std::fmt::Debug for AppKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("AppKey(..)")
    }
}

impl GitSecret {
    /// What no log may show.
    pub fn words(&self) -> &str {
        match self {
            Self::Token { token, .. } => token,
            Self::SshKey { private_key, .. } | Self::GithubApp(AppKey { private_key, .. }) => private_key,
        }
    }
}
