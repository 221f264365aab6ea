//! The server's directory: who holds it, the token, the certificate, and the kubeconfig that is made of them.

use std::fs::File;
use std::io::{ErrorKind, Write as _};
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use crate::tls;

/// A directory that no other process has open.
pub(crate) struct Home {
    directory: PathBuf,
    /// What clients must send.
    pub token: String,
    /// The private key with its certificate, as PEM.
    pub identity: String,
    /// Held as long as this value lives.
    _lock: File,
}

impl Home {
    /// Makes what is missing; token and certificate are then those of every later start.
    pub(crate) fn open(directory: &Path) -> anyhow::Result<Self> {
        std::fs::create_dir_all(directory)
            .with_context(|| format!("cannot create {}", directory.display()))?;
        let lock = File::create(directory.join("lock")).context("cannot create the lock")?;
        lock.try_lock().with_context(|| format!("another process uses {}", directory.display()))?;
        let token = keep(&directory.join("token"), || Ok(format!("{:032x}", rand::random::<u128>())))?;
        let identity = keep(&directory.join("identity.pem"), tls::make_identity)?;
        Ok(Self { directory: directory.to_owned(), token, identity, _lock: lock })
    }

    pub(crate) fn journal(&self) -> PathBuf {
        self.directory.join("journal")
    }

    /// The port of the last start.
    pub(crate) fn last_port(&self) -> Option<u16> {
        let text = std::fs::read_to_string(self.kubeconfig()).ok()?;
        let config: Value = serde_json::from_str(&text).ok()?;
        config["clusters"][0]["cluster"]["server"].as_str()?.rsplit(':').next()?.parse().ok()
    }

    fn kubeconfig(&self) -> PathBuf {
        self.directory.join("kubeconfig")
    }

    /// Writes what `helm` and `kubectl` need to reach the server at this address, and says where.
    pub(crate) fn write_kubeconfig(&self, address: SocketAddr) -> anyhow::Result<PathBuf> {
        let name = "plumbline-local";
        let authority = STANDARD.encode(tls::certificate(&self.identity));
        let server =
            json!({ "server": format!("https://{address}"), "certificate-authority-data": authority });
        let file = json!({
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{ "name": name, "cluster": server }],
            "users": [{ "name": name, "user": { "token": self.token } }],
            "contexts": [{ "name": name, "context": { "cluster": name, "user": name, "namespace": "default" } }],
            "current-context": name,
        });
        let path = self.kubeconfig();
        // JSON is YAML.
        write_private(&path, &format!("{file:#}\n"))?;
        Ok(path)
    }
}

/// A text that is made once and that only this account can read.
fn keep(path: &Path, make: impl FnOnce() -> anyhow::Result<String>) -> anyhow::Result<String> {
    match std::fs::read_to_string(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => {}
        read => return read.with_context(|| format!("cannot read {}", path.display())),
    }
    let text = make()?;
    write_private(path, &text)?;
    Ok(text)
}

/// The file appears whole.
fn write_private(path: &Path, text: &str) -> anyhow::Result<()> {
    let half = path.with_extension("new");
    let _ = std::fs::remove_file(&half);
    File::options()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(&half)
        .and_then(|mut file| file.write_all(text.as_bytes()))
        .and_then(|()| std::fs::rename(&half, path))
        .with_context(|| format!("cannot write {}", path.display()))
}
