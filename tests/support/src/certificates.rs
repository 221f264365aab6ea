//! RSA keys for fakes, and certificates for test servers.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use aws_lc_rs::signature::RsaKeyPair;
use getrandom::SysRng;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair,
};
use rsa::PrivateKey;
use rsa::pkcs1::{DecodeRsaPrivateKey as _, EncodeRsaPrivateKey as _, LineEnding};
use rsa::pkcs8::EncodePrivateKey as _;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

/// An RSA key that this process has not used before.
pub fn rsa_key() -> PrivateKey {
    PrivateKey::from_pkcs1_pem(&std::fs::read_to_string(next_key_file()).unwrap()).unwrap()
}

/// Writes an RSA key that this process has not used before, in PKCS #1 format.
pub fn write_rsa_key(path: &Path) {
    std::fs::copy(next_key_file(), path).unwrap();
}

/// Generating a key takes longer than most tests, so the keys are cached in the build directory.
fn next_key_file() -> PathBuf {
    static NEXT: AtomicUsize = AtomicUsize::new(0);
    let cache = &plumbline_tests::profile_directory().with_file_name("tmp");
    let cached = cache.join(format!("rsa-{}.pem", NEXT.fetch_add(1, Ordering::Relaxed)));
    if !cached.exists() {
        let pem = PrivateKey::new(&mut SysRng, 2048).unwrap().to_pkcs1_pem(LineEnding::LF).unwrap();
        std::fs::create_dir_all(cache).unwrap();
        // A temporary file has mode 0600, which copies keep and servers require of a key.
        let fresh = tempfile::NamedTempFile::new_in(cache).unwrap();
        std::fs::write(fresh.path(), pem.as_bytes()).unwrap();
        fresh.persist(&cached).unwrap();
    }
    cached
}

/// The key in a file that [`write_rsa_key`] wrote.
pub fn read_rsa_key(path: &Path) -> RsaKeyPair {
    RsaKeyPair::from_der(read_key(path).secret_der()).unwrap()
}

/// Writes `NAME.key` and `NAME.pem` of a certificate authority.
pub fn authority(directory: &Path, name: &str) {
    write_rsa_key(&directory.join(format!("{name}.key")));
    let mut parameters = parameters(name, None);
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let made = parameters.self_signed(&signing_key(directory, name)).unwrap();
    std::fs::write(directory.join(format!("{name}.pem")), made.pem()).unwrap();
}

/// Writes `NAME.key` and `NAME.pem`, signed by the authority `ca`: a server's for `host`, or else a client's.
pub fn certificate(directory: &Path, name: &str, host: Option<&str>) {
    write_rsa_key(&directory.join(format!("{name}.key")));
    let issuer = Issuer::new(parameters("ca", None), signing_key(directory, "ca"));
    let mut parameters = parameters(name, host);
    if host.is_none() {
        parameters.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    }
    let made = parameters.signed_by(&signing_key(directory, name), &issuer).unwrap();
    std::fs::write(directory.join(format!("{name}.pem")), made.pem()).unwrap();
}

fn parameters(name: &str, host: Option<&str>) -> CertificateParams {
    let mut parameters = CertificateParams::new(Vec::from_iter(host.map(String::from))).unwrap();
    parameters.distinguished_name = DistinguishedName::new();
    parameters.distinguished_name.push(DnType::CommonName, name);
    parameters
}

fn signing_key(directory: &Path, name: &str) -> KeyPair {
    let pem = std::fs::read_to_string(directory.join(format!("{name}.key"))).unwrap();
    KeyPair::try_from(PrivateKey::from_pkcs1_pem(&pem).unwrap().to_pkcs8_der().unwrap().as_bytes()).unwrap()
}

/// The certificates in a file.
pub fn read(path: &Path) -> Vec<CertificateDer<'static>> {
    CertificateDer::pem_file_iter(path).unwrap().map(Result::unwrap).collect()
}

/// The key in a file.
pub fn read_key(path: &Path) -> PrivateKeyDer<'static> {
    PrivateKeyDer::from_pem_file(path).unwrap()
}
