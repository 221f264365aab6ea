//! Signed permissions to write one staging object through the API, in place of a presigned URL.

use std::time::Duration;

use chrono::Utc;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;

use crate::platform::secrets::{Domain, Keyring, SealError};

/// A token for this object key that expires after `age`. It is safe in a URL path.
pub(crate) fn sign(keys: &Keyring, object: &str, age: Duration) -> Result<String, SealError> {
    let expires_at = Utc::now().timestamp().saturating_add_unsigned(age.as_secs());
    let mut bytes = [expires_at.to_be_bytes().as_slice(), object.as_bytes()].concat();
    let signature = mac(keys.key(Domain::Sessions).map_err(SealError::Key)?, &bytes).finalize().into_bytes();
    bytes.extend_from_slice(&signature);
    Ok(hex::encode(bytes))
}

/// The object key. `None` if the token has expired or this installation did not sign it.
pub fn verify(keys: &Keyring, token: &str) -> Option<String> {
    let bytes = hex::decode(token).ok()?;
    let (signed, signature) = bytes.split_last_chunk::<32>()?;
    keys.every_key(Domain::Sessions).ok()?.find(|key| mac(key, signed).verify_slice(signature).is_ok())?;
    let (expires_at, object) = signed.split_first_chunk::<8>()?;
    String::from_utf8(object.to_vec())
        .ok()
        .filter(|_| Utc::now().timestamp() < i64::from_be_bytes(*expires_at))
}

fn mac(key: &[u8; 32], bytes: &[u8]) -> Hmac<Sha256> {
    let mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes a key of any length");
    // The key also signs refresh tokens and log tokens.
    mac.chain_update(b"plumbline staging token 1\n").chain_update(bytes)
}
