//! The messages of `terraform login`. Those with a secret have no `Debug`.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::ApiKeyId;

/// A user's consent to `terraform login`: the parameters of Terraform's authorization request.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TerraformConsent {
    /// Must be `terraform-cli`.
    pub client_id: String,
    /// Must be `code`.
    pub response_type: String,
    /// `http://localhost:PORT/login`, with a port from 10000 to 10010.
    pub redirect_uri: String,
    /// Returned to Terraform unchanged. 1 to 255 characters.
    #[serde(rename = "state")]
    pub client_state: String,
    /// SHA-256 digest of the PKCE verifier, in base64url without padding.
    pub code_challenge: String,
    /// Must be `S256`.
    pub code_challenge_method: String,
}

/// The URL at which the browser completes `terraform login`.
#[derive(Serialize, utoipa::ToSchema)]
pub struct TerraformRedirect {
    /// Terraform's loopback URL, with a one-time code that is valid for five minutes.
    #[schema(format = Password)]
    pub redirect_url: String,
}

/// An active API key that `terraform login` created.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct TerraformLogin {
    /// API key ID.
    pub id: ApiKeyId,
    /// Slug of the key's business unit.
    pub business_unit: String,
    /// First characters of the token, to help identify it.
    pub token_prefix: String,
    /// Creation time.
    pub created_at: DateTime<Utc>,
    /// Time of last use, accurate to one minute.
    pub last_used_at: Option<DateTime<Utc>>,
    /// Time at which the key expires.
    pub expires_at: DateTime<Utc>,
}

/// The parameters of an OAuth token request that identify the grant.
pub struct TokenRequest<'a> {
    /// The client that the code was issued to.
    pub client_id: &'a str,
    /// The one-time code.
    pub code: &'a str,
    /// The PKCE verifier.
    pub code_verifier: &'a str,
    /// The URL that the code was sent to.
    pub redirect_uri: &'a str,
}
