//! Sends a file to a presigned URL of the object store, never holding it in memory as a whole.

use std::fs::File;
use std::io::Seek as _;

use plumbline_core::formats::protocol::Presigned;
use plumbline_state_proxy::{Pauses, transfers};
use url::Url;

use super::client::{CONNECT_TIMEOUT, Client, http_builder};
use super::problem::ApiError;

const TRIES: u32 = 3;

impl Client {
    /// Sends the whole file. The store gets neither the token nor the business unit.
    pub(crate) async fn upload(&self, to: &Presigned, file: &File) -> anyhow::Result<()> {
        let target = Url::parse(&to.url).ok().filter(|target| self.server.may_redirect_to(target));
        let target = target.ok_or_else(|| ApiError::BadRedirect { server: self.server.to_string() })?;
        // Not the API's client, whose read timeout also runs while a request is being sent.
        let http = http_builder(self.server.is_loopback()).build()?;
        let size_bytes = file.metadata()?.len();
        let (mut pauses, mut tries) = (Pauses::up_to(CONNECT_TIMEOUT), 1);
        loop {
            let mut body = file.try_clone()?;
            body.rewind()?;
            let sent = transfers::put_file(&http, to, tokio::fs::File::from_std(body), size_bytes).await;
            let Err(reason) = sent else { return Ok(()) };
            anyhow::ensure!(
                tries < TRIES,
                "the upload to {} failed: {reason}; run the command again",
                target.host_str().unwrap_or_default()
            );
            tries += 1;
            pauses.pause().await;
        }
    }
}
