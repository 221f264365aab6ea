//! Documents of the issuer, and its keys as people see them.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::IssuerKeyId;

/// What everybody may know of the issuer (OpenID Connect Discovery).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Discovery {
    /// Its name: the address below which this document lies.
    pub issuer: String,
    /// Where its keys are.
    pub jwks_uri: String,
    /// It signs nobody in: there is nothing but tokens.
    pub response_types_supported: Vec<String>,
    /// Everybody sees the same subject.
    pub subject_types_supported: Vec<String>,
    /// RSA with SHA-256.
    pub id_token_signing_alg_values_supported: Vec<String>,
    /// What tokens say.
    pub claims_supported: Vec<String>,
}

/// A public key as verifiers read it (RFC 7517). Has no field that could hold a private part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Jwk {
    /// `RSA`.
    pub kty: String,
    /// `sig`.
    #[serde(rename = "use")]
    pub usage: String,
    /// `RS256`.
    pub alg: String,
    /// Named by the header of the tokens that it signed.
    pub kid: IssuerKeyId,
    /// Modulus.
    pub n: String,
    /// Exponent.
    pub e: String,
}

/// The published keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Jwks {
    /// The one that signs, the next one, and those before it for a while.
    pub keys: Vec<Jwk>,
}

/// Lifecycle status of the signing key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum IssuerKeyStatus {
    /// Published, and becomes the signing key at the next rotation.
    Next,
    /// Currently signs tokens.
    Signing,
    /// No longer signs tokens.
    Retired,
}

/// Metadata of an OIDC issuer signing key. The private key is never returned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct IssuerKeyView {
    /// Key ID, used as the `kid` header of the tokens it signs.
    pub kid: IssuerKeyId,
    /// Lifecycle status of the signing key.
    pub status: IssuerKeyStatus,
    /// KMS key used for signing. Absent if the private key is stored encrypted in the database.
    pub kms_key: Option<String>,
    /// Time at which the key was created and published.
    pub created_at: DateTime<Utc>,
    /// Time at which the key started signing.
    pub signs_since: Option<DateTime<Utc>>,
    /// Time at which the key stopped signing.
    pub retired_at: Option<DateTime<Utc>>,
    /// Time until which the public key stays published.
    pub published_until: Option<DateTime<Utc>>,
}

/// Request to rotate the OIDC issuer's signing key.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RotateIssuerKey {
    /// Use if the old key is compromised. Unpublishes it immediately, so clouds reject its tokens once they refresh the
    /// key set, and activates the next key even if it was only just published.
    pub at_once: bool,
}

/// Result of a signing key rotation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct RotatedIssuerKey {
    /// The key that was retired.
    pub retired: Option<IssuerKeyView>,
    /// The new signing key. Absent if no key was ready; one is then created when a run next needs a token.
    pub signing: Option<IssuerKeyView>,
}
