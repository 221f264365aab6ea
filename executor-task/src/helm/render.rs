//! Gets the manifest that `helm upgrade --install` would apply.
//!
//! It comes from Helm's server-side dry run. Helm refuses that for a pending release, and for custom resources whose CRDs the
//! first install brings along; `helm template` renders those.

use std::time::Duration;

use futures::stream::{self, StreamExt as _};
use plumbline_formats::releases::{
    Capabilities, History, Manifest, NOT_INSTALLED, Object, Part, Patience, ReleaseName,
};
use serde_json::Value;

use super::api::{Api, ApiError, REQUESTS_MAX, Target, prefix};
use super::archive::Contents;
use super::client::{Client, Reach, parse};
use super::package::Package;
use crate::error::StepError;
use crate::logs::Log;

/// Between two renders of a chart that uses the time, which is often cut to seconds.
const CLOCK_TICK: Duration = Duration::from_secs(1);

/// A rendered chart.
pub(super) struct Rendered {
    pub(super) contents: Contents,
    /// With hooks and the objects of `crds/`.
    pub(super) manifest: Manifest,
    /// Another render, if one was asked for and may differ.
    pub(super) second: Option<Manifest>,
    /// Validated in place of the objects with their keys, which are recreated to change an immutable field. A recreated
    /// Job or Pod keeps nothing of the live one, and is not validated.
    pub(super) substitutes: Vec<Object>,
    /// Whether Helm would undo a failed operation, which runs further hooks.
    pub(super) rolls_back: bool,
    /// Helm 4's default. Server-side apply needs names, so a chart with `generateName` hooks is patched as by Helm 3.
    pub(super) applies_server_side: bool,
}

/// One release of one package.
pub(super) struct Renderer<'a> {
    pub(super) client: &'a Client<'a>,
    pub(super) api: &'a Api<'a>,
    pub(super) release: &'a ReleaseName,
    pub(super) history: &'a History,
    pub(super) package: &'a Package<'a>,
    pub(super) patience: Patience,
    pub(super) log: &'a Log,
}

impl Renderer<'_> {
    /// `None` if the package has no chart.
    pub(super) async fn render(&self, finds_generated: bool) -> Result<Option<Rendered>, StepError> {
        let Some(chart) = self.package.chart() else { return Ok(None) };
        let contents = Contents::read(&chart, &self.package.values())
            .map_err(|error| StepError::Permanent(format!("the chart cannot be read: {error}")))?;
        let (mut offline, mut told) = (Manifest::default(), None);
        let mut missing = Vec::new();
        if contents.has_crds {
            let mut capabilities = capabilities(self.api).await?;
            offline = self.template_for_crds(&chart, &capabilities).await?;
            for definition in offline.definitions() {
                if self.api.get(Target::of(definition), &definition.key.name).await?.is_none() {
                    capabilities.api_versions.extend(api_versions(&definition.body));
                    missing.push(definition.clone());
                }
            }
            if self.history.latest().is_none() && !missing.is_empty() {
                // Helm installs the CRDs before it renders, so templates see their API versions.
                offline = self.template_for_crds(&chart, &capabilities).await?;
                told = needed(&missing, &offline).map(|_| capabilities);
            }
        }
        let second = async {
            if !finds_generated || !(contents.is_random || contents.uses_time) {
                return None;
            }
            if contents.uses_time {
                tokio::time::sleep(CLOCK_TICK).await;
            }
            // The first render reports the errors.
            let (args, is_json) = self.command(&chart, told.as_ref());
            self.read(&self.client.ask_quietly(args, Reach::Cluster).await.ok()?, is_json).ok()
        };
        let (args, is_json) = self.command(&chart, told.as_ref());
        let (first, second) = tokio::join!(self.ask(args), second);
        let first = first.map_err(|error| match needed(&missing, &offline).filter(|_| told.is_none()) {
            Some(definition) => {
                error.reworded(|cause| format!("{}: {NOT_INSTALLED} ({cause})", definition.key))
            }
            None => error,
        })?;
        let mut manifest = self.read(&first, is_json)?;
        manifest.check_secrets().map_err(|invalid| StepError::Permanent(invalid.to_string()))?;
        if is_json {
            manifest.add_definitions(&offline);
        }
        let is_unnamed = |object: &Object| object.part != Part::Test && object.has_generated_name();
        let applies_server_side =
            self.client.options.applies_server_side() && !manifest.objects().iter().any(is_unnamed);
        Ok(Some(Rendered {
            contents,
            manifest,
            second,
            substitutes: Vec::new(),
            rolls_back: self.patience.wait,
            applies_server_side,
        }))
    }

    /// The arguments of the render, and whether it prints JSON.
    fn command(&self, chart: &str, told: Option<&Capabilities>) -> (Vec<String>, bool) {
        if told.is_some() || self.history.recovery().is_some() {
            return (self.template(chart, told), false);
        }
        (self.client.options.dry_run(self.release, &self.package.values(), chart), true)
    }

    fn template(&self, chart: &str, told: Option<&Capabilities>) -> Vec<String> {
        let is_upgrade = self.history.latest().is_some();
        self.client.options.template(self.release, &self.package.values(), is_upgrade, told, chart)
    }

    /// Only `helm template` tells which `crds` directories belong to enabled subcharts.
    async fn template_for_crds(
        &self,
        chart: &str,
        capabilities: &Capabilities,
    ) -> Result<Manifest, StepError> {
        let unvalidated =
            self.client.ask_quietly(self.template(chart, Some(capabilities)), Reach::Cluster).await;
        let text = match unvalidated {
            Ok(text) => text,
            // Helm 4 has no `lookup` without validation.
            Err(_) => self.ask(self.template(chart, None)).await?,
        };
        parse(&text, self.release)
    }

    async fn ask(&self, args: Vec<String>) -> Result<Vec<u8>, StepError> {
        self.client.guarded(self.release, Some(self.package)).ask(self.log, args).await
    }

    fn read(&self, output: &[u8], is_json: bool) -> Result<Manifest, StepError> {
        if !is_json {
            return parse(output, self.release);
        }
        Manifest::of_release(output, &self.release.namespace)
            .map_err(|error| StepError::Permanent(error.to_string()))
    }
}

/// A missing CRD that an object of the manifest needs.
fn needed<'a>(missing: &'a [Object], manifest: &Manifest) -> Option<&'a Object> {
    missing.iter().find(|definition| manifest.objects().iter().any(|object| definition.defines(&object.key)))
}

/// What `.Capabilities` holds for this cluster.
async fn capabilities(api: &Api<'_>) -> Result<Capabilities, ApiError> {
    let (version, groups) = tokio::try_join!(api.read(&["version"]), api.read(&["apis"]))?;
    let versions = list(&groups["groups"]).flat_map(|group| list(&group["versions"]));
    let versions = ["v1"].into_iter().chain(versions.filter_map(|version| version["groupVersion"].as_str()));
    let with_kinds = versions.map(async |version| {
        // Like Helm, ignore an aggregated API that is down.
        let resources = api.read(&prefix(version)).await.unwrap_or_default();
        let kinds = list(&resources["resources"]).filter_map(|resource| resource["kind"].as_str());
        kinds.map(|kind| format!("{version}/{kind}")).chain([version.to_owned()]).collect::<Vec<_>>()
    });
    let mut api_versions = stream::iter(with_kinds).buffered(REQUESTS_MAX).concat().await;
    api_versions.sort();
    api_versions.dedup();
    Ok(Capabilities { version: version["gitVersion"].as_str().unwrap_or_default().to_owned(), api_versions })
}

/// What a CRD adds to `.Capabilities.APIVersions`.
fn api_versions(definition: &Value) -> Vec<String> {
    let spec = &definition["spec"];
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let served = list(&spec["versions"]).filter(|version| version["served"] == true);
    let served = served.map(|version| format!("{}/{}", text(&spec["group"]), text(&version["name"])));
    served.flat_map(|version| [format!("{version}/{}", text(&spec["names"]["kind"])), version]).collect()
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}
