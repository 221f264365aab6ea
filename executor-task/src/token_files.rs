//! Files that hold a token for as long as a call of the child lasts, and are fresh whenever somebody reads them.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use plumbline_formats::protocol::IdentityTokenRequest;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::callback::Callback;
use crate::cluster_tokens::ClusterTokens;
use crate::eks_tokens::EksTokens;
use crate::error::StepError;
use crate::identity_tokens;
use crate::isolation::Isolation;
use crate::log_redaction::Secrets;

/// Shortest time between two tokens: at the end of an attempt they are over soon.
const RENEWAL_PAUSE_MIN: Duration = Duration::from_secs(5);

/// Who makes the tokens.
#[derive(Clone)]
pub(crate) enum Maker {
    /// The installation's issuer.
    Issuer(Callback, IdentityTokenRequest),
    /// We do, for an EKS cluster.
    Eks(EksTokens),
    /// Google or Microsoft Entra ID, for a GKE or AKS cluster.
    Cloud(ClusterTokens),
}

/// A file, and what belongs into it.
pub(crate) struct TokenFile {
    pub(crate) maker: Maker,
    pub(crate) secrets: Arc<Secrets>,
    pub(crate) isolation: Isolation,
    pub(crate) path: PathBuf,
}

/// A task that renews credentials until this is dropped.
pub(crate) struct Renewal(pub(crate) JoinHandle<()>);

impl Drop for Renewal {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Writes a token to the file and replaces it long before it expires. The receiver has the latest token.
pub(crate) async fn keep(file: TokenFile) -> Result<(Renewal, watch::Receiver<String>), StepError> {
    let (token, mut pause) = file.renew().await?;
    let (sender, latest) = watch::channel(token);
    let task = tokio::spawn(async move {
        loop {
            tokio::time::sleep(pause).await;
            pause = match file.renew().await {
                Ok((token, pause)) => {
                    sender.send_replace(token);
                    pause
                }
                Err(error) => {
                    tracing::warn!(%error, "failed to renew a token file; retrying");
                    RENEWAL_PAUSE_MIN
                }
            };
        }
    });
    Ok((Renewal(task), latest))
}

impl TokenFile {
    /// Returns the new token and the time until the next renewal.
    async fn renew(&self) -> Result<(String, Duration), StepError> {
        let (token, pause) = match &self.maker {
            Maker::Issuer(callback, wanted) => {
                let fresh = identity_tokens::fetch(callback, wanted.clone()).await?;
                (fresh.token, Duration::from_secs(fresh.expires_in_seconds) / 2)
            }
            Maker::Eks(tokens) => (tokens.make(&self.secrets).await, tokens.pause()),
            Maker::Cloud(tokens) => tokens.current().await?,
        };
        self.secrets.add_passing(&token);
        replace(&self.path, &token, self.isolation)
            .map_err(StepError::machine("failed to write a token file"))?;
        Ok((token, pause.max(RENEWAL_PAUSE_MIN)))
    }
}

/// Writes a file for the child in one step, so that a reader never gets a part of it.
pub(crate) fn replace(path: &Path, content: &str, isolation: Isolation) -> std::io::Result<()> {
    let fresh = path.with_extension("fresh");
    std::fs::write(&fresh, content)?;
    isolation.share(&fresh)?;
    std::fs::rename(fresh, path)
}
