//! What is announced to Terraform, and which requests match it.

use std::ops::RangeInclusive;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};

use super::{TerraformConsent, TerraformLoginError, TokenRequest};
use crate::formats::digest::Sha256Digest;
use crate::formats::text::is_line;

/// The OAuth token endpoint.
pub const TOKEN_PATH: &str = "/api/oauth/token";
/// Active keys of one user in one business unit. Each key has its own rate limit.
pub(super) const KEYS_MAX: i64 = 20;

const CLIENT_ID: &str = "terraform-cli";
const CONSENT_PAGE: &str = "/terraform-login";
const PORTS: RangeInclusive<u16> = 10_000..=10_010;
const CLIENT_STATE_CHARS_MAX: usize = 255;
/// From RFC 7636.
const VERIFIER_BYTES: RangeInclusive<usize> = 43..=128;

/// The value of `login.v1` in the discovery document. The page has an absolute URL, because the browser's session
/// belongs to the public URL.
pub fn discovery(public_url: &str) -> Value {
    let page = [public_url.trim_end_matches('/'), CONSENT_PAGE].concat();
    json!({
        "client": CLIENT_ID, "grant_types": ["authz_code"], "authz": page, "token": TOKEN_PATH,
        "ports": [PORTS.start(), PORTS.end()],
    })
}

/// The PKCE challenge of a valid authorization request.
pub(super) fn check(consent: &TerraformConsent) -> Result<Sha256Digest, TerraformLoginError> {
    let require = |is_valid: bool, field, reason| {
        if is_valid { Ok(()) } else { Err(TerraformLoginError::Invalid { field, reason }) }
    };
    require(consent.client_id == CLIENT_ID, "client_id", "must be terraform-cli")?;
    require(consent.response_type == "code", "response_type", "must be code")?;
    // Compared as text, so that no URL parser can read another host into it.
    let mut announced = PORTS.map(|port| format!("http://localhost:{port}/login"));
    require(
        announced.any(|uri| uri == consent.redirect_uri),
        "redirect_uri",
        "must be http://localhost:PORT/login, with a port from 10000 to 10010",
    )?;
    require(is_line(&consent.client_state, CLIENT_STATE_CHARS_MAX), "state", "must be 1 to 255 characters")?;
    require(consent.code_challenge_method == "S256", "code_challenge_method", "must be S256")?;
    let challenge = URL_SAFE_NO_PAD.decode(&consent.code_challenge).unwrap_or_default();
    Sha256Digest::from_slice(&challenge).ok_or(TerraformLoginError::Invalid {
        field: "code_challenge",
        reason: "must be a SHA-256 digest in base64url without padding",
    })
}

/// Where the browser delivers the code of a consent that passed [`check`].
pub(super) fn redirect_url(consent: &TerraformConsent, code: &str) -> String {
    let query = url::form_urlencoded::Serializer::new(String::new())
        .append_pair("state", &consent.client_state)
        .append_pair("code", code)
        .finish();
    format!("{}?{query}", consent.redirect_uri)
}

/// Whether the request comes from the client that asked for the code. A code has one attempt, so timing reveals nothing.
pub(super) fn is_proven(request: &TokenRequest<'_>, challenge: Sha256Digest, redirect_uri: &str) -> bool {
    request.client_id == CLIENT_ID
        && request.redirect_uri == redirect_uri
        && VERIFIER_BYTES.contains(&request.code_verifier.len())
        && Sha256Digest::of(request.code_verifier.as_bytes()) == challenge
}
