//! SSH keys: private ones as OpenSSH writes them, and keys of hosts as `known_hosts` has them.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use ssh_key::PublicKey;

use super::pem;

const LABEL: &str = "OPENSSH PRIVATE KEY";
const MAGIC: &[u8] = b"openssh-key-v1\0";
const RSA_BITS_MIN: u32 = 2048;
const FINGERPRINT: &str = "SHA256:";
/// The key types that are accepted for both clients and hosts.
const KINDS: [&str; 5] =
    ["ssh-ed25519", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521", "ssh-rsa"];

const NOT_OURS: &str = "must be a private key in OpenSSH format; convert it with ssh-keygen -p -f FILE";
const DAMAGED: &str = "is corrupted";

/// A private key that ssh can use without asking.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct PrivateKey {
    /// In its one spelling.
    pub text: String,
    /// `<kind> <base64>`.
    pub public: String,
}

/// Checks a private key and brings it into its one spelling: line ends, line lengths and blanks around it do not matter.
pub(super) fn private_key(text: &str) -> Result<PrivateKey, &'static str> {
    let (label, bytes) = pem::open(text).ok_or(NOT_OURS)?;
    if label != LABEL || !bytes.starts_with(MAGIC) {
        return Err(NOT_OURS);
    }
    let key = ssh_key::PrivateKey::from_bytes(&bytes).map_err(|_| DAMAGED)?;
    if key.is_encrypted() {
        return Err("is protected by a passphrase; use a key without one");
    }
    Ok(PrivateKey { text: pem::close(LABEL, &bytes), public: public_line(key.public_key())? })
}

/// Checks what a host may show: a line of `known_hosts`, the key alone, or a fingerprint. `host` has its port unless
/// that is 22.
pub(super) fn host_key(line: &str, host: &str) -> Result<String, &'static str> {
    const SHAPE: &str = "must be a known_hosts line or a SHA256:… fingerprint";
    let words: Vec<&str> = line.split_whitespace().collect();
    if let [word] = words[..] {
        let digest = word.strip_prefix(FINGERPRINT).ok_or(SHAPE)?;
        let digest = STANDARD_NO_PAD.decode(digest.trim_end_matches('=')).map_err(|_| SHAPE)?;
        return if digest.len() == 32 {
            Ok([FINGERPRINT, &STANDARD_NO_PAD.encode(digest)].concat())
        } else {
            Err(SHAPE)
        };
    }
    let (kind, key) = match words[..] {
        [kind, key, ..] if KINDS.contains(&kind) => (kind, key),
        [hosts, kind, key, ..] if KINDS.contains(&kind) => {
            if !names(hosts, host) {
                return Err("is for another host or has an @ marker; use only this host's entries");
            }
            (kind, key)
        }
        _ => return Err(SHAPE),
    };
    let key = PublicKey::from_openssh(&format!("{kind} {key}")).map_err(|_| SHAPE)?;
    public_line(&key).map_err(|_| SHAPE)
}

/// Whether the first word of a line of `known_hosts` can mean the host. Hashed names say nothing, so they may.
fn names(word: &str, host: &str) -> bool {
    if word.starts_with("|1|") {
        return true;
    }
    let bracketed = host.rsplit_once(':').map(|(name, port)| format!("[{name}]:{port}"));
    word.split(',').any(|name| {
        let name = name.to_ascii_lowercase();
        name == host || bracketed.as_ref() == Some(&name) || name == host.trim_matches(['[', ']'])
    })
}

/// `<kind> <base64>`, if the key's type and size are accepted.
fn public_line(key: &PublicKey) -> Result<String, &'static str> {
    let kind = key.algorithm();
    if !KINDS.contains(&kind.as_str()) {
        return Err("has an unsupported key type; use ed25519, ecdsa or rsa");
    }
    if key.key_data().rsa().is_some_and(|rsa| rsa.key_size() < RSA_BITS_MIN) {
        return Err("is an RSA key shorter than 2,048 bits");
    }
    Ok(format!("{kind} {}", STANDARD.encode(key.to_bytes().map_err(|_| DAMAGED)?)))
}
