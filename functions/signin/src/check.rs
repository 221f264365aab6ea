//! Checks provider settings, before they are saved or as they are stored. It stores nothing and does not touch the cache that sign-ins use.

use axum::extract::State;
use axum::http::{StatusCode, header};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use openidconnect::core::{CoreJsonWebKeyType, CoreProviderMetadata};
use openidconnect::{AuthType, DiscoveryError, IssuerUrl, JsonWebKey as _, UserInfoUrl};
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::identity::oidc_logins::settings::{self, Provider};
use plumbline_core::identity::oidc_logins::setup;
use plumbline_core::platform::secrets::SecretText;
use serde::Deserialize;
use serde_json::Value;
use url::{Url, form_urlencoded};

use crate::provider::{ALGORITHMS, auth_type};
use crate::web::{Web, WebError};

/// The settings to check, or only the ticket to check the stored ones.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct CheckRequest {
    ticket: SecretText,
    issuer: Option<String>,
    client_id: Option<String>,
    client_secret: Option<SecretText>,
    redirect_uri: Option<String>,
}

struct Candidate {
    issuer: String,
    client_id: String,
    /// Without it only the issuer is checked: the stored secret is never sent to another issuer or client.
    client_secret: Option<SecretText>,
    redirect_uri: String,
}

/// Responds with 204, or with a problem whose `field` names the setting to correct.
pub(crate) async fn check(
    State(deps): State<Deps>,
    Body(request): Body<CheckRequest>,
) -> Result<StatusCode, Problem> {
    if !setup::is_valid_ticket(&deps, &request.ticket).await? {
        return Err(Problem::new(
            StatusCode::FORBIDDEN,
            "oidc-check-ticket-invalid",
            "The check ticket is not valid",
            "The ticket has expired or was not issued by this installation. Start the check again.",
        ));
    }
    let candidate = match (request.issuer, request.client_id, request.redirect_uri, request.client_secret) {
        (Some(issuer), Some(client_id), Some(redirect_uri), client_secret) => {
            Candidate { issuer, client_id, client_secret, redirect_uri }
        }
        (None, None, None, None) => {
            let stored = settings::find(&deps.db.conn().await?, &deps).await?.provider;
            let Provider { issuer, client_id, client_secret, redirect_uri, .. } =
                stored.map_err(|missing| failed(ISSUER, &format!("{} is not set.", missing.join(", "))))?;
            Candidate { issuer, client_id, client_secret: Some(client_secret), redirect_uri }
        }
        _ => return Err(failed(ISSUER, "The issuer, the client ID and the redirect URI are required.")),
    };
    let web = Web::new(&deps).map_err(|error| Problem::internal(&error))?;
    let documents = discover(&web, &candidate.issuer).await.map_err(|why| failed(ISSUER, &why))?;
    let token_endpoint = token_endpoint(&web, &documents).map_err(|why| failed(ISSUER, why))?;
    if let Some(secret) = &candidate.client_secret {
        check_client(&web, token_endpoint, &auth_type(&documents), &candidate, secret).await?;
    }
    Ok(StatusCode::NO_CONTENT)
}

/// The request field that most failures concern.
const ISSUER: &str = "issuer";
const NEEDS_HTTPS: &str = "The issuer and the provider's endpoints must use HTTPS.";

fn failed(field: &str, detail: &str) -> Problem {
    Problem::new(StatusCode::UNPROCESSABLE_ENTITY, "oidc-check-failed", "The provider check failed", detail)
        .with("field", field)
}

/// Reads the discovery document and the keys, as a sign-in does.
async fn discover(web: &Web, issuer: &str) -> Result<CoreProviderMetadata, String> {
    let url = IssuerUrl::new(issuer.to_owned()).map_err(|_| "The issuer is not a URL.".to_owned())?;
    CoreProviderMetadata::discover_async(url, web).await.map_err(|error| match error {
        DiscoveryError::Request(error) => request_failure(error),
        DiscoveryError::Response(status, ..) if !status.is_success() => format!(
            "The provider responded with HTTP {} to the request for its discovery document or keys. Enter the issuer \
             without /.well-known/openid-configuration.",
            status.as_u16()
        ),
        DiscoveryError::Validation(why) => {
            format!("The issuer must match the provider's exactly, including any trailing slash: {why}.")
        }
        _ => "The provider's discovery document or keys are not valid.".to_owned(),
    })
}

fn request_failure(error: WebError) -> String {
    match error {
        WebError::Away(cause) => format!("Plumbline cannot reach the provider: {cause}."),
        WebError::TooLong => "The provider's response is too large.".into(),
        WebError::Plain => NEEDS_HTTPS.into(),
    }
}

/// The token endpoint, if the provider has everything that a sign-in needs.
fn token_endpoint<'d>(web: &Web, documents: &'d CoreProviderMetadata) -> Result<&'d Url, &'static str> {
    let token = documents.token_endpoint().ok_or("The provider has no token endpoint.")?.url();
    let userinfo = documents.userinfo_endpoint().map(UserInfoUrl::url);
    let mut endpoints = [documents.authorization_endpoint().url(), token].into_iter().chain(userinfo);
    if !endpoints.all(|url| web.may_use(url)) {
        return Err(NEEDS_HTTPS);
    }
    let algorithms = documents.id_token_signing_alg_values_supported();
    let has_key = documents.jwks().keys().iter().any(|key| *key.key_type() == CoreJsonWebKeyType::RSA);
    if !has_key || !ALGORITHMS.iter().any(|algorithm| algorithms.contains(algorithm)) {
        return Err("The provider must sign ID tokens with RS256 and publish an RSA key.");
    }
    Ok(token)
}

/// Redeems a made-up code. A provider rejects the client if the credentials are wrong, and otherwise only the code.
/// Some look at the code first, so passing does not prove that the credentials are right.
async fn check_client(
    web: &Web,
    endpoint: &Url,
    auth: &AuthType,
    candidate: &Candidate,
    secret: &SecretText,
) -> Result<(), Problem> {
    let mut request = http::Request::post(endpoint.as_str())
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        .header(header::ACCEPT, "application/json");
    let mut form = vec![
        ("grant_type", "authorization_code"),
        ("code", "plumbline-provider-check"),
        ("redirect_uri", candidate.redirect_uri.as_str()),
    ];
    if matches!(auth, AuthType::RequestBody) {
        form.extend([("client_id", candidate.client_id.as_str()), ("client_secret", secret.expose())]);
    } else {
        let encode = |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>();
        let pair = format!("{}:{}", encode(&candidate.client_id), encode(secret.expose()));
        request = request.header(header::AUTHORIZATION, format!("Basic {}", STANDARD.encode(pair)));
    }
    let body = form_urlencoded::Serializer::new(String::new()).extend_pairs(form).finish();
    let request = request.body(body.into_bytes());
    let request = request.map_err(|_| failed(ISSUER, "The provider's token endpoint is not a URL."))?;
    let response = web.send(request).await.map_err(|error| failed(ISSUER, &request_failure(error)))?;
    let body: Value = serde_json::from_slice(response.body()).unwrap_or_default();
    let is_rejected = matches!(body["error"].as_str(), Some("invalid_client" | "unauthorized_client"));
    if is_rejected || response.status() == StatusCode::UNAUTHORIZED {
        return Err(failed("client_secret", "The provider rejected this client ID and secret."));
    }
    Ok(())
}
