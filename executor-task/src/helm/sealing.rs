//! Encrypts the part of a plan file that holds rendered objects, in which a chart may have put secret variables.
//!
//! The key is derived from those variables and from a secret of the run that the control plane supplies. The object store
//! has neither, and without the secret a weak password cannot be guessed from the file.

use std::io;

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::protocol::PlanKeys;
use plumbline_formats::variables::helm;

use crate::error::StepError;
use crate::session::Session;

/// The secret Helm values of a run, and its keys.
pub(super) struct Sealer {
    values: String,
    keys: PlanKeys,
}

impl Sealer {
    /// `None` if the run has no secret Helm value.
    pub(super) async fn fetch(session: &Session) -> Result<Option<Self>, StepError> {
        let values: Vec<&str> = (session.bundle.variables.iter())
            .filter(|one| one.is_secret && helm::is_value(&one.key))
            .map(|one| one.value.as_str())
            .collect();
        if values.is_empty() {
            return Ok(None);
        }
        let keys: PlanKeys = session.callback.post("plan-keys", &()).await?;
        Ok(Some(Self { values: serde_json::json!(values).to_string(), keys }))
    }

    /// A random nonce, followed by the ciphertext.
    pub(super) fn seal(&self, mut text: Vec<u8>) -> io::Result<Vec<u8>> {
        let nonce: [u8; NONCE_LEN] = rand::random();
        self.key(&self.keys.current, &nonce)
            .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut text)
            .map_err(|_| io::Error::other("the plan is too large to encrypt"))?;
        Ok([&nonce[..], &text].concat())
    }

    pub(super) fn open(&self, sealed: &[u8]) -> io::Result<Vec<u8>> {
        let (nonce, ciphertext) = sealed.split_first_chunk::<NONCE_LEN>().ok_or_else(other_key)?;
        for secret in std::iter::once(&self.keys.current).chain(&self.keys.others) {
            // A failed attempt overwrites its input.
            let mut text = ciphertext.to_vec();
            let key = self.key(secret, nonce);
            if let Ok(opened) =
                key.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::empty(), &mut text)
            {
                return Ok(opened.to_vec());
            }
        }
        Err(other_key())
    }

    fn key(&self, secret: &Sha256Digest, nonce: &[u8; NONCE_LEN]) -> LessSafeKey {
        let key = Sha256Digest::of_both(&[&secret.0[..], &nonce[..]].concat(), self.values.as_bytes());
        LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &key.0).expect("a SHA-256 digest has 256 bits"))
    }
}

fn other_key() -> io::Error {
    io::Error::other("the root key or the secret variables are not those of the plan; start a new run")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sealer(values: &str, current: u8, others: &[u8]) -> Sealer {
        let key = |byte: &u8| Sha256Digest::of(&[*byte]);
        let keys = PlanKeys { current: key(&current), others: others.iter().map(key).collect() };
        Sealer { values: values.to_owned(), keys }
    }

    #[test]
    fn decryption_needs_the_values_and_a_current_or_previous_key() {
        let sealed = sealer("pin", 1, &[]).seal(b"objects".to_vec()).unwrap();
        assert_eq!(sealer("pin", 1, &[]).open(&sealed).unwrap(), b"objects");
        assert_eq!(sealer("pin", 2, &[1]).open(&sealed).unwrap(), b"objects");
        assert!(sealer("pin", 2, &[]).open(&sealed).is_err());
        assert!(sealer("other", 1, &[]).open(&sealed).is_err());
    }
}
