//! A rehearsal's request to an executor, and the executor's report. A report has addresses and attribute paths, never values.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::text::truncate;

/// Of each kind. Further findings share one summary.
const FINDINGS_MAX: usize = 20;
const PLACES_MAX: usize = 5;
const TEXT_CHARS_MAX: usize = 300;
/// The default registries of Terraform and OpenTofu.
pub const REGISTRIES: [&str; 2] = ["registry.terraform.io/", "registry.opentofu.org/"];

crate::words! {
    /// What is upgraded.
    UpgradeKind {
        /// A provider.
        Provider => "provider",
        /// Terraform or OpenTofu.
        Tool => "tool",
    }
}

/// The version to try.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Upgrade {
    /// What is upgraded.
    pub kind: UpgradeKind,
    /// A provider's source address, such as `hashicorp/aws`, or `terraform` or `tofu`.
    pub name: String,
    /// An exact version.
    pub version: String,
}

impl Upgrade {
    /// Whether it upgrades the provider with this address of a lock file. The default registries count as one.
    pub fn covers(&self, source: &str) -> bool {
        without_registry(source) == without_registry(&self.name)
    }
}

impl std::fmt::Display for Upgrade {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.name, self.version)
    }
}

/// A source address without the host of a default registry.
pub fn without_registry(source: &str) -> &str {
    REGISTRIES.iter().find_map(|host| source.strip_prefix(host)).unwrap_or(source)
}

crate::words! {
    /// What a rehearsal found. A workspace's class is the first of the first six kinds that it has. The others are notes.
    RehearsalKind {
        /// There is no proof of what the upgrade does.
        NotCompared => "not_compared",
        /// Only the upgraded plan fails.
        Fails => "fails",
        /// The upgrade adds a replacement or a deletion.
        Replaces => "replaces",
        /// The plans differ otherwise.
        Changes => "changes",
        /// Both plans are complete, and have the same changes.
        NoNewChanges => "no_new_changes",
        /// The workspace does not use the provider, or already uses the version.
        Unaffected => "unaffected",
        /// The current plan has changes.
        PendingChanges => "pending_changes",
        /// The current version cannot read the state after an upgraded apply.
        Irreversible => "irreversible",
        /// The upgrade stores another value in the state.
        StateOnly => "state_only",
        /// Two current plans differ here, so the upgraded plan cannot be compared here.
        Unstable => "unstable",
        /// Only the upgraded plan has this warning.
        NewWarning => "new_warning",
        /// A version constraint excludes the version, or one is needed to keep a provider's version.
        Constraint => "constraint",
    }
}

/// What one workspace's resources, outputs or files have in common.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RehearsalFinding {
    /// The class or note.
    pub kind: RehearsalKind,
    /// The same text in every workspace with this finding, such as a resource type and its attributes.
    pub summary: String,
    /// The first addresses, files or causes.
    pub places: Vec<String>,
    /// Number of places, including those that are left out.
    pub count: usize,
}

/// Collects findings.
#[derive(Debug, Default)]
pub struct Findings(BTreeMap<RehearsalKind, BTreeMap<String, BTreeSet<String>>>);

impl Findings {
    /// One finding.
    pub fn of(kind: RehearsalKind, summary: impl Into<String>, place: Option<String>) -> Self {
        let mut findings = Self::default();
        findings.add(kind, summary, place);
        findings
    }

    /// Adds a finding, or a place to an equal one.
    pub fn add(&mut self, kind: RehearsalKind, summary: impl Into<String>, place: Option<String>) {
        let of_kind = self.0.entry(kind).or_default();
        let summary =
            Some(summary.into()).filter(|it| of_kind.len() < FINDINGS_MAX || of_kind.contains_key(it));
        of_kind.entry(summary.unwrap_or_else(|| "other".into())).or_default().extend(place);
    }

    /// Sorted by kind and summary. Texts are cut after `redact`, so that a cut cannot hide a secret from it.
    pub fn finish(self, redact: impl Fn(&str) -> Option<String>) -> Vec<RehearsalFinding> {
        let clean = |text: String| truncate(&redact(&text).unwrap_or(text), TEXT_CHARS_MAX);
        let mut all = Vec::new();
        for (kind, of_kind) in self.0 {
            all.extend(of_kind.into_iter().map(|(summary, places)| RehearsalFinding {
                kind,
                summary: clean(summary),
                count: places.len(),
                places: places.into_iter().take(PLACES_MAX).map(clean).collect(),
            }));
        }
        all
    }
}

crate::words! {
    /// What became of the new version in one run.
    Installation {
        /// The run ended before it tried to install the version.
        Skipped => "skipped",
        /// The version could not be installed. The finding's place has the reason.
        Failed => "failed",
        /// The version was installed.
        Succeeded => "succeeded",
    }
}

/// The body of `POST rehearsal`, which ends the run.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RehearsalReport {
    /// What became of the new version.
    pub installation: Installation,
    /// The workspace's class, and its notes.
    pub findings: Vec<RehearsalFinding>,
}
