//! The connection to one server: its HTTP client, the session, and the business unit that calls are made for.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde::Deserialize;
use serde_json::json;

use super::problem::ApiError;
use super::routes::{self, Route};
use super::server::Server;
use super::{Call, Document};
use crate::session::{Session, SessionStore};

pub(super) const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Between two bytes of an answer; the server gives up on a request after 30 seconds.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

/// A client of one server.
pub(crate) struct Client {
    pub(super) http: reqwest::Client,
    pub(super) server: Server,
    pub(super) business_unit: Option<String>,
    pub(super) quiet: bool,
    /// Prints the notices of writes.
    pub(crate) screen: Option<crate::output::Screen>,
    store: SessionStore,
    session: Mutex<Option<Session>>,
    /// Sent instead of a session's token.
    api_key: Mutex<Option<String>>,
    is_key_checked: tokio::sync::OnceCell<()>,
}

impl std::fmt::Debug for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Client").field("server", &self.server).finish_non_exhaustive()
    }
}

/// A pair of tokens from the server.
#[derive(Deserialize)]
struct TokenPair {
    access_token: String,
    refresh_token: String,
}

impl Client {
    /// A client with the session stored for this server, if there is one.
    pub(crate) fn new(
        server: Server,
        business_unit: Option<String>,
        store: SessionStore,
        api_key: Option<String>,
        quiet: bool,
    ) -> anyhow::Result<Self> {
        let api_key = match api_key {
            Some(key) => Some(key),
            None => store.find_key(&server)?,
        };
        let session = if api_key.is_some() { None } else { store.find(&server)? };
        Ok(Self {
            http: http_client(server.is_loopback())?,
            server,
            business_unit,
            quiet,
            screen: None,
            store,
            session: Mutex::new(session),
            api_key: Mutex::new(api_key),
            is_key_checked: tokio::sync::OnceCell::new(),
        })
    }

    /// The server.
    pub(crate) fn server(&self) -> &Server {
        &self.server
    }

    /// Begins a declared call.
    pub(crate) fn call<const N: usize>(&self, route: Route<N>, values: [&str; N]) -> Call<'_> {
        Call::new(self, route.method(), route.path(values))
    }

    /// Begins a declared call that needs no session.
    pub(crate) fn anonymous_call<const N: usize>(&self, route: Route<N>, values: [&str; N]) -> Call<'_> {
        self.call(route, values).anonymous()
    }

    /// Signs in and stores the session.
    pub(crate) async fn sign_in(&self, email: &str, password: &str) -> anyhow::Result<()> {
        let body = json!({ "email": email, "password": password });
        let answer = self.call(routes::SIGN_IN, []).anonymous().body(body).send().await?;
        self.keep(&answer, email)?;
        self.store.set_current(&self.server)
    }

    /// Trades the one-time code that a browser brought, and stores the session. Whose it is is not known yet.
    pub(crate) async fn sign_in_with_code(&self, code: &str, secret: &str) -> anyhow::Result<()> {
        let body = json!({ "code": code, "cli_secret": secret });
        let answer = self.call(routes::TRADE_CODE, []).anonymous().body(body).send().await?;
        self.keep(&answer, "")?;
        self.store.set_current(&self.server)
    }

    /// Writes into the stored session whose it is.
    pub(crate) fn name_session(&self, email: &str) -> anyhow::Result<()> {
        let mut session = guard(&self.session);
        match session.as_mut() {
            Some(session) if session.email != email => {
                email.clone_into(&mut session.email);
                self.store.save(&self.server, session)
            }
            _ => Ok(()),
        }
    }

    /// Stores a key that the server accepts, instead of a session.
    pub(crate) async fn sign_in_with_key(&self, key: &str) -> anyhow::Result<()> {
        *guard(&self.session) = None;
        *guard(&self.api_key) = Some(key.to_owned());
        // The least that any key may do.
        self.call(routes::LIST_WORKSPACES, []).query("limit", Some(1)).send().await?;
        self.store.save_key(&self.server, key)?;
        self.store.set_current(&self.server)
    }

    /// Sets the password of whoever was invited.
    pub(crate) async fn accept_invite(&self, token: &str, password: &str) -> anyhow::Result<()> {
        let body = json!({ "token": token, "password": password });
        self.call(routes::ACCEPT_INVITE, []).anonymous().body(body).send().await?;
        Ok(())
    }

    /// Forgets the session here, and ends it, or all of them, at the server. `false`: there was none.
    pub(crate) async fn sign_out(&self, everywhere: bool) -> anyhow::Result<bool> {
        if guard(&self.session).is_none() {
            // A key is not ended by the machine that forgets it: others may use it.
            return self.store.remove(&self.server);
        }
        let route = if everywhere { routes::SIGN_OUT_EVERYWHERE } else { routes::SIGN_OUT };
        let ended = self.call(route, []).send().await;
        // Whatever the server said: the person wants no session on this machine.
        self.store.remove(&self.server)?;
        match ended.map_err(|error| error.downcast::<ApiError>()) {
            Ok(_) | Err(Ok(ApiError::SignedOut { .. })) => Ok(true),
            Err(Ok(error)) => Err(error.into()),
            Err(Err(error)) => Err(error),
        }
    }

    /// The unit that calls are made for, if one was named.
    pub(crate) fn business_unit(&self) -> Option<&str> {
        self.business_unit.as_deref()
    }

    /// The caller's business unit, if they can act in exactly one. Archived units do not count.
    pub(crate) async fn only_business_unit(&self) -> anyhow::Result<Option<super::views::BusinessUnit>> {
        let mut page: super::Page<_> = self.call(routes::LIST_BUSINESS_UNITS, []).send().await?.read()?;
        Ok(page.items.pop().filter(|_| page.items.is_empty() && page.next_cursor.is_none()))
    }

    /// Fails if the API key belongs to another business unit than the selected one. The server would use the key's.
    pub(super) async fn require_key_of_unit(&self) -> anyhow::Result<()> {
        let Some(selected) = self.business_unit().filter(|_| guard(&self.api_key).is_some()) else {
            return Ok(());
        };
        let check = async || {
            let own = self.call(routes::LIST_BUSINESS_UNITS, []).without_unit().send().await?;
            match own.read::<super::Page<super::views::BusinessUnit>>()?.items.as_slice() {
                [own] if !own.slug.eq_ignore_ascii_case(selected) => anyhow::bail!(
                    "the API key acts only in the business unit {}, but --business-unit or PLUMB_BUSINESS_UNIT selects {selected}",
                    own.slug
                ),
                _ => Ok(()),
            }
        };
        self.is_key_checked.get_or_try_init(check).await.copied()
    }

    /// What is sent as the proof of who calls. Never printed unless the person asks for it.
    pub(crate) fn credential(&self) -> anyhow::Result<String> {
        Ok(self.access_token()?)
    }

    /// The token to send.
    pub(super) fn access_token(&self) -> Result<String, ApiError> {
        if let Some(key) = &*guard(&self.api_key) {
            return Ok(key.clone());
        }
        match &*guard(&self.session) {
            Some(session) => Ok(session.access_token.clone()),
            None => Err(self.signed_out()),
        }
    }

    /// False for an API key, which cannot be renewed.
    pub(crate) fn has_session(&self) -> bool {
        guard(&self.api_key).is_none()
    }

    /// Replaces an access token that the server refused, once for all processes that share the session: a refresh
    /// token works once, and using it twice ends the session.
    pub(super) async fn renew(&self, refused: &str) -> anyhow::Result<()> {
        let _guard = self.store.lock(&self.server).await?;
        let Some(stored) = self.store.find(&self.server)? else { return Err(self.signed_out().into()) };
        if stored.access_token != refused {
            *guard(&self.session) = Some(stored);
            return Ok(());
        }
        let body = json!({ "refresh_token": stored.refresh_token });
        let answer = self.call(routes::REFRESH_SESSION, []).anonymous().body(body).send().await;
        match answer {
            Ok(answer) => self.keep(&answer, &stored.email),
            Err(error) => match error.downcast_ref::<ApiError>() {
                Some(ApiError::Problem(problem)) if matches!(problem.status, 400..=403) => {
                    self.store.remove(&self.server)?;
                    Err(self.signed_out().into())
                }
                _ => Err(error),
            },
        }
    }

    fn keep(&self, answer: &Document, email: &str) -> anyhow::Result<()> {
        let pair: TokenPair = answer.read()?;
        let session = Session {
            server: self.server.to_string(),
            email: email.into(),
            access_token: pair.access_token,
            refresh_token: pair.refresh_token,
        };
        self.store.save(&self.server, &session)?;
        *guard(&self.session) = Some(session);
        *guard(&self.api_key) = None;
        Ok(())
    }

    fn signed_out(&self) -> ApiError {
        ApiError::SignedOut { server: self.server.to_string() }
    }
}

/// An HTTP client for API requests and downloads.
pub(crate) fn http_client(is_loopback: bool) -> reqwest::Result<reqwest::Client> {
    http_builder(is_loopback).read_timeout(READ_TIMEOUT).build()
}

/// The settings of every HTTP client of the CLI. A server on this machine is reached without a proxy.
pub(super) fn http_builder(is_loopback: bool) -> reqwest::ClientBuilder {
    let builder = plumbline_http::lazy_builder()
        .user_agent(concat!("plumb/", env!("CARGO_PKG_VERSION")))
        // A redirect is followed by hand, so that the token never goes to another host.
        .redirect(reqwest::redirect::Policy::none())
        .connect_timeout(CONNECT_TIMEOUT);
    if is_loopback { builder.no_proxy() } else { builder }
}

fn guard<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
