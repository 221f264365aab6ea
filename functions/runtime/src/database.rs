//! The database's address and its TLS.

use std::ops::Range;
use std::sync::Arc;

use plumbline_core::formats::text::percent_encode as encode;
use plumbline_core::platform::db::{Connect, Db, PgMode};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme};
use tokio_postgres_rustls::MakeRustlsConnect;

use crate::environment::{Environment, SettingError};

const ROOT_CERTIFICATES: &str = "PGSSLROOTCERT";
const URL: &str = "DATABASE_URL";
const URL_EXPECTED: &str = "must be a libpq URL: postgres://user:password@host:port/database?sslmode=require; \
                            set the CA file in PGSSLROOTCERT";

/// Whether the connection is encrypted, and how the server is verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Tls {
    Off,
    /// Verifies the certificate chain and the host name.
    Required,
    /// Verifies only the certificate chain.
    VerifyCa,
}

pub(crate) fn pool(environment: &Environment) -> Result<Db, SettingError> {
    let (url, tls) = address(environment)?;
    let connect = Connect { url, pool_size: pool_size(environment)?, mode: mode(environment)? };
    let pool = match tls {
        Tls::Off => Db::new(&connect),
        Tls::Required | Tls::VerifyCa => {
            Db::with_tls(&connect, MakeRustlsConnect::new(client_config(environment, tls)?))
        }
    };
    // The cause would quote the URL, password included.
    pool.map_err(|_| SettingError::wrong(URL, URL_EXPECTED))
}

fn pool_size(environment: &Environment) -> Result<usize, SettingError> {
    let name = "PLUMBLINE_POOL_SIZE";
    match environment.find(name).map(str::parse::<usize>) {
        None => Ok(1),
        Some(Ok(size)) if size > 0 => Ok(size),
        Some(_) => Err(SettingError::wrong(name, "must be a positive integer")),
    }
}

fn mode(environment: &Environment) -> Result<PgMode, SettingError> {
    match environment.find("PG_MODE") {
        None | Some("direct") => Ok(PgMode::Direct),
        Some("pooled") => Ok(PgMode::Pooled),
        Some(_) => Err(SettingError::wrong("PG_MODE", "must be `direct` or `pooled`")),
    }
}

/// The URL as the driver understands it, and what it says about TLS.
fn address(environment: &Environment) -> Result<(String, Tls), SettingError> {
    let mut url = environment.find(URL).map_or_else(|| from_parts(environment), |url| Ok(url.to_owned()))?;
    let has_authority = environment.find(ROOT_CERTIFICATES).is_some();
    let at = match find_ssl_mode(&url) {
        ModeSlot::Present(at) => at,
        // As in libpq, the environment supplies a missing mode. A CA file without a mode implies TLS.
        ModeSlot::Absent { separator } => {
            let Some(mode) = ssl_mode(environment)?.or(has_authority.then_some("require")) else {
                return Ok((url, Tls::Off));
            };
            url = format!("{url}{separator}sslmode={mode}");
            url.len() - mode.len()..url.len()
        }
    };
    let tls = match url[at.clone()].trim_matches('\'') {
        // Anyone can get a certificate from a public CA, so with those only the host name identifies the server.
        "verify-ca" if has_authority => Tls::VerifyCa,
        "verify-full" | "verify-ca" | "require" => Tls::Required,
        _ => return Ok((url, Tls::Off)),
    };
    // The driver knows fewer modes than libpq; ours are never weaker than what was asked for.
    url.replace_range(at, "require");
    Ok((url, tls))
}

fn ssl_mode(environment: &Environment) -> Result<Option<&str>, SettingError> {
    let name = "PGSSLMODE";
    match environment.find(name) {
        Some("disable" | "allow" | "prefer") => Ok(Some("disable")),
        mode @ (None | Some("require" | "verify-ca" | "verify-full")) => Ok(mode),
        Some(_) => {
            Err(SettingError::wrong(name, "must be `verify-full`, `verify-ca`, `require` or `disable`"))
        }
    }
}

/// Where a connection string has the value of `sslmode`, or how to append the parameter.
enum ModeSlot {
    Present(Range<usize>),
    Absent { separator: &'static str },
}

/// Splits the text as the driver does. The last of several modes counts.
fn find_ssl_mode(url: &str) -> ModeSlot {
    let is_url = ["postgres://", "postgresql://"].iter().any(|scheme| url.starts_with(scheme));
    let (mut rest, separator) = if is_url {
        // Everything up to the first `@` is the user and the password, even a `?`.
        match url.split_once('@').map_or(url, |(_, rest)| rest).split_once('?') {
            Some((_, query)) if query.is_empty() || query.ends_with('&') => (query, ""),
            Some((_, query)) => (query, "&"),
            None => ("", "?"),
        }
    } else {
        // libpq's `host=db user=plumb`.
        (url, " ")
    };
    let mut slot = ModeSlot::Absent { separator };
    while let Some((key, value)) = rest.split_once('=') {
        let value = if is_url { value } else { value.trim_start() };
        let length = if is_url { value.find('&').unwrap_or(value.len()) } else { word_length(value) };
        if key.trim_start_matches('&').trim() == "sslmode" {
            let start = url.len() - value.len();
            slot = ModeSlot::Present(start..start + length);
        }
        rest = &value[length..];
    }
    slot
}

/// The length of the value that a text starts with: up to white space, or in single quotes. A backslash escapes.
fn word_length(text: &str) -> usize {
    let is_quoted = text.starts_with('\'');
    let mut characters = text.char_indices().skip(usize::from(is_quoted));
    while let Some((at, character)) = characters.next() {
        match character {
            '\\' => _ = characters.next(),
            '\'' if is_quoted => return at + 1,
            _ if character.is_whitespace() && !is_quoted => return at,
            _ => {}
        }
    }
    text.len()
}

/// libpq's variables as a URL.
fn from_parts(environment: &Environment) -> Result<String, SettingError> {
    let meaning = "the database connection; set DATABASE_URL, or PGHOST, PGUSER, PGDATABASE and PGPASSWORD";
    let host = environment.find("PGHOST").ok_or(SettingError::Missing { name: URL.into(), meaning })?;
    let user = environment.get("PGUSER", meaning)?;
    let database = environment.get("PGDATABASE", meaning)?;
    let mut url = format!("postgres://{}", encode(user));
    if let Some(password) = environment.find("PGPASSWORD") {
        url.push(':');
        url.push_str(&encode(password));
    }
    let port = environment.find("PGPORT").unwrap_or("5432");
    let mode = ssl_mode(environment)?.unwrap_or("require");
    let options = environment.find("PGOPTIONS").map(|options| format!("&options={}", encode(options)));
    let options = options.unwrap_or_default();
    Ok(format!("{url}@{}:{port}/{}?sslmode={mode}{options}", encode(host), encode(database)))
}

fn client_config(environment: &Environment, tls: Tls) -> Result<ClientConfig, SettingError> {
    let provider = default_provider();
    let (roots, algorithms) = (roots(environment)?, provider.signature_verification_algorithms);
    let builder = ClientConfig::builder_with_provider(provider.into())
        .with_safe_default_protocol_versions()
        .expect("aws-lc-rs supports the default TLS versions");
    let builder = if tls == Tls::VerifyCa {
        builder.dangerous().with_custom_certificate_verifier(Arc::new(ChainVerifier { roots, algorithms }))
    } else {
        builder.with_root_certificates(roots)
    };
    Ok(builder.with_no_client_auth())
}

fn roots(environment: &Environment) -> Result<RootCertStore, SettingError> {
    let name = ROOT_CERTIFICATES;
    let mut roots = RootCertStore::empty();
    let Some(file) = environment.find(name) else {
        roots.extend(webpki_roots::TLS_SERVER_ROOTS.iter().cloned());
        return Ok(roots);
    };
    let unreadable =
        || SettingError::wrong(name, "must be a readable PEM file with at least one certificate");
    for certificate in CertificateDer::pem_file_iter(file).map_err(|_| unreadable())? {
        roots.add(certificate.map_err(|_| unreadable())?).map_err(|_| unreadable())?;
    }
    if roots.is_empty() { Err(unreadable()) } else { Ok(roots) }
}

/// Performs every check of rustls's default verifier except that of the host name.
#[derive(Debug)]
struct ChainVerifier {
    roots: RootCertStore,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for ChainVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _host: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let (parsed, algorithms) = (ParsedCertificate::try_from(certificate)?, self.algorithms.all);
        verify_server_cert_signed_by_trust_anchor(&parsed, &self.roots, intermediates, now, algorithms)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_become_a_url_with_tls_unless_it_is_switched_off() {
        let parts = [("PGHOST", "db"), ("PGUSER", "plumb"), ("PGPASSWORD", "p@ss/1"), ("PGDATABASE", "main")];
        let url = "postgres://plumb:p%40ss%2F1@db:5432/main?sslmode=require".to_owned();
        assert_eq!(address(&parts.into_iter().collect()), Ok((url, Tls::Required)));
        let off = parts.into_iter().chain([("PGSSLMODE", "disable")]).collect();
        assert_eq!(address(&off).expect("complete").1, Tls::Off);
    }

    #[test]
    fn session_options_are_part_of_the_url() {
        let parts = [("PGHOST", "db"), ("PGUSER", "u"), ("PGDATABASE", "d"), ("PGOPTIONS", "-c a=60s")];
        let (url, _) = address(&parts.into_iter().collect()).expect("complete");
        assert_eq!(url, "postgres://u@db:5432/d?sslmode=require&options=-c%20a%3D60s");
    }

    #[test]
    fn a_url_without_a_mode_takes_it_from_the_environment() {
        let (strict, authority) = (("PGSSLMODE", "verify-full"), (ROOT_CERTIFICATES, "ca.pem"));
        for (url, setting, added, tls) in [
            ("postgres://u@h/d", strict, "?sslmode=require", Tls::Required),
            ("postgres://u@h/d?connect_timeout=5", strict, "&sslmode=require", Tls::Required),
            ("host=h user=u", strict, " sslmode=require", Tls::Required),
            ("postgres://u@h/d", authority, "?sslmode=require", Tls::Required),
            ("postgres://u@h/d?sslmode=disable", strict, "", Tls::Off),
            ("postgres://u@h/d", ("PG_MODE", "direct"), "", Tls::Off),
        ] {
            let environment = [(URL, url), setting].into_iter().collect();
            assert_eq!(address(&environment), Ok((format!("{url}{added}"), tls)));
        }
        let misspelled = [(URL, "postgres://u@h/d"), ("PGSSLMODE", "verify_full")].into_iter().collect();
        assert!(address(&misspelled).expect_err("an unknown mode").to_string().contains("PGSSLMODE"));
    }

    #[test]
    fn a_password_is_not_mistaken_for_parameters() {
        for (url, expected) in [
            ("postgres://u:a?b@h/d", "postgres://u:a?b@h/d?sslmode=require"),
            ("postgres://u:?sslmode=disable@h/d?", "postgres://u:?sslmode=disable@h/d?sslmode=require"),
            (
                "postgres://u:sslmode=verify-ca@h?sslmode=verify-full&port=1",
                "postgres://u:sslmode=verify-ca@h?sslmode=require&port=1",
            ),
            ("host=h password=a://b?c", "host=h password=a://b?c sslmode=require"),
            (r"password='a\' sslmode=b' host=h", r"password='a\' sslmode=b' host=h sslmode=require"),
            ("sslmode = 'verify-full' host=h", "sslmode = require host=h"),
        ] {
            let environment = [(URL, url), ("PGSSLMODE", "verify-full")].into_iter().collect();
            assert_eq!(address(&environment), Ok((expected.to_owned(), Tls::Required)));
        }
        let plain = "postgres://u:sslmode=require@h/d";
        assert_eq!(address(&[(URL, plain)].into_iter().collect()), Ok((plain.to_owned(), Tls::Off)));
    }

    #[test]
    fn a_stricter_mode_is_never_weakened() {
        let strict = [("DATABASE_URL", "postgres://u@h/d?sslmode=verify-full")].into_iter().collect();
        assert_eq!(address(&strict), Ok(("postgres://u@h/d?sslmode=require".into(), Tls::Required)));
    }

    #[test]
    fn verify_ca_checks_the_host_name_unless_a_root_certificate_is_set() {
        let url = ("DATABASE_URL", "postgres://u@h/d?sslmode=verify-ca");
        for (file, tls) in [(None, Tls::Required), (Some(""), Tls::Required), (Some("ca.pem"), Tls::VerifyCa)]
        {
            let environment = file.map(|file| (ROOT_CERTIFICATES, file)).into_iter().chain([url]).collect();
            assert_eq!(address(&environment), Ok(("postgres://u@h/d?sslmode=require".into(), tls)));
        }
    }

    #[test]
    fn a_function_has_one_connection_unless_told_otherwise() {
        let size = |value: Option<&'static str>| {
            pool_size(&value.map(|value| ("PLUMBLINE_POOL_SIZE", value)).into_iter().collect())
        };
        assert_eq!(size(None), Ok(1));
        assert_eq!(size(Some("4")), Ok(4));
        for wrong in ["0", "-1", "many"] {
            assert!(size(Some(wrong)).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_broken_url_is_not_echoed() {
        let broken = [("DATABASE_URL", "postgres://u:hunter2@:::/d")].into_iter().collect();
        let error = pool(&broken).expect_err("no URL").to_string();
        assert!(!error.contains("hunter2"), "{error}");
    }
}
