//! Keeps Secret values out of what `helm` prints about a release.
//!
//! The output is held back until the command ends. If it reports anything on standard error, the Secrets that it may
//! quote are looked up first: those of the chart, of the recent revisions and in the cluster.

use plumbline_formats::releases::{Manifest, ReleaseName, likely_secrets};

use super::client::{Client, Reach, parse};
use super::package::Package;
use crate::error::StepError;
use crate::logs::Log;

/// Runs the commands of `helm` that handle the values or the objects of one release.
#[derive(Clone, Copy)]
pub(super) struct Guarded<'a> {
    pub(super) client: &'a Client<'a>,
    pub(super) release: &'a ReleaseName,
    /// The chart and values, if the command uses any.
    pub(super) package: Option<&'a Package<'a>>,
}

impl Guarded<'_> {
    /// Runs a command and logs all of its output.
    pub(super) async fn helm(self, log: &Log, args: Vec<String>, reach: Reach<'_>) -> Result<(), StepError> {
        let captured = self.client.capture_helm(log, args, reach).await?;
        self.look_up_if(captured.has_diagnostics()).await;
        log.write(self.client.masked(captured.stdout()).as_bytes());
        self.client.conclude(log, captured).map(drop)
    }

    /// Runs a command against the cluster, logs its standard error and returns its standard output.
    pub(super) async fn ask(self, log: &Log, args: Vec<String>) -> Result<Vec<u8>, StepError> {
        let captured = self.client.capture_helm(log, args, Reach::Cluster).await?;
        self.look_up_if(captured.has_diagnostics()).await;
        self.client.conclude(log, captured)
    }

    /// A lookup can fail for the same reason as the command did. The command's own error is the one to report.
    async fn look_up_if(self, is_needed: bool) {
        let session = self.client.session;
        if !is_needed || session.stop.check().is_err() {
            return;
        }
        let _ = Box::pin(self.look_up_package(&self.client.unsent)).await;
        let _ = Box::pin(self.look_up_release(&self.client.unsent)).await;
    }

    async fn look_up_package(self, log: &Log) -> Result<(), StepError> {
        let Self { client, release, package } = self;
        let Some((chart, files)) = package.and_then(|package| Some((package.chart()?, package.values())))
        else {
            return Ok(());
        };
        // A chart that cannot be rendered has no Secrets to read, but its error may quote a value.
        for text in files.iter().filter_map(|path| std::fs::read(path).ok()) {
            client.mask_in_output(&likely_secrets(&text));
        }
        let rendered =
            client.ask(log, client.options.template_offline(release, &files, &chart), Reach::Files).await?;
        client.mask_secrets_of(&parse(&rendered, release)?);
        Ok(())
    }

    async fn look_up_release(self, log: &Log) -> Result<(), StepError> {
        let Self { client, release, .. } = self;
        let mut manifests = Vec::new();
        for revision in client.history(log, release).await?.recent() {
            let given = client.given(log, release, revision).await?;
            given.iter().for_each(|manifest| client.mask_secrets_of(manifest));
            manifests.extend(given);
        }
        if manifests.iter().flat_map(Manifest::objects).any(|object| object.key.is_secret()) {
            let manifests: Vec<&Manifest> = manifests.iter().collect();
            let objects = client.with_api(log, async |api| Ok(api.live(&manifests).await?)).await?;
            client.mask_secrets_of(&Manifest::of_secrets(&objects, &release.namespace));
        }
        Ok(())
    }
}
