//! Messages by mail.

use std::net::SocketAddr;
use std::time::Duration;

use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{Mailbox, Message, SinglePart};
use lettre::transport::smtp::Error;
use lettre::transport::smtp::authentication::{Credentials, Mechanism};
use lettre::transport::smtp::client::{AsyncSmtpConnection, Certificate, TlsParameters};
use lettre::transport::smtp::commands::{Data, Mail, Rcpt};
use lettre::transport::smtp::extension::ClientId;
use plumbline_core::Deps;
use plumbline_core::delivery::notifications::Encryption;
use plumbline_core::delivery::notifications::tasks::{Letter, SmtpOAuth};
use plumbline_core::formats::repositories::may_reach;
use plumbline_core::platform::adapters::web::{Reach, addresses_of, is_distrust, unconnected};
use url::Url;
use uuid::Uuid;

use super::{NotSent, TIMEOUT};
use crate::azure_subscriptions::application_token;

/// From the first byte to the host's word that it has the mail: some hosts think for a while before they greet.
const SESSION_TIMEOUT: Duration = Duration::from_secs(20);

/// The relays in private networks that the operator allows to take mail without TLS, separated by commas.
const PLAIN_RELAYS: &str = "PLUMBLINE_SMTP_PLAIN_RELAYS";

const EXCHANGE_ONLINE_SCOPE: &str = "https://outlook.office365.com/.default";

/// How to authenticate to the SMTP server.
struct Login {
    mechanisms: &'static [Mechanism],
    credentials: Credentials,
    /// What an error calls the credentials.
    name: &'static str,
}

/// Hands a mail to the unit's host. `reached` lists the recipients that have it, and who are therefore left out.
pub(super) async fn send(
    deps: &Deps,
    id: Uuid,
    letter: &Letter,
    reached: &mut Vec<String>,
) -> Result<(), NotSent> {
    let own_name = Url::parse(&deps.public_url).ok().and_then(|url| url.domain().map(str::to_owned));
    let mail = compose(id, letter, own_name.as_deref().unwrap_or("plumbline.invalid"))?;
    let addresses = addresses_of(&letter.host, letter.port, Reach::of(deps, TIMEOUT, 0)).await?;
    let is_exempt = deps.allow_private_addresses
        || is_listed(&letter.host, &std::env::var(PLAIN_RELAYS).unwrap_or_default());
    let encryption = required_encryption(letter.encryption, &addresses, is_exempt);
    let hello = own_name.map_or_else(ClientId::default, ClientId::Domain);
    let login = login(deps, letter).await?;
    let session = async {
        let session = connect(letter, login.as_ref(), encryption, &addresses, &hello).await?;
        deliver(session, &letter.host, &mail, reached).await
    };
    match tokio::time::timeout(SESSION_TIMEOUT, session).await {
        Ok(ended) => ended,
        Err(_) => Err(NotSent::Later(format!("the connection to {} timed out", letter.host))),
    }
}

async fn login(deps: &Deps, letter: &Letter) -> Result<Option<Login>, NotSent> {
    let Some(SmtpOAuth { mailbox, tenant_id, client_id, client_secret }) = &letter.oauth else {
        return Ok(letter.login.as_ref().map(|(user, password)| Login {
            mechanisms: &[Mechanism::Plain, Mechanism::Login],
            credentials: Credentials::new(user.clone(), password.expose().to_owned()),
            name: "the username or password",
        }));
    };
    let token = application_token(deps, tenant_id, client_id, client_secret, EXCHANGE_ONLINE_SCOPE).await?;
    Ok(Some(Login {
        mechanisms: &[Mechanism::Xoauth2],
        credentials: Credentials::new(mailbox.clone(), token),
        name: "the application's OAuth sign-in to the mailbox",
    }))
}

fn is_listed(host: &str, list: &str) -> bool {
    list.split(',').any(|listed| listed.trim().eq_ignore_ascii_case(host))
}

/// A relay in a private network must use TLS, unless the operator has exempted it.
fn required_encryption(by_port: Encryption, addresses: &[SocketAddr], is_exempt: bool) -> Encryption {
    let needs_listing = !is_exempt && addresses.iter().any(|address| !may_reach(address.ip(), false));
    if needs_listing && by_port == Encryption::IfOffered { Encryption::StartTls } else { by_port }
}

fn compose(id: Uuid, letter: &Letter, own_name: &str) -> Result<Message, NotSent> {
    let mailbox = |address: &str| {
        address.parse::<Mailbox>().map_err(|_| {
            NotSent::Refused("a configured email address is invalid; update the SMTP settings".into())
        })
    };
    // Nobody's assistant answers to it.
    let automatic =
        HeaderValue::new(HeaderName::new_from_ascii_str("Auto-Submitted"), "auto-generated".into());
    let mut mail = Message::builder()
        .message_id(Some(format!("<{id}@{own_name}>")))
        .from(mailbox(&letter.from)?)
        .subject(&letter.subject)
        .raw_header(automatic);
    for address in &letter.to {
        mail = mail.to(mailbox(address)?);
    }
    mail.singlepart(SinglePart::plain(letter.text.clone()))
        .map_err(|_| NotSent::Refused("failed to build the email message".into()))
}

async fn connect(
    letter: &Letter,
    login: Option<&Login>,
    encryption: Encryption,
    addresses: &[SocketAddr],
    hello: &ClientId,
) -> Result<AsyncSmtpConnection, NotSent> {
    let host = &*letter.host;
    let open = async |tls: TlsParameters| -> Result<_, (&'static str, Error)> {
        let at_once = (encryption == Encryption::Tls).then(|| tls.clone());
        let session = AsyncSmtpConnection::connect_tokio1(addresses, Some(TIMEOUT), hello, at_once, None);
        let mut session = session.await.map_err(|error| ("the connection", error))?;
        if session.can_starttls() {
            session.starttls(tls, hello).await.map_err(|error| ("STARTTLS", error))?;
        }
        Ok(session)
    };
    let mut session = match open(tls(letter, false)?).await {
        Ok(session) => session,
        // The certificate of `openssl req -x509` is that of a CA, which cannot also be a server's in a chain.
        Err((what, error)) if is_distrust(&error) && letter.authorities.is_some() => {
            let session = open(tls(letter, true)?).await.ok();
            session.filter(|session| is_pinned(letter, session)).ok_or_else(|| said(host, what, &error))?
        }
        Err((what, error)) => return Err(said(host, what, &error)),
    };
    if !session.is_encrypted() && (encryption != Encryption::IfOffered || login.is_some()) {
        return Err(NotSent::Refused(format!(
            "{host} does not support STARTTLS; unencrypted SMTP is allowed only on port 25 without a password, \
             and only to a public address or a relay in {PLAIN_RELAYS}"
        )));
    }
    if let Some(Login { mechanisms, credentials, name }) = login {
        session.auth(mechanisms, credentials).await.map_err(|error| said(host, name, &error))?;
    }
    Ok(session)
}

/// Unlike the library's `send`, continues after a rejected recipient. Addresses and encoded mail are ASCII, so they need
/// no SMTP extension.
async fn deliver(
    mut session: AsyncSmtpConnection,
    host: &str,
    mail: &Message,
    reached: &mut Vec<String>,
) -> Result<(), NotSent> {
    let failed = |error: Error| said(host, "the message", &error);
    session.command(Mail::new(mail.envelope().from().cloned(), Vec::new())).await.map_err(failed)?;
    let (mut accepted, mut rejected, mut is_deferred) = (Vec::new(), Vec::new(), false);
    for address in mail.envelope().to().iter().filter(|address| !reached.contains(&address.to_string())) {
        match session.command(Rcpt::new(address.clone(), Vec::new())).await {
            Ok(_) => accepted.push(address.to_string()),
            Err(error) => {
                let code = error.status().ok_or_else(|| said(host, address.as_ref(), &error))?;
                rejected.push(format!("{address} ({code})"));
                is_deferred |= error.is_transient();
            }
        }
    }
    if !accepted.is_empty() {
        session.command(Data).await.map_err(failed)?;
        session.message(&mail.formatted()).await.map_err(failed)?;
        reached.extend(accepted);
    }
    // The host has the mail: how the two part changes nothing.
    session.abort().await;
    if rejected.is_empty() {
        return Ok(());
    }
    let others = if reached.is_empty() { "" } else { "; it accepted the mail for the other recipients" };
    let why = format!("{host} rejected {}{others}", rejected.join(", "));
    Err(if is_deferred { NotSent::Later(why) } else { NotSent::Refused(why) })
}

/// Whether the server's own certificate is among the configured ones. The handshake has proved that it has the key.
fn is_pinned(letter: &Letter, session: &AsyncSmtpConnection) -> bool {
    let configured = pem::parse_many(letter.authorities.as_deref().unwrap_or_default()).unwrap_or_default();
    session.peer_certificate().is_ok_and(|own| configured.iter().any(|one| one.contents() == own))
}

/// With `accepts_any`, the caller must check [`is_pinned`] before it sends anything.
fn tls(letter: &Letter, accepts_any: bool) -> Result<TlsParameters, NotSent> {
    let unread = |_| NotSent::Refused("cannot parse the certificates in smtp.authorities".into());
    let mut tls = TlsParameters::builder(letter.host.clone())
        .dangerous_accept_invalid_certs(accepts_any)
        .dangerous_accept_invalid_hostnames(accepts_any);
    if let Some(pem) = &letter.authorities {
        tls = tls.add_root_certificate(Certificate::from_pem(pem.as_bytes()).map_err(unread)?);
    }
    tls.build().map_err(unread)
}

/// What it means that a host did not take `what`. Of its words only the number is told: they may repeat what it was sent.
fn said(host: &str, what: &str, error: &Error) -> NotSent {
    let code = error.status().map(|code| format!(" ({code})")).unwrap_or_default();
    if error.is_permanent() {
        NotSent::Refused(format!("{host} rejected {what}{code}"))
    } else if error.is_transient() {
        NotSent::Later(format!("{host} temporarily rejected {what}{code}"))
    } else if error.is_client() {
        NotSent::Refused(format!("{host} lacks an SMTP feature required for {what}"))
    } else if error.is_response() {
        NotSent::Later(format!("{host} did not respond like an SMTP server"))
    } else {
        unconnected(host, error).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_relay_in_a_private_network_must_use_tls_even_on_port_25() {
        let (public, private): (SocketAddr, SocketAddr) =
            ("1.1.1.1:25".parse().unwrap(), "10.0.0.1:25".parse().unwrap());
        assert_eq!(required_encryption(Encryption::IfOffered, &[public], false), Encryption::IfOffered);
        assert_eq!(
            required_encryption(Encryption::IfOffered, &[public, private], false),
            Encryption::StartTls
        );
        assert_eq!(required_encryption(Encryption::Tls, &[private], false), Encryption::Tls);
        assert_eq!(required_encryption(Encryption::IfOffered, &[private], true), Encryption::IfOffered);
        assert!(
            is_listed("relay.corp", "mail.corp, Relay.corp") && !is_listed("relay.corp", "my-relay.corp")
        );
    }
}
