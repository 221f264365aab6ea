//! The `helm:` block of `plumbline.yaml`: what it may say, and what it means.

use serde::{Deserialize, Serialize};
use url::Url;

use super::ignored::{self, IgnoredField};
use super::rules::{
    check_chart_name, check_namespace, check_release_name, check_version, parse_timeout, resolve,
};
use crate::fields::InvalidField;

/// Value files of one release at most.
const VALUE_FILES_MAX: usize = 50;
const DEFAULT_TIMEOUT_SECONDS: u64 = 300;
const DEFAULT_NAMESPACE: &str = "default";

/// The block as it is written. Unknown keys are refused: a value file under a misspelt key would be left out silently.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HelmBlock {
    release_name: String,
    namespace: Option<String>,
    #[serde(default = "here")]
    chart: String,
    repo: Option<String>,
    version: Option<String>,
    #[serde(default)]
    values: Vec<String>,
    timeout: Option<String>,
    #[serde(default = "yes")]
    wait: bool,
    #[serde(default)]
    ignore_drift: Vec<IgnoredField>,
}

fn here() -> String {
    ".".into()
}

fn yes() -> bool {
    true
}

/// A release, in the one namespace where its name means something.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReleaseName {
    /// Where it is installed.
    pub namespace: String,
    /// Its own name.
    pub name: String,
}

impl std::fmt::Display for ReleaseName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

/// Where a chart comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChartSource {
    /// A directory of the repository, from its root.
    Directory(String),
    /// A chart repository that is read over HTTP.
    Repository {
        /// The address below which `index.yaml` lies.
        url: String,
        /// The chart's name there.
        chart: String,
    },
    /// A registry of OCI images, with the chart's name at the end.
    Oci(String),
}

/// How long Helm waits, and for what.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Patience {
    /// For any one object.
    pub timeout_seconds: u64,
    /// Whether everything must become ready. Then a release that does not goes back to what it was.
    pub wait: bool,
}

/// A block that passed every rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReleaseSettings {
    /// Which release.
    pub release: ReleaseName,
    /// Which chart.
    pub chart: ChartSource,
    /// An exact version, or a range, for charts that are not directories; `None` is the newest.
    pub version: Option<String>,
    /// Files of the repository, from its root; later ones win.
    pub values: Vec<String>,
    /// How to install it.
    pub patience: Patience,
}

impl HelmBlock {
    /// The fields whose changes outside of Helm are no drift. [`Self::check`] validates them.
    pub fn ignored_fields(&self) -> &[IgnoredField] {
        &self.ignore_drift
    }

    /// Checks the block of the file in `working_dir`. Its paths begin there and may leave it, but not the repository.
    pub fn check(
        self,
        working_dir: &str,
        default_namespace: Option<&str>,
    ) -> Result<ReleaseSettings, InvalidField> {
        let namespace =
            self.namespace.as_deref().or(default_namespace).unwrap_or(DEFAULT_NAMESPACE).to_owned();
        check_release_name(&self.release_name).map_err(|why| InvalidField::new("helm.release_name", why))?;
        check_namespace(&namespace).map_err(|why| InvalidField::new("helm.namespace", why))?;
        ignored::check(&self.ignore_drift).map_err(|why| InvalidField::new("helm.ignore_drift", why))?;
        if self.values.len() > VALUE_FILES_MAX {
            return Err(InvalidField::new("helm.values", "must list at most 50 files"));
        }
        let values = self.values.iter().map(|path| resolve(working_dir, path)).collect::<Result<_, _>>();
        let chart = chart_source(working_dir, &self.chart, self.repo.as_deref())?;
        let version = self.version.filter(|version| !version.trim().is_empty());
        if let Some(version) = &version {
            check_version(version).map_err(|why| InvalidField::new("helm.version", why))?;
            if matches!(chart, ChartSource::Directory(_)) {
                return Err(InvalidField::new("helm.version", "cannot be set for a local chart directory"));
            }
        }
        let timeout_seconds = match &self.timeout {
            Some(text) => parse_timeout(text).map_err(|why| InvalidField::new("helm.timeout", why))?,
            None => DEFAULT_TIMEOUT_SECONDS,
        };
        Ok(ReleaseSettings {
            release: ReleaseName { namespace, name: self.release_name },
            chart,
            version,
            values: values.map_err(|why| InvalidField::new("helm.values", why))?,
            patience: Patience { timeout_seconds, wait: self.wait },
        })
    }
}

/// `repo` may be an address, or `name=address` with charts called `name/chart`.
pub fn chart_source(working_dir: &str, chart: &str, repo: Option<&str>) -> Result<ChartSource, InvalidField> {
    let wrong_chart = |why| InvalidField::new("helm.chart", why);
    if chart.starts_with("oci://") {
        if repo.is_some() {
            return Err(InvalidField::new("helm.repo", "cannot be set for an oci:// chart"));
        }
        return check_address(chart, &["oci"]).map(ChartSource::Oci).map_err(wrong_chart);
    }
    let Some(repo) = repo else {
        if chart.contains("://") {
            return Err(wrong_chart(
                "must be a directory or begin with oci://; for a chart repository set repo",
            ));
        }
        return resolve(working_dir, chart).map(ChartSource::Directory).map_err(wrong_chart);
    };
    let (name, address) = match repo.split_once('=') {
        Some((name, address)) if !name.contains(':') => (Some(name), address),
        _ => (None, repo),
    };
    let url =
        check_address(address, &["http", "https"]).map_err(|why| InvalidField::new("helm.repo", why))?;
    let inside = name.and_then(|name| chart.strip_prefix(name)?.strip_prefix('/')).unwrap_or(chart);
    check_chart_name(inside).map_err(wrong_chart)?;
    Ok(ChartSource::Repository { url, chart: inside.to_owned() })
}

fn check_address(address: &str, schemes: &[&str]) -> Result<String, &'static str> {
    let url = Url::parse(address).map_err(|_| "is not a valid URL")?;
    if !schemes.contains(&url.scheme()) {
        return Err("must begin with https://, http:// or oci://");
    }
    if url.host_str().is_none_or(str::is_empty) {
        return Err("has no host");
    }
    if !url.username().is_empty() || url.password().is_some() {
        return Err("must not contain credentials");
    }
    if url.query().is_some() || url.fragment().is_some() {
        return Err("must not have a query or a fragment");
    }
    Ok(url.to_string())
}
