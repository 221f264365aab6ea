//! The settings in a run's bundle that only some runs have.

use serde::{Deserialize, Serialize};

use super::Presigned;
use crate::digest::Sha256Digest;

/// The archive of a run's uploaded code.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct UploadedSource {
    /// The digest that the run's approval is bound to.
    pub sha256: Sha256Digest,
    /// Size of the archive.
    pub size_bytes: u64,
    /// A short-lived request for the archive.
    pub download: Presigned,
}

/// How a configuration names this installation and the run's workspace in the HCP Terraform API.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TfeHosts {
    /// The host of the public URL, with its port unless that is the default.
    pub host: String,
    /// The hosts of the business unit's aliases.
    pub aliases: Vec<String>,
    /// The business unit's slug.
    pub organization: String,
    /// The workspace's name.
    pub workspace: String,
}

/// The body of `POST plan/dependencies`. The response replaces [`TerragruntSettings::unordered`].
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UnitDependencies {
    /// Relative to the repository root.
    pub directories: std::collections::BTreeSet<String>,
}

/// How Terragrunt prepares a run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TerragruntSettings {
    /// The names of the branch's other units that the workspace does not depend on, even indirectly, by working directory.
    pub unordered: std::collections::BTreeMap<String, String>,
    /// The directories that the unit last depended on. Set if the run can update them with `POST plan/dependencies`.
    pub declared: Option<std::collections::BTreeSet<String>>,
    /// The workspace's version, which overrides `.terragrunt-version`.
    pub version: Option<String>,
    /// Whether a push, a schedule or a rule started the run. Like `run --all`, it skips a unit that is excluded.
    pub is_unattended: bool,
}
