//! The further AWS accounts of a run.

use serde::{Deserialize, Serialize};

use super::TokenFor;

/// [`IdentityTokenRequest`](super::IdentityTokenRequest) of a run, which may name a profile or a variable.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RunTokenRequest {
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

impl RunTokenRequest {
    /// Whether the executor renews the token. A variable cannot change while its program runs, so it is renewed only if
    /// its name ends in `_FILE`, which makes it the path of a file.
    pub fn is_renewed(&self) -> bool {
        self.variable.as_ref().is_none_or(|name| name.ends_with("_FILE"))
    }
}

impl From<TokenFor> for RunTokenRequest {
    fn from(wanted: TokenFor) -> Self {
        Self { wanted: Some(wanted), ..Self::default() }
    }
}
