//! Fetching the public keys of an issuer, as `outbound` does it.
//!
//! The issuer was named by an admin, so its addresses are checked and pinned, and redirects are refused.

use std::time::Duration;

use jsonwebtoken::jwk::JwkSet;
use serde::Deserialize;
use serde_json::{Value, json};
use url::Url;

use super::store;
use crate::Deps;
use crate::platform::adapters::web::{self, Reach, WebError};
use crate::platform::tasks::{ClaimedTask, FailedAttempt};

/// Both calls.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Longest answer that is read.
const ANSWER_BYTES_MAX: usize = 256 << 10;
/// Keys that an issuer may publish at once.
const KEYS_MAX: usize = 100;

#[derive(Deserialize)]
struct Payload {
    issuer: String,
}

/// The part of an issuer's discovery document that is needed.
#[derive(Deserialize)]
struct Discovery {
    issuer: String,
    jwks_uri: String,
}

/// Fetches and keeps the keys. The result says how many there are.
#[plumbline_macros::boxed]
pub async fn fetch_keys(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let Payload { issuer } = serde_json::from_value(task.payload.clone())
        .map_err(|_| FailedAttempt::Permanent("the task payload has no issuer".into()))?;
    let address = format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'));
    let discovery: Discovery = read(deps, &address).await?;
    if discovery.issuer != issuer {
        return Err(FailedAttempt::Permanent("the OIDC discovery document is for a different issuer".into()));
    }
    let keys: Value = read(deps, &discovery.jwks_uri).await?;
    let count = serde_json::from_value::<JwkSet>(keys.clone()).map(|keys| keys.keys.len());
    // The database takes every JSON text but one with this in it.
    let is_storable = !keys.to_string().contains("\\u0000");
    match count {
        Ok(count @ 1..=KEYS_MAX) if is_storable => {
            let conn = deps.db.conn().await.map_err(|error| FailedAttempt::Retry(error.to_string()))?;
            store::fetched(&conn, &issuer, &keys)
                .await
                .map_err(|error| FailedAttempt::Retry(error.to_string()))?;
            Ok(json!({ "issuer": issuer, "keys": count }))
        }
        _ => Err(FailedAttempt::Permanent("the issuer publishes no usable signing keys".into())),
    }
}

async fn read<T: serde::de::DeserializeOwned>(deps: &Deps, address: &str) -> Result<T, FailedAttempt> {
    let failed = |error: WebError| match error {
        WebError::Refused(why) => FailedAttempt::Permanent(why),
        WebError::Unavailable(why) | WebError::Busy(why, _) => FailedAttempt::Retry(why),
    };
    let url = Url::parse(address)
        .map_err(|_| FailedAttempt::Permanent("the issuer's discovery or JWKS URL is invalid".into()))?;
    let bytes = web::get(&url, Reach::of(deps, TIMEOUT, ANSWER_BYTES_MAX)).await.map_err(failed)?;
    serde_json::from_slice(&bytes)
        .map_err(|_| FailedAttempt::Permanent(format!("the response from {address} cannot be parsed")))
}
