//! The current keys of an AWS account. A role session is replaced when half of its duration has passed.

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use chrono::{DateTime, SecondsFormat, TimeDelta, Utc};
use plumbline_formats::protocol::IdentityTokenRequest;
use plumbline_formats::protocol::{AwsCredentials, AwsKeys, AwsRole, Bundle, RunPhase};
use serde_json::json;

use crate::callback::Callback;
use crate::credentials;
use crate::error::StepError;
use crate::log_redaction::Secrets;
use crate::session::Session;
use crate::settings::Settings;
use crate::terragrunt::Role;
use crate::token_files::{self, Renewal};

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
    wanted: IdentityTokenRequest,
    /// A role that is assumed with the account's keys, and whose sessions replace them.
    chained: OnceLock<AwsRole>,
    /// The keys, and when they were requested. Counting from the request never overstates a session's lifetime.
    current: Mutex<(AwsKeys, DateTime<Utc>)>,
}

/// Whether the child gets renewed sessions instead of keys in its environment. It cannot have both: SDKs prefer the keys.
pub(crate) fn are_served(bundle: &Bundle, aws: &AwsCredentials) -> Result<bool, StepError> {
    let Some(role) = &aws.role else { return Ok(false) };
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

/// Whether the workspace asks for keys in the environment.
pub(crate) fn is_renewal_off(bundle: &Bundle) -> bool {
    bundle.environment_variables.iter().any(|one| one.key == RENEWAL_VARIABLE && one.value == "off")
}

impl AwsSessions {
    /// Gets the first keys.
    pub(crate) async fn start(
        settings: &Settings,
        callback: &Callback,
        aws: &AwsCredentials,
        wanted: impl Into<IdentityTokenRequest>,
    ) -> Result<Self, StepError> {
        let (requested_at, wanted): (_, IdentityTokenRequest) = (Utc::now(), wanted.into());
        let keys = credentials::keys(settings, callback, aws, wanted.clone()).await?;
        Ok(Self(Arc::new(Inner {
            settings: settings.clone(),
            callback: callback.clone(),
            aws: aws.clone(),
            wanted,
            chained: OnceLock::new(),
            current: Mutex::new((keys, requested_at)),
        })))
    }

    /// From now on, the keys are sessions of Terragrunt's `iam_role`.
    pub(crate) async fn chain(&self, role: &Role, session: &Session) -> Result<(), StepError> {
        let run = || format!("plumbline-{}", session.bundle.run_id);
        let own = self.0.aws.role.as_ref().map(|own| own.session_name.clone());
        self.0.chained.get_or_init(|| AwsRole {
            role_arn: role.arn.clone(),
            external_id: String::new(),
            session_name: role.session_name.clone().or(own).unwrap_or_else(run),
            duration_seconds: role.duration_seconds,
            session_policy: None,
            tags: std::collections::BTreeMap::new(),
        });
        self.renew(&session.secrets).await
    }

    async fn renew(&self, secrets: &Secrets) -> Result<(), StepError> {
        let (Inner { settings, callback, aws, wanted, chained, .. }, now) = (&*self.0, Utc::now());
        let mut keys = Box::pin(credentials::keys(settings, callback, aws, wanted.clone())).await?;
        if let Some(role) = chained.get() {
            let (source, role) = (Some(keys), Some(role.clone()));
            let aws = AwsCredentials { keys: source, role, web_identity: false, ..aws.clone() };
            keys = Box::pin(credentials::keys(settings, callback, &aws, wanted.clone())).await?;
        }
        // First, so that the child never has keys that its log would show.
        secrets.add(credentials::words(&keys).into_iter().flatten());
        *self.current() = (keys, now);
        Ok(())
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
        if let Err(error) = self.renew(secrets).await {
            tracing::warn!(%error, "failed to renew the AWS role session; retrying");
        }
    }

    /// Renews in the background until the result is dropped or the attempt is fenced.
    pub(crate) async fn keep_renewed(&self, session: &Session) -> Renewal {
        self.keep(session, || {}).await
    }

    /// [`Self::keep_renewed`], with the latest session in a file that a `credential_process` can print.
    pub(crate) async fn keep_in_file(&self, session: &Session, path: &Path) -> Result<Renewal, StepError> {
        let (sessions, isolation, path) = (self.clone(), session.isolation, path.to_owned());
        // Two writers would share the temporary file.
        let turn = Arc::new(Mutex::new(()));
        let write = move || {
            let _turn = turn.lock().unwrap_or_else(PoisonError::into_inner);
            token_files::replace(&path, &sessions.for_process(), isolation)
        };
        let write_again = write.clone();
        let renewal = self.keep(session, move || {
            if let Err(error) = write_again() {
                tracing::warn!(%error, "failed to write the keys of an AWS profile; retrying");
            }
        });
        let renewal = renewal.await;
        write().map_err(StepError::machine("failed to write the credential files"))?;
        Ok(renewal)
    }

    /// The expiry is stated early, because some SDKs use keys until its last second. Renewal comes earlier still.
    fn for_process(&self) -> String {
        let (keys, requested_at) = self.current().clone();
        let expires_at = requested_at + self.duration().unwrap_or_default() * 3 / 4;
        let document = json!({
            "Version": 1,
            "AccessKeyId": keys.access_key_id,
            "SecretAccessKey": keys.secret_access_key,
            "SessionToken": keys.session_token,
            "Expiration": expires_at.to_rfc3339_opts(SecondsFormat::Secs, true),
        });
        document.to_string()
    }

    async fn keep(&self, session: &Session, after_check: impl Fn() + Send + 'static) -> Renewal {
        let (sessions, secrets, stop) = (self.clone(), Arc::clone(&session.secrets), session.stop.clone());
        if self.valid().is_none() && !stop.is_fenced() {
            self.renew_if_due(&secrets).await;
        }
        let duration = self.duration().and_then(|duration| duration.to_std().ok());
        let pause = duration.unwrap_or(Duration::MAX) / CHECKS_PER_SESSION;
        Renewal(tokio::spawn(async move {
            while !stop.is_fenced() {
                sessions.renew_if_due(&secrets).await;
                after_check();
                tokio::time::sleep(pause).await;
            }
        }))
    }

    /// `None` for stored keys, which do not expire.
    fn duration(&self) -> Option<TimeDelta> {
        self.0
            .chained
            .get()
            .or(self.0.aws.role.as_ref())
            .map(|role| TimeDelta::seconds(role.duration_seconds.into()))
    }

    fn current(&self) -> MutexGuard<'_, (AwsKeys, DateTime<Utc>)> {
        self.0.current.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
