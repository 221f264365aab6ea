//! Tokens of the installation's own issuer, which clouds trust instead of a stored key.

use serde::{Deserialize, Serialize};

/// Whose account a token is for. Never an audience: that says the account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TokenFor {
    /// The workspace's AWS account.
    Aws,
    /// The AWS account of the workspace's or instance's cluster.
    Cluster,
    /// The workspace's Azure subscription.
    Azure,
    /// The workspace's GCP project.
    Gcp,
}

/// A token that lies in a file while plan or apply runs, renewed before it is over: the cloud's own libraries read it again
/// whenever they need to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "cloud", rename_all = "snake_case")]
pub enum TokenFile {
    /// The rest of Azure's settings is in the environment.
    Azure,
    /// Google's libraries read the rest beside it.
    Gcp {
        /// The provider of the pool that trusts the issuer, by its full name.
        workload_identity_provider: String,
        /// The service account that the phase acts as.
        client_email: String,
    },
}

impl TokenFile {
    /// Whose token it is.
    pub fn wanted(&self) -> TokenFor {
        match self {
            Self::Azure => TokenFor::Azure,
            Self::Gcp { .. } => TokenFor::Gcp,
        }
    }
}

/// `POST identity-token`. Only a run can name a profile or a variable.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct IdentityTokenRequest {
    /// The kind of account.
    #[serde(rename = "for", skip_serializing_if = "Option::is_none")]
    pub wanted: Option<TokenFor>,
    /// Instead of an account, one of the workspace's identity token variables.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variable: Option<String>,
    /// Selects the account of this profile instead of the workspace's own AWS account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub aws_profile: Option<String>,
}

impl IdentityTokenRequest {
    /// Whether the executor renews the token. A variable cannot change while its program runs, so it is renewed only if
    /// its name ends in `_FILE`, which makes it the path of a file.
    pub fn is_renewed(&self) -> bool {
        self.variable.as_ref().is_none_or(|name| name.ends_with("_FILE"))
    }
}

impl From<TokenFor> for IdentityTokenRequest {
    fn from(wanted: TokenFor) -> Self {
        Self { wanted: Some(wanted), ..Self::default() }
    }
}

/// The answer.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IdentityToken {
    /// A JWT.
    pub token: String,
    /// How long it is good for from now.
    pub expires_in_seconds: u64,
}

impl std::fmt::Debug for IdentityToken {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("IdentityToken")
            .field("expires_in_seconds", &self.expires_in_seconds)
            .finish_non_exhaustive()
    }
}
