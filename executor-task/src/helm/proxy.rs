//! Runs `kubectl proxy` on a Unix socket. kubectl handles the kubeconfig, as it does for Helm.

use std::path::Path;
use std::time::Duration;

use plumbline_formats::protocol::RunPhase;

use super::api::Api;
use super::client::Client;
use crate::error::StepError;
use crate::logs::Log;
use crate::session::{Stop, StopSignal};

const START_MAX: Duration = Duration::from_secs(30);
const START_POLL: Duration = Duration::from_millis(10);
const GRACE: Duration = Duration::from_secs(5);

impl Client<'_> {
    /// Runs `work` with a proxy, which ends with it.
    pub(super) async fn with_api<T>(
        &self,
        log: &Log,
        work: impl AsyncFnOnce(&Api<'_>) -> Result<T, StepError>,
    ) -> Result<T, StepError> {
        let socket = self.session.layout.tmp.join(format!("{:08x}.sock", rand::random::<u32>()));
        let api = Api::new(self, &socket)?;
        let (quit, signal) = StopSignal::new(GRACE, RunPhase::Plan);
        let mut proxy = Box::pin(self.proxy(&socket, &signal));
        let is_listening = tokio::select! {
            ended = &mut proxy => {
                self.conclude(log, ended?)?;
                return Err(StepError::Transient("kubectl proxy exited".into()));
            }
            started = tokio::time::timeout(START_MAX, listening(&socket)) => started.is_ok(),
        };
        let working = async {
            let result = if is_listening {
                Box::pin(work(&api)).await
            } else {
                Err(StepError::Transient("kubectl proxy did not start".into()))
            };
            // It may have exited already.
            let _ = quit.send(Some(Stop::Cancelled));
            result
        };
        let (result, _) = tokio::join!(working, proxy);
        result.or_else(|error| self.session.stop.check().and(Err(error)))
    }
}

async fn listening(socket: &Path) {
    while tokio::net::UnixStream::connect(socket).await.is_err() {
        tokio::time::sleep(START_POLL).await;
    }
}
