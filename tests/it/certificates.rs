//! RSA keys for fakes, and certificates for test servers. The certificates need `openssl`.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};

use getrandom::SysRng;
use rsa::PrivateKey;
use rsa::pkcs1::{DecodeRsaPrivateKey as _, EncodeRsaPrivateKey as _, LineEnding};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

/// Whether there is an `openssl`; if not, the reason to skip is printed.
pub fn has_openssl() -> bool {
    let found = Command::new("openssl").arg("version").output().is_ok();
    if !found {
        eprintln!("SKIP: openssl is not on the PATH");
    }
    found
}

/// Runs `openssl` in a directory and returns its output.
pub fn openssl(directory: &Path, arguments: &[&str]) -> String {
    let output = Command::new("openssl").current_dir(directory).args(arguments).output().unwrap();
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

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
    let cache = Path::new(env!("CARGO_TARGET_TMPDIR"));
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

/// `NAME.key` and `NAME.pem` of an authority.
pub fn authority(directory: &Path, name: &str) {
    let (key, pem, subject) = (format!("{name}.key"), format!("{name}.pem"), format!("/CN={name}"));
    write_rsa_key(&directory.join(&key));
    openssl(directory, &["req", "-x509", "-days", "2", "-key", &key, "-subj", &subject, "-out", &pem]);
}

/// `NAME.key` and `NAME.pem`, signed by the authority `ca`.
pub fn certificate(directory: &Path, name: &str, extensions: &str) {
    std::fs::write(directory.join("extensions"), extensions).unwrap();
    let (key, csr, pem) = (format!("{name}.key"), format!("{name}.csr"), format!("{name}.pem"));
    let subject = format!("/CN={name}");
    write_rsa_key(&directory.join(&key));
    openssl(directory, &["req", "-new", "-key", &key, "-subj", &subject, "-out", &csr]);
    let signed = ["x509", "-req", "-CA", "ca.pem", "-CAkey", "ca.key", "-CAcreateserial", "-days", "2"];
    openssl(directory, &[&signed[..], &["-in", &csr, "-extfile", "extensions", "-out", &pem]].concat());
}

/// The certificates in a file.
pub fn read(path: &Path) -> Vec<CertificateDer<'static>> {
    CertificateDer::pem_file_iter(path).unwrap().map(Result::unwrap).collect()
}

/// The key in a file.
pub fn read_key(path: &Path) -> PrivateKeyDer<'static> {
    PrivateKeyDer::from_pem_file(path).unwrap()
}
