//! Exchanges the attempt's identity token, or a stored credential, for an Azure or Google access token. Errors never contain a token.

use std::time::Duration;

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{RSA_PKCS1_SHA256, RsaKeyPair};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use chrono::Utc;
use plumbline_formats::protocol::TokenFor;
use plumbline_formats::text::truncate;
use plumbline_state_proxy::is_passing;
use reqwest::RequestBuilder;
use reqwest::header::CONTENT_TYPE;
use serde_json::{Value, json};

use crate::callback::{Callback, client};
use crate::error::StepError;
use crate::identity_tokens;

const TIMEOUT: Duration = Duration::from_secs(30);
/// Longest part of a cloud's error message that is reported.
const REASON_CHARS_MAX: usize = 400;
/// The Cloud Asset API accepts no narrower scope.
pub(crate) const GOOGLE_SCOPE: &str = "https://www.googleapis.com/auth/cloud-platform";
const GOOGLE_AUDIENCE: &str = "https://oauth2.googleapis.com/token";
const ASSERTION_SECONDS: i64 = 300;
const CLOCK_SKEW_SECONDS: i64 = 30;

/// An access token of an Azure application, by the client credentials grant with a client assertion.
pub(crate) async fn azure(
    callback: &Callback,
    exchange_url: &str,
    client_id: &str,
    scope: &str,
) -> Result<String, StepError> {
    let assertion = identity_tokens::fetch(callback, TokenFor::Azure).await?.token;
    let fields = [
        ("grant_type", "client_credentials"),
        ("client_id", client_id),
        ("scope", scope),
        ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"),
        ("client_assertion", assertion.as_str()),
    ];
    request_token("Microsoft Entra ID", form(exchange_url, &fields)?, &assertion, "access_token").await
}

/// An access token of a Google service account, by a token exchange and impersonation.
pub(crate) async fn google(
    callback: &Callback,
    exchange_url: &str,
    audience: &str,
    impersonation_url: &str,
    scopes: &[&str],
) -> Result<String, StepError> {
    let subject = identity_tokens::fetch(callback, TokenFor::Gcp).await?.token;
    let fields = [
        ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
        ("audience", audience),
        ("scope", GOOGLE_SCOPE),
        ("requested_token_type", "urn:ietf:params:oauth:token-type:access_token"),
        ("subject_token_type", "urn:ietf:params:oauth:token-type:jwt"),
        ("subject_token", subject.as_str()),
    ];
    let federated =
        request_token("Google STS", form(exchange_url, &fields)?, &subject, "access_token").await?;
    impersonate(impersonation_url, &federated, scopes).await
}

/// An access token of a Google service account, for the holder of `token`.
pub(crate) async fn impersonate(url: &str, token: &str, scopes: &[&str]) -> Result<String, StepError> {
    let request = client(url)?.post(url).bearer_auth(token).json(&json!({ "scope": scopes }));
    request_token("Google IAM", request, token, "accessToken").await
}

/// An access token of an Azure application, by the client credentials grant with a client secret.
pub(crate) async fn azure_with_secret(
    url: &str,
    client_id: &str,
    secret: &str,
    scope: &str,
) -> Result<String, StepError> {
    let fields = [
        ("grant_type", "client_credentials"),
        ("client_id", client_id),
        ("client_secret", secret),
        ("scope", scope),
    ];
    request_token("Microsoft Entra ID", form(url, &fields)?, secret, "access_token").await
}

/// An access token of a Google service account, by a JWT that is signed with its JSON key.
pub(crate) async fn google_with_key(url: &str, key: &str, scopes: &[&str]) -> Result<String, StepError> {
    let assertion = sign_assertion(key, scopes).ok_or_else(|| {
        StepError::Permanent("the GCP key is not a valid RSA service account key; replace it".into())
    })?;
    let fields =
        [("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"), ("assertion", assertion.as_str())];
    request_token("Google OAuth", form(url, &fields)?, &assertion, "access_token").await
}

fn sign_assertion(key: &str, scopes: &[&str]) -> Option<String> {
    let key: Value = serde_json::from_str(key).ok()?;
    let lines = key["private_key"].as_str()?.lines().map(str::trim);
    let der = STANDARD.decode(String::from_iter(lines.filter(|line| !line.starts_with("-----")))).ok()?;
    let signer = RsaKeyPair::from_pkcs8(&der).ok()?;
    let now = Utc::now().timestamp();
    let header = json!({ "alg": "RS256", "typ": "JWT", "kid": key["private_key_id"] });
    let claims = json!({
        "iss": key["client_email"], "scope": scopes.join(" "), "aud": GOOGLE_AUDIENCE,
        "iat": now - CLOCK_SKEW_SECONDS, "exp": now + ASSERTION_SECONDS,
    });
    let message = [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let mut signature = vec![0; signer.public_modulus_len()];
    signer.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), message.as_bytes(), &mut signature).ok()?;
    Some(format!("{message}.{}", URL_SAFE_NO_PAD.encode(signature)))
}

fn form(url: &str, fields: &[(&str, &str)]) -> Result<RequestBuilder, StepError> {
    let body = url::form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish();
    Ok(client(url)?.post(url).header(CONTENT_TYPE, "application/x-www-form-urlencoded").body(body))
}

/// Sends a request that carries the token `presented`, and returns the token in `field` of the response.
async fn request_token(
    service: &str,
    request: RequestBuilder,
    presented: &str,
    field: &str,
) -> Result<String, StepError> {
    let unreachable = |error: reqwest::Error| {
        StepError::Transient(format!("failed to reach {service}: {}", error.without_url()))
    };
    let response = request.timeout(TIMEOUT).send().await.map_err(unreachable)?;
    let status = response.status();
    let body = response.bytes().await.map_err(unreachable)?;
    let body: Value = serde_json::from_slice(&body).unwrap_or_default();
    if status.is_success() {
        let token = body[field].as_str().map(str::to_owned);
        return token.ok_or_else(|| StepError::Transient(format!("{service} returned no access token")));
    }
    let reason = [&body["error_description"], &body["error"]["message"], &body["error"]]
        .into_iter()
        .find_map(|text| text.as_str()?.lines().next())
        .unwrap_or("no reason given");
    let reason = truncate(&reason.replace(presented, "***"), REASON_CHARS_MAX);
    let message = format!("{service} rejected the token request with {status}: {reason}");
    Err(if is_passing(status) { StepError::Transient(message) } else { StepError::Permanent(message) })
}
