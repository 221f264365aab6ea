//! Exchanges the attempt's identity token for an Azure or Google access token. Errors never contain a token.

use std::time::Duration;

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
const GOOGLE_SCOPE: &str = "https://www.googleapis.com/auth/cloud-platform";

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
    let request = client(impersonation_url)?
        .post(impersonation_url)
        .bearer_auth(&federated)
        .json(&json!({ "scope": [GOOGLE_SCOPE] }));
    request_token("Google IAM", request, &federated, "accessToken").await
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
