//! Passwords, and the SCRAM-SHA-256 verifiers that Postgres stores in their place (RFC 5802, RFC 5803).

use std::num::NonZeroU32;

use aws_lc_rs::digest::{SHA256, SHA256_OUTPUT_LEN, digest};
use aws_lc_rs::rand::{SecureRandom as _, SystemRandom};
use aws_lc_rs::{hmac, pbkdf2};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use plumbline_core::platform::secrets::SecretText;

/// The default of Postgres.
const ITERATIONS: NonZeroU32 = NonZeroU32::new(4096).expect("it is not zero");
const SALT_BYTES: usize = 16;
const PASSWORD_BYTES: usize = 24;

/// A random password of hex digits.
pub(crate) fn random_password() -> SecretText {
    let mut bytes = [0; PASSWORD_BYTES];
    SystemRandom::new().fill(&mut bytes).expect("the operating system provides random bytes");
    SecretText::new(hex::encode(bytes))
}

/// The verifier of an ASCII password; other passwords would need SASLprep. It contains no quotes.
///
/// The salt is derived from `scope`, so that setting the same password again changes nothing. A new salt would invalidate
/// the SCRAM keys with which PgBouncer opens server connections for its current clients.
pub(crate) fn verifier(password: &str, scope: &str) -> String {
    let scope = digest(&SHA256, scope.as_bytes());
    let salt = &scope.as_ref()[..SALT_BYTES];
    let mut salted = [0; SHA256_OUTPUT_LEN];
    pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, ITERATIONS, salt, password.as_bytes(), &mut salted);
    let key = hmac::Key::new(hmac::HMAC_SHA256, &salted);
    let stored_key = STANDARD.encode(digest(&SHA256, hmac::sign(&key, b"Client Key").as_ref()));
    let server_key = STANDARD.encode(hmac::sign(&key, b"Server Key"));
    format!("SCRAM-SHA-256${ITERATIONS}:{}${stored_key}:{server_key}", STANDARD.encode(salt))
}
