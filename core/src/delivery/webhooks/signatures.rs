//! Verifies that a delivery comes from a sender who knows the business unit's webhook secret.
//!
//! Only one proof is checked per request, so a wrong signature is never rescued by another header.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::{Digest as _, Sha256};
use subtle::ConstantTimeEq as _;

use super::RawDelivery;
use crate::formats::forges::ForgeKind;

/// How far a signed timestamp may differ from the current time, in either direction.
const TIMESTAMP_SKEW_SECONDS_MAX: u64 = 300;

/// Whether the delivery is authentic. `now_seconds` is the Unix time. Comparisons take constant time.
pub(crate) fn verify(delivery: &RawDelivery<'_>, secret: &str, now_seconds: i64) -> bool {
    let is_valid_hex = |signature: &[u8]| {
        let mac = mac(secret.as_bytes(), &[delivery.body]);
        hex::decode(signature).is_ok_and(|signature| mac.verify_slice(&signature).is_ok())
    };
    match delivery.forge {
        ForgeKind::Github => delivery
            .header(&["x-hub-signature-256"])
            .and_then(|header| header.strip_prefix(b"sha256="))
            .is_some_and(is_valid_hex),
        ForgeKind::Forgejo => {
            delivery.header(&["x-forgejo-signature", "x-gitea-signature"]).is_some_and(is_valid_hex)
        }
        ForgeKind::Gitlab => match delivery.header(&["webhook-signature"]) {
            Some(signatures) => verify_standard(delivery, signatures, secret, now_seconds).unwrap_or(false),
            // Comparing digests hides the length of the secret.
            None => delivery.header(&["x-gitlab-token"]).is_some_and(|token| {
                bool::from(Sha256::digest(token)[..].ct_eq(&Sha256::digest(secret)[..]))
            }),
        },
        ForgeKind::None => false,
    }
}

/// Verifies a Standard Webhooks signature. `None` if a header or the secret is malformed.
fn verify_standard(
    delivery: &RawDelivery<'_>,
    signatures: &[u8],
    secret: &str,
    now_seconds: i64,
) -> Option<bool> {
    let id = delivery.header(&["webhook-id"])?;
    let timestamp = delivery.header(&["webhook-timestamp"])?;
    let signed_seconds: i64 = str::from_utf8(timestamp).ok()?.parse().ok()?;
    let key = match secret.strip_prefix("whsec_") {
        Some(encoded) => STANDARD.decode(encoded).ok()?,
        None => secret.as_bytes().to_vec(),
    };
    let mac = mac(&key, &[id, b".", timestamp, b".", delivery.body]);
    // The sender lists several signatures while it rotates its key.
    let is_signed = signatures
        .split(|byte| *byte == b' ')
        .filter_map(|entry| STANDARD.decode(entry.strip_prefix(b"v1,")?).ok())
        .any(|signature| mac.clone().verify_slice(&signature).is_ok());
    Some(is_signed && now_seconds.abs_diff(signed_seconds) <= TIMESTAMP_SKEW_SECONDS_MAX)
}

fn mac(key: &[u8], parts: &[&[u8]]) -> Hmac<Sha256> {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes keys of any length");
    for part in parts {
        mac.update(part);
    }
    mac
}
