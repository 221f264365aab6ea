//! The gates of a catalog instance. Before it installs or previews a chart, an executor gets its [`InstanceGates`] from
//! `POST instance/gates`. It reports a failed gate in `InstanceDone::refused`.

use serde::{Deserialize, Serialize};

use super::GateSettings;
use crate::scans::ScanOptions;

/// The gate settings of a catalog instance's attempt.
#[derive(Clone, Serialize, Deserialize)]
pub struct InstanceGates {
    /// As for a plan.
    #[serde(flatten)]
    pub settings: GateSettings,
    /// Which scan findings block.
    pub scan: ScanOptions,
    /// The installed chart. Other content under its name and version is refused.
    pub package: Option<crate::releases::running::ChartPackage>,
    /// Whether the release was changed elsewhere, which an installation undoes.
    pub is_changed: bool,
}

impl InstanceGates {
    /// No gate is evaluated.
    pub fn off() -> Self {
        Self { settings: GateSettings::off(), scan: ScanOptions::default(), package: None, is_changed: false }
    }
}

/// `POST instance/findings`: what the gates found, sent before the cluster is changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct InstanceFindings {
    /// One line for each finding, and for each gate that did not complete.
    pub lines: Vec<String>,
}

impl InstanceFindings {
    /// The most lines that are stored.
    pub const LINES_MAX: usize = 100;
    /// The longest stored line, in characters.
    pub const LINE_CHARS_MAX: usize = 500;
}
