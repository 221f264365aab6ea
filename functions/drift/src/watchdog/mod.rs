//! The liveness watchdog: notifies Slack when the API or the database has been down for a set time, and when it recovers.
//!
//! It needs neither of them: its settings are in the environment and its memory is in an object store. A message is
//! recorded after Slack accepts it, so an invocation that is killed can cause a duplicate but never a loss.

mod markers;
mod settings;

use std::time::Duration;

use chrono::{DateTime, Utc};
use plumbline_core::Deps;
use plumbline_core::delivery::notifications::messages::{Message, slack};
use plumbline_core::formats::ids::IdSource;
use plumbline_core::platform::adapters::web::{self, Bounds, Question, WebError};
use plumbline_core::platform::db::{Db, DbError, pending_migrations};
use plumbline_core::platform::ports::{BlobError, BlobStore};
use url::Url;

use markers::{Marker, Markers};

const POST_TIMEOUT: Duration = Duration::from_secs(10);
const RESPONSE_BYTES_MAX: usize = 64 << 10;

/// The watchdog's settings. It has no `Debug` output because the URL is a secret.
pub struct Watchdog {
    webhook_url: Url,
    /// Replaces the public URL in probes.
    api_url: Option<String>,
    down_minutes: i64,
    /// A component that does not respond within this time is down.
    pub probe_timeout: Duration,
}

/// The installation that a watchdog checks.
pub struct Watched<'a> {
    /// The database to probe.
    pub db: &'a Db,
    /// Where outages are tracked.
    pub markers: &'a dyn BlobStore,
    /// Names the installation in messages.
    pub public_url: &'a str,
}

/// Why the watchdog could not do its work. Never contains the webhook URL.
#[derive(Debug, thiserror::Error)]
pub enum WatchdogError {
    /// The markers could not be read or written.
    #[error("cannot track outages: {0}")]
    Store(#[from] BlobError),
    /// Slack did not accept a message.
    #[error("cannot notify Slack: {0}")]
    Slack(#[from] WebError),
}

impl Watchdog {
    /// Probes the API and the database, and sends the messages that are due at `now`.
    pub async fn check(&self, deps: &Deps, now: DateTime<Utc>) -> Result<(), WatchdogError> {
        self.check_on(&Watched { db: &deps.db, markers: &*deps.blobs, public_url: &deps.public_url }, now)
            .await
    }

    /// Like [`Watchdog::check`], for a process that has no [`Deps`].
    pub async fn check_on(&self, watched: &Watched<'_>, now: DateTime<Utc>) -> Result<(), WatchdogError> {
        let api_url = self.api_url.as_deref().unwrap_or(watched.public_url);
        let (api, database) =
            (Markers { watched, component: "API" }, Markers { watched, component: "database" });
        let (api, database) = tokio::join!(
            Box::pin(self.watch(&api, probe_api(api_url, self.probe_timeout), now)),
            Box::pin(self.watch(&database, probe_database(watched.db), now)),
        );
        api.and(database)
    }

    async fn watch(
        &self,
        markers: &Markers<'_>,
        probe: impl Future<Output = Result<(), String>>,
        now: DateTime<Utc>,
    ) -> Result<(), WatchdogError> {
        let probed = tokio::time::timeout(self.probe_timeout, probe).await;
        let failure = probed.unwrap_or_else(|_| Err("the probe timed out".to_owned())).err();
        if let Some(reason) = &failure {
            tracing::warn!(component = markers.component, %reason, "a liveness probe failed");
        } else if markers.find(Marker::Failing).await?.is_none()
            && markers.find(Marker::Outage).await?.is_none()
        {
            return Ok(());
        }
        match markers.lock(now).await {
            Ok(true) => {}
            Ok(false) => return Ok(()),
            Err(error) => {
                // Without markers, a long outage looks like a brief one. Repeated messages are better than none.
                if let Some(reason) = &failure {
                    let message =
                        Message::outage(markers.component, None, reason, markers.watched.public_url);
                    self.post(&message).await?;
                }
                return Err(error.into());
            }
        }
        let result = match &failure {
            Some(reason) => self.record_failure(markers, reason, now).await,
            None => self.record_success(markers, now).await,
        };
        let unlocked = markers.delete(Marker::Lock).await;
        result.and(unlocked.map_err(WatchdogError::from))
    }

    async fn record_failure(
        &self,
        markers: &Markers<'_>,
        reason: &str,
        now: DateTime<Utc>,
    ) -> Result<(), WatchdogError> {
        // If the recovery has not been reported yet, the same outage continues.
        markers.delete(Marker::Recovered).await?;
        let since = markers.ensure(Marker::Failing, now).await?;
        if minutes_between(since, now) < self.down_minutes || markers.find(Marker::Reported).await?.is_some()
        {
            return Ok(());
        }
        let since = markers.ensure(Marker::Outage, since).await?;
        let message = Message::outage(markers.component, Some(since), reason, markers.watched.public_url);
        self.post(&message).await?;
        markers.ensure(Marker::Reported, now).await?;
        Ok(())
    }

    async fn record_success(&self, markers: &Markers<'_>, now: DateTime<Utc>) -> Result<(), WatchdogError> {
        markers.delete(Marker::Failing).await?;
        let Some(since) = markers.find(Marker::Outage).await? else { return Ok(()) };
        let minutes = minutes_between(since, markers.ensure(Marker::Recovered, now).await?);
        let message = Message::recovery(markers.component, since, minutes, markers.watched.public_url);
        self.post(&message).await?;
        // `Reported` goes first: left behind without its outage, it would suppress the next one.
        for marker in [Marker::Reported, Marker::Outage, Marker::Recovered] {
            markers.delete(marker).await?;
        }
        Ok(())
    }

    async fn post(&self, message: &Message) -> Result<(), WebError> {
        let body = slack::render(message, IdSource.mint());
        request(Question::json(&self.webhook_url, &body), POST_TIMEOUT).await
    }
}

/// Rounded, so that an invocation that starts a second early does not postpone a message by a whole interval.
fn minutes_between(start: DateTime<Utc>, end: DateTime<Utc>) -> i64 {
    ((end - start).num_seconds().max(0) + 30) / 60
}

async fn probe_api(api_url: &str, timeout: Duration) -> Result<(), String> {
    let url = web::below(api_url, &["api", "v1", "health", "live"]).map_err(|error| error.to_string())?;
    request(Question::get(&url), timeout).await.map_err(|error| error.to_string())
}

/// Any statement would do; every role may run this one.
async fn probe_database(db: &Db) -> Result<(), String> {
    let describe = |error: DbError| error.to_string();
    let conn = db.conn().await.map_err(describe)?;
    pending_migrations(&conn).await.map(drop).map_err(describe)
}

async fn request(question: Question<'_>, timeout: Duration) -> Result<(), WebError> {
    let host = question.host().to_owned();
    // Both URLs are set by the operator, not by a tenant, so they may be private.
    let bounds = Bounds { allow_private: true, timeout, bytes_max: RESPONSE_BYTES_MAX };
    let status = web::ask(question, bounds).await?.status;
    if status.is_success() { Ok(()) } else { Err(WebError::Refused(format!("{host} returned {status}"))) }
}
