//! A host that takes mail: SMTP with STARTTLS and a login, and a certificate for `localhost`.

use std::sync::{Arc, Mutex};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use plumbline_test_support::certificates::{self, authority, certificate};
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncWrite, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

/// Who may send.
pub const USER: &str = "plumbline";
/// With what.
pub const PASSWORD: &str = "hunter2 of the mail host";
/// The only mailbox that [`ACCESS_TOKEN`] may use.
pub const MAILBOX: &str = "plumbline@example.com";
/// For XOAUTH2.
pub const ACCESS_TOKEN: &str = "hunter2-access-token";

/// A mail that was taken.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Mail {
    pub from: String,
    pub to: Vec<String>,
    /// Headers and text.
    pub text: String,
    pub is_encrypted: bool,
    pub user: Option<String>,
}

/// How the host behaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Habit {
    Right,
    /// It asks everybody to come back.
    Busy,
    /// It knows no encryption.
    Plain,
    /// It never greets.
    Silent,
    /// Exchange Online with basic authentication disabled: it offers LOGIN, but accepts only XOAUTH2.
    Microsoft365,
}

struct Inner {
    mails: Mutex<Vec<Mail>>,
    habit: Mutex<Habit>,
    acceptor: TlsAcceptor,
}

/// The host.
pub struct Smtpd {
    pub port: u16,
    inner: Arc<Inner>,
    directory: tempfile::TempDir,
}

impl Smtpd {
    pub async fn start() -> Self {
        Self::start_as("server").await
    }

    /// With the certificate `server`, or with the self-signed `other`.
    pub async fn start_as(name: &str) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let at = directory.path();
        authority(at, "ca");
        authority(at, "other");
        certificate(at, "server", Some("localhost"));
        let config =
            rustls::ServerConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into())
                .with_safe_default_protocol_versions()
                .unwrap()
                .with_no_client_auth()
                .with_single_cert(
                    certificates::read(&at.join(name).with_extension("pem")),
                    certificates::read_key(&at.join(name).with_extension("key")),
                )
                .unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let inner = Arc::new(Inner {
            mails: Mutex::default(),
            habit: Mutex::new(Habit::Right),
            acceptor: TlsAcceptor::from(Arc::new(config)),
        });
        let of_server = Arc::clone(&inner);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let inner = Arc::clone(&of_server);
                // Whoever hangs up early has sent nothing.
                tokio::spawn(async move { serve(stream, &inner).await.ok() });
            }
        });
        Self { port, inner, directory }
    }

    /// From now on it behaves so.
    pub fn be(&self, habit: Habit) {
        *self.inner.habit.lock().unwrap() = habit;
    }

    /// What it has taken since the last look.
    pub fn take(&self) -> Vec<Mail> {
        std::mem::take(&mut *self.inner.mails.lock().unwrap())
    }

    /// An authority in PEM: `ca` has signed its certificate, `other` has not.
    pub fn authority(&self, name: &str) -> String {
        std::fs::read_to_string(self.directory.path().join(name).with_extension("pem")).unwrap()
    }
}

trait Wire: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Wire for T {}

async fn say(wire: &mut BufReader<Box<dyn Wire>>, lines: &str) -> std::io::Result<()> {
    wire.write_all([lines, "\r\n"].concat().as_bytes()).await?;
    wire.flush().await
}

async fn serve(stream: TcpStream, inner: &Inner) -> std::io::Result<()> {
    let habit = *inner.habit.lock().unwrap();
    if habit == Habit::Silent {
        return std::future::pending().await;
    }
    let mut wire: BufReader<Box<dyn Wire>> = BufReader::new(Box::new(stream));
    let mut mail = Mail::default();
    say(&mut wire, "220 localhost ESMTP").await?;
    loop {
        let mut line = String::new();
        if wire.read_line(&mut line).await? == 0 {
            return Ok(());
        }
        let (verb, rest) = line.trim_end().split_once(' ').unwrap_or((line.trim_end(), ""));
        match verb {
            "EHLO" if mail.is_encrypted && habit == Habit::Microsoft365 => {
                say(&mut wire, "250-localhost\r\n250-8BITMIME\r\n250 AUTH LOGIN XOAUTH2").await?;
            }
            "EHLO" if mail.is_encrypted || habit == Habit::Plain => {
                say(&mut wire, "250-localhost\r\n250-8BITMIME\r\n250 AUTH PLAIN LOGIN").await?;
            }
            "EHLO" => say(&mut wire, "250-localhost\r\n250-8BITMIME\r\n250 STARTTLS").await?,
            "STARTTLS" => {
                say(&mut wire, "220 go ahead").await?;
                let encrypted = inner.acceptor.accept(wire.into_inner()).await?;
                wire = BufReader::new(Box::new(encrypted));
                mail.is_encrypted = true;
            }
            "AUTH" if habit == Habit::Microsoft365 => {
                let expected =
                    STANDARD.encode(format!("user={MAILBOX}\x01auth=Bearer {ACCESS_TOKEN}\x01\x01"));
                if rest == format!("XOAUTH2 {expected}") {
                    mail.user = Some(MAILBOX.into());
                    say(&mut wire, "235 2.7.0 Authentication successful").await?;
                } else {
                    say(&mut wire, "535 5.7.3 Authentication unsuccessful").await?;
                }
            }
            "AUTH" if rest == format!("PLAIN {}", STANDARD.encode(format!("\0{USER}\0{PASSWORD}"))) => {
                mail.user = Some(USER.into());
                say(&mut wire, "235 welcome").await?;
            }
            "AUTH" => say(&mut wire, &format!("535 no such user: {rest}")).await?,
            "MAIL" if habit == Habit::Busy => say(&mut wire, "451 come back later").await?,
            "MAIL" => {
                mail.from = rest.to_owned();
                say(&mut wire, "250 ok").await?;
            }
            "RCPT" if rest.starts_with("TO:<gone@") => say(&mut wire, "550 5.1.1 no such mailbox").await?,
            "RCPT" if rest.starts_with("TO:<full@") => say(&mut wire, "452 4.2.2 mailbox full").await?,
            "RCPT" => {
                mail.to.push(rest.to_owned());
                say(&mut wire, "250 ok").await?;
            }
            "DATA" => {
                say(&mut wire, "354 go on").await?;
                mail.text = read_text(&mut wire).await?;
                inner.mails.lock().unwrap().push(mail.clone());
                say(&mut wire, "250 taken").await?;
            }
            "QUIT" => return say(&mut wire, "221 bye").await,
            _ => say(&mut wire, "502 what?").await?,
        }
    }
}

/// Up to the line with one dot.
async fn read_text(wire: &mut BufReader<Box<dyn Wire>>) -> std::io::Result<String> {
    let mut text = String::new();
    loop {
        let mut line = String::new();
        if wire.read_line(&mut line).await? == 0 || line == ".\r\n" {
            return Ok(text);
        }
        text.push_str(line.strip_prefix('.').unwrap_or(&line));
    }
}
