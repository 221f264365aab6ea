//! HTTPS for Terraform, which discovers a host's services over nothing else.
//!
//! The gateway's one port serves both HTTP and HTTPS. The host in a `cloud` block or a module source is therefore that of
//! the public URL, as in a real installation, and every URL in a response works with either scheme.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use axum::serve::Listener;
use chrono::{DateTime, Datelike as _, TimeDelta, Utc};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tokio_util::either::Either;

use crate::home::{Home, write_private};

/// The certificate's file in the emulator's directory.
pub(crate) const CERTIFICATE_FILE: &str = "certificate.pem";
const KEY_FILE: &str = "certificate.key";
/// macOS rejects a server certificate that is valid for more than 825 days.
const VALID_DAYS: i64 = 820;
const RENEWAL_AGE: Duration = Duration::from_secs(730 * 24 * 60 * 60);
/// The first byte of a TLS handshake record. No HTTP method starts with it.
const HANDSHAKE: u8 = 0x16;

type Connection = Either<TcpStream, TlsStream<TcpStream>>;

/// Accepts HTTP and HTTPS connections on one socket.
pub(crate) struct DualListener {
    socket: TcpListener,
    acceptor: TlsAcceptor,
    /// One task per connection, so that a silent client delays no other.
    negotiations: JoinSet<std::io::Result<(Connection, SocketAddr)>>,
}

impl DualListener {
    /// Uses the certificate in the emulator's directory, which is created if it is missing or two years old.
    pub(crate) fn new(socket: TcpListener, home: &Home) -> anyhow::Result<Self> {
        let (certificate, key) = (home.path(CERTIFICATE_FILE), home.path(KEY_FILE));
        let written_at = std::fs::metadata(&certificate).and_then(|file| file.modified());
        if !key.exists() || !written_at.is_ok_and(|at| at.elapsed().unwrap_or_default() < RENEWAL_AGE) {
            create_certificate(&certificate, &key)?;
        }
        let acceptor = load_certificate(&certificate, &key).with_context(|| {
            format!("cannot use {} and {}; delete both to get new ones", certificate.display(), key.display())
        })?;
        Ok(Self { socket, acceptor, negotiations: JoinSet::new() })
    }
}

impl Listener for DualListener {
    type Io = Connection;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Self::Io, Self::Addr) {
        loop {
            tokio::select! {
                (socket, peer) = Listener::accept(&mut self.socket) => {
                    self.negotiations.spawn(negotiate(socket, peer, self.acceptor.clone()));
                }
                Some(negotiated) = self.negotiations.join_next() => {
                    // A client that does not trust the certificate reports that itself.
                    if let Ok(Ok(accepted)) = negotiated {
                        return accepted;
                    }
                }
            }
        }
    }

    fn local_addr(&self) -> std::io::Result<Self::Addr> {
        self.socket.local_addr()
    }
}

/// The TCP socket of a connection.
pub(crate) fn socket_of(connection: &mut Connection) -> &mut TcpStream {
    match connection {
        Either::Left(socket) => socket,
        Either::Right(stream) => stream.get_mut().0,
    }
}

async fn negotiate(
    socket: TcpStream,
    peer: SocketAddr,
    acceptor: TlsAcceptor,
) -> std::io::Result<(Connection, SocketAddr)> {
    let mut first = [0];
    socket.peek(&mut first).await?;
    if first == [HANDSHAKE] {
        return Ok((Either::Right(acceptor.accept(socket).await?), peer));
    }
    Ok((Either::Left(socket), peer))
}

/// Self-signed and no certificate authority, so trusting it vouches for loopback only.
fn create_certificate(certificate_file: &Path, key_file: &Path) -> anyhow::Result<()> {
    let midnight = |at: DateTime<Utc>| -> anyhow::Result<_> {
        Ok(rcgen::date_time_ymd(at.year(), u8::try_from(at.month())?, u8::try_from(at.day())?))
    };
    let mut parameters = rcgen::CertificateParams::new(["127.0.0.1".to_owned(), "localhost".to_owned()])?;
    parameters.distinguished_name.push(rcgen::DnType::CommonName, "Plumbline emulator");
    parameters.extended_key_usages = vec![rcgen::ExtendedKeyUsagePurpose::ServerAuth];
    parameters.not_before = midnight(Utc::now())?;
    parameters.not_after = midnight(Utc::now() + TimeDelta::days(VALID_DAYS))?;
    let key = rcgen::KeyPair::generate()?;
    write_private(key_file, key.serialize_pem().as_bytes())?;
    write_private(certificate_file, parameters.self_signed(&key)?.pem().as_bytes())
}

fn load_certificate(certificate_file: &Path, key_file: &Path) -> anyhow::Result<TlsAcceptor> {
    let certificate = CertificateDer::from_pem_file(certificate_file)?;
    let config =
        rustls::ServerConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into())
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(vec![certificate], PrivateKeyDer::from_pem_file(key_file)?)?;
    Ok(TlsAcceptor::from(Arc::new(config)))
}
