//! Tokens for an EKS cluster. They are signed here: the child gets them and never the keys.

use std::time::Duration;

use chrono::Utc;
use plumbline_formats::protocol::{AwsKeys, EksAccess, TokenFor};
use plumbline_sts::eks_token;

use crate::aws_sessions::AwsSessions;
use crate::callback::Callback;
use crate::error::StepError;
use crate::log_redaction::Secrets;
use crate::settings::Settings;

/// Makes tokens for one cluster, for as long as the attempt lasts. Clones are the same.
#[derive(Clone)]
pub(crate) struct EksTokens {
    sessions: AwsSessions,
    cluster_name: String,
    sts_region: String,
    pause: Duration,
}

impl EksTokens {
    /// Gets the keys of the cluster's account.
    pub(crate) async fn prepare(
        settings: &Settings,
        callback: &Callback,
        access: &EksAccess,
    ) -> Result<Self, StepError> {
        Ok(Self {
            sessions: AwsSessions::start(settings, callback, &access.aws, TokenFor::Cluster).await?,
            cluster_name: access.cluster_name.clone(),
            sts_region: access.aws.sts_region.clone(),
            pause: settings.eks_token_pause,
        })
    }

    /// Those that tokens are signed with now.
    pub(crate) fn keys(&self) -> AwsKeys {
        self.sessions.keys()
    }

    /// How long to wait until another one is made.
    pub(crate) fn pause(&self) -> Duration {
        self.pause
    }

    /// A token that is good for a quarter of an hour from now.
    pub(crate) async fn make(&self, secrets: &Secrets) -> String {
        self.sessions.renew_if_due(secrets).await;
        eks_token(&self.keys(), &self.sts_region, &self.cluster_name, Utc::now())
    }
}
