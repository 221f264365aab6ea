//! The values of a Helm workspace's release: which are secret, and which installed ones an apply would drop.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use flate2::read::GzDecoder;
use plumbline_formats::releases::value_secrets::{
    embedded_secrets, is_secret_key, remove_references, secrets_in_values,
};
use plumbline_formats::releases::values::{dropped, dropped_notice, generates_secret, merge_files};
use plumbline_formats::releases::{History, Manifest, ReleaseName};
use plumbline_formats::variables::helm::{Step, ValuePath, scalars};
use serde_json::Value;

use super::client::{Client, Reach, json};
use super::compare::Compared;
use super::package::{FILE_BYTES_MAX, Package};
use super::render::Renderer;
use crate::error::StepError;
use crate::redaction_set;

/// All values that a plan involves. They hold secrets.
pub(super) struct Values {
    /// Of the package's files and variables.
    wanted: Value,
    /// Of the packaged chart.
    defaults: Value,
    /// Of the installed revision, with its chart's defaults.
    computed: Value,
    /// Those of all three that are secret by their keys.
    named_secrets: BTreeSet<String>,
}

impl Values {
    /// Reads the values, and masks the secret ones in what Helm and the API server report from now on.
    pub(super) async fn read(
        client: &Client<'_>,
        release: &ReleaseName,
        history: &History,
        package: &Package<'_>,
    ) -> Result<Self, StepError> {
        let wanted = package.merged_values().unwrap_or_default();
        let defaults = package.chart().and_then(|chart| defaults(&chart)).unwrap_or_default();
        let computed = installed(client, release, history, true).await?;
        let named_secrets = [&wanted, &defaults, &computed].into_iter().flat_map(secrets_in_values).collect();
        let values = Self { wanted, defaults, computed, named_secrets };
        client.mask_in_output(&Vec::from_iter(values.named_secrets.iter().cloned()));
        // The installed value of a secret variable is secret, whatever its key.
        let variables = client.session.bundle.variables.iter().filter(|variable| variable.is_secret);
        let paths = variables.filter_map(|variable| ValuePath::of_key(&variable.key).ok());
        let replaced = paths.filter_map(|path| path.find(&values.computed)).flat_map(scalars);
        client.session.secrets.add_many(&replaced.collect());
        Ok(values)
    }

    /// Masks the values that are secret by their keys in every output, and returns them.
    pub(super) async fn mask(
        &self,
        client: &Client<'_>,
        compared: &Compared,
    ) -> Result<BTreeSet<String>, StepError> {
        let mut secrets = self.named_secrets.clone();
        for object in compared.rendered.iter().chain(&compared.last).flat_map(Manifest::objects) {
            remove_references(&mut secrets, &object.body);
        }
        client.session.secrets.add_many(&secrets);
        redaction_set::report_release(client.session, &self.computed).await?;
        Ok(secrets)
    }

    /// Warns of the installed values that the package lacks. Removing a value that this workspace applied is
    /// intended, unless the chart may generate a secret in its place. `compared` is `None` if the plan failed.
    pub(super) async fn warn_of_dropped(
        &self,
        renderer: &Renderer<'_>,
        compared: Option<&Compared>,
    ) -> Result<(), StepError> {
        let Renderer { client, release, history, package, log, .. } = *renderer;
        let Some(base) = history.base().filter(|_| package.chart().is_some()) else { return Ok(()) };
        let bundle = &client.session.bundle;
        let renders = compared
            .and_then(|compared| compared.rendered.as_ref().zip(compared.evidence.second_render.as_ref()));
        let is_ours = history.is_base_ours() && bundle.release.as_ref() == Some(release);
        if is_ours && !renders.is_some_and(|(first, second)| generates_secret(first, second)) {
            return Ok(());
        }
        let given = installed(client, release, history, false).await?;
        let dropped = dropped(&given, &self.wanted, &self.defaults);
        let texts = |last: &[Manifest; 2]| Vec::from_iter(last.iter().flat_map(Manifest::secret_texts));
        let in_secrets = match compared {
            Some(compared) => texts(&compared.last),
            None => texts(&client.given(&client.unsent, release, base).await?),
        };
        let named = &self.named_secrets;
        let is_secret = |path: &ValuePath, value: &Value| {
            let is_named = matches!(path.0.last(), Some(Step::Key(name)) if is_secret_key(name));
            match value {
                Value::Bool(_) => false,
                Value::String(text) => {
                    is_named
                        || in_secrets.iter().chain(named).any(|secret| secret.contains(text))
                        || !embedded_secrets(text).is_empty()
                        || client.session.secrets.redact_text(text).is_some()
                }
                other => is_named || named.contains(&other.to_string()),
            }
        };
        if let Some(notice) =
            dropped_notice(&dropped, release, &client.session.bundle.workspace_argument, is_secret)
        {
            log.warning(notice);
        }
        Ok(())
    }
}

/// The values of the installed revision; null if there is none.
async fn installed(
    client: &Client<'_>,
    release: &ReleaseName,
    history: &History,
    with_defaults: bool,
) -> Result<Value, StepError> {
    let Some(base) = history.base() else { return Ok(Value::Null) };
    let args = client.options.installed_values(release, base.revision, with_defaults);
    // Its warnings quote values that are not known to be secret yet.
    json("helm get values", &client.ask_quietly(args, Reach::Cluster).await?)
}

/// The chart's own `values.yaml`.
fn defaults(chart: &str) -> Option<Value> {
    let mut archive = tar::Archive::new(GzDecoder::new(File::open(chart).ok()?));
    let is_values = |path: &Path| path.iter().count() == 2 && path.ends_with("values.yaml");
    let mut entries = archive.entries().ok()?.map_while(Result::ok);
    let entry = entries.find(|entry| entry.path().is_ok_and(|path| is_values(&path)))?;
    let mut text = Vec::new();
    entry.take(FILE_BYTES_MAX).read_to_end(&mut text).ok()?;
    merge_files([text.as_slice()])
}
