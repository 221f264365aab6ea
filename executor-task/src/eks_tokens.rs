//! Tokens for an EKS cluster. They are signed here: the child gets them and never the keys.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use chrono::Utc;
use plumbline_core::formats::protocol::{AwsCredentials, AwsKeys, EksAccess, TokenFor};
use plumbline_sts::eks_token;
use tokio::time::Instant;

use crate::callback::Callback;
use crate::credentials;
use crate::error::StepError;
use crate::log_redaction::Secrets;
use crate::settings::Settings;

/// Makes tokens for one cluster, for as long as the attempt lasts. Clones are the same.
#[derive(Clone)]
pub(crate) struct EksTokens(Arc<Inner>);

struct Inner {
    settings: Settings,
    callback: Callback,
    cluster_name: String,
    aws: AwsCredentials,
    keys: Mutex<Keys>,
}

struct Keys {
    now: AwsKeys,
    /// Those of a role end before a long attempt does.
    renew_at: Option<Instant>,
}

impl EksTokens {
    /// Gets the keys of the cluster's account.
    pub(crate) async fn prepare(
        settings: &Settings,
        callback: &Callback,
        access: &EksAccess,
    ) -> Result<Self, StepError> {
        let now = credentials::keys(settings, callback, &access.aws, TokenFor::Cluster).await?;
        Ok(Self(Arc::new(Inner {
            settings: settings.clone(),
            callback: callback.clone(),
            cluster_name: access.cluster_name.clone(),
            keys: Mutex::new(Keys { now, renew_at: renew_at(&access.aws) }),
            aws: access.aws.clone(),
        })))
    }

    /// Those that tokens are signed with now.
    pub(crate) fn keys(&self) -> AwsKeys {
        self.0.keys().now.clone()
    }

    /// How long to wait until another one is made.
    pub(crate) fn pause(&self) -> Duration {
        self.0.settings.eks_token_pause
    }

    /// A token that is good for a quarter of an hour from now.
    pub(crate) async fn make(&self, secrets: &Secrets) -> String {
        let Inner { settings, callback, cluster_name, aws, .. } = &*self.0;
        let is_due = self.0.keys().renew_at.is_some_and(|at| at <= Instant::now());
        if is_due {
            match credentials::keys(settings, callback, aws, TokenFor::Cluster).await {
                Ok(now) => {
                    secrets.add(credentials::words(&now).into_iter().flatten());
                    *self.0.keys() = Keys { now, renew_at: renew_at(aws) };
                }
                // Those that we have are good for as long again.
                Err(error) => {
                    tracing::warn!(%error, "failed to renew the cluster's AWS credentials; retrying");
                }
            }
        }
        eks_token(&self.keys(), &aws.sts_region, cluster_name, Utc::now())
    }
}

impl Inner {
    fn keys(&self) -> MutexGuard<'_, Keys> {
        self.keys.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn renew_at(aws: &AwsCredentials) -> Option<Instant> {
    let seconds = u64::try_from(aws.role.as_ref()?.duration_seconds).unwrap_or_default();
    Some(Instant::now() + Duration::from_secs(seconds) / 2)
}
