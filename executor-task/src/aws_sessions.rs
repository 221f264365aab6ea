//! The current keys of an AWS account. A role session is replaced when half of its duration has passed.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use chrono::{DateTime, TimeDelta, Utc};
use plumbline_formats::protocol::{AwsCredentials, AwsKeys, Bundle, RunPhase, TokenFor};

use crate::callback::Callback;
use crate::credentials;
use crate::error::StepError;
use crate::log_redaction::Secrets;
use crate::session::Session;
use crate::settings::Settings;
use crate::token_files::Renewal;

/// The workspace environment variable that turns renewal off, for scripts that read `AWS_ACCESS_KEY_ID`.
const RENEWAL_VARIABLE: &str = "AWS_SESSION_RENEWAL";
/// How often renewal is considered, and retried after a failure, within a session's duration.
const CHECKS_PER_SESSION: u32 = 30;

/// The sessions of one account during an attempt. Clones share them.
#[derive(Clone)]
pub(crate) struct AwsSessions(Arc<Inner>);

struct Inner {
    settings: Settings,
    callback: Callback,
    aws: AwsCredentials,
    wanted: TokenFor,
    /// The keys, and when they were requested. Counting from the request never overstates a session's lifetime.
    current: Mutex<(AwsKeys, DateTime<Utc>)>,
}

/// Whether the child gets renewed sessions instead of keys in its environment. It cannot have both: SDKs prefer the keys.
pub(crate) fn are_served(bundle: &Bundle) -> Result<bool, StepError> {
    let Some(role) = bundle.aws.as_ref().and_then(|aws| aws.role.as_ref()) else { return Ok(false) };
    let setting = bundle.environment_variables.iter().find(|variable| variable.key == RENEWAL_VARIABLE);
    match setting.map(|variable| variable.value.as_str()) {
        None | Some("on") => {
            let session_seconds = u64::try_from(role.duration_seconds).unwrap_or_default();
            Ok(bundle.phase == RunPhase::Apply && session_seconds < bundle.lease.wall_clock_seconds)
        }
        Some("off") => Ok(false),
        Some(_) => Err(StepError::Permanent(format!(
            "the environment variable {RENEWAL_VARIABLE} must be on or off"
        ))),
    }
}

impl AwsSessions {
    /// Gets the first keys.
    pub(crate) async fn start(
        settings: &Settings,
        callback: &Callback,
        aws: &AwsCredentials,
        wanted: TokenFor,
    ) -> Result<Self, StepError> {
        let requested_at = Utc::now();
        let keys = credentials::keys(settings, callback, aws, wanted).await?;
        Ok(Self(Arc::new(Inner {
            settings: settings.clone(),
            callback: callback.clone(),
            aws: aws.clone(),
            wanted,
            current: Mutex::new((keys, requested_at)),
        })))
    }

    /// The latest keys.
    pub(crate) fn keys(&self) -> AwsKeys {
        self.current().0.clone()
    }

    /// The latest role session and its expiry; `None` if it has expired or the account has no role.
    pub(crate) fn valid(&self) -> Option<(AwsKeys, DateTime<Utc>)> {
        let (keys, requested_at) = self.current().clone();
        let expires_at = requested_at + self.duration()?;
        (Utc::now() < expires_at).then_some((keys, expires_at))
    }

    /// Assumes the role again if that is due. After a failure the previous session stays in use.
    pub(crate) async fn renew_if_due(&self, secrets: &Secrets) {
        let (now, requested_at) = (Utc::now(), self.current().1);
        if self.duration().is_none_or(|duration| now < requested_at + duration / 2) {
            return;
        }
        let Inner { settings, callback, aws, wanted, .. } = &*self.0;
        match credentials::keys(settings, callback, aws, *wanted).await {
            Ok(keys) => {
                // First, so that the child never has keys that its log would show.
                secrets.add(credentials::words(&keys).into_iter().flatten());
                *self.current() = (keys, now);
            }
            Err(error) => tracing::warn!(%error, "failed to renew the AWS role session; retrying"),
        }
    }

    /// Renews in the background until the result is dropped or the attempt is fenced.
    pub(crate) async fn keep_renewed(&self, session: &Session) -> Renewal {
        let (sessions, secrets, stop) = (self.clone(), Arc::clone(&session.secrets), session.stop.clone());
        if self.valid().is_none() && !stop.is_fenced() {
            self.renew_if_due(&secrets).await;
        }
        let duration = self.duration().and_then(|duration| duration.to_std().ok());
        let pause = duration.unwrap_or(Duration::MAX) / CHECKS_PER_SESSION;
        Renewal(tokio::spawn(async move {
            while !stop.is_fenced() {
                sessions.renew_if_due(&secrets).await;
                tokio::time::sleep(pause).await;
            }
        }))
    }

    /// `None` for stored keys, which do not expire.
    fn duration(&self) -> Option<TimeDelta> {
        self.0.aws.role.as_ref().map(|role| TimeDelta::seconds(role.duration_seconds.into()))
    }

    fn current(&self) -> MutexGuard<'_, (AwsKeys, DateTime<Utc>)> {
        self.0.current.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
