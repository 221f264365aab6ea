//! `POST apply/progress`: what an executor reports about the resources of a running apply.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Resources whose progress is kept for one run.
pub const RESOURCES_MAX: usize = 50_000;
/// Resources in one report.
pub const REPORTED_MAX: usize = 500;

/// Part of an apply's progress. All texts are redacted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ProgressReport {
    /// Resources that have changed since the last report.
    pub resources: Vec<ResourceReport>,
    /// Set in the last report, after the tool has exited.
    pub result: Option<ApplyResult>,
}

/// Everything that has happened at one address so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ResourceReport {
    /// The instance's address. Terraform reports its deposed objects under the same one.
    pub address: String,
    /// Grows with every change, so that a delayed report cannot replace a newer one.
    pub revision: u16,
    /// Creations, updates and reads.
    pub write: Operations,
    /// Deletions.
    pub delete: Operations,
    /// The summary of the first error at the address.
    pub error: Option<String>,
    /// The start of its detail.
    pub error_detail: Option<String>,
}

/// Counts of one kind of operation at an address.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Operations {
    /// How many have started, including those that have ended.
    pub started: u16,
    /// How many have succeeded.
    pub completed: u16,
    /// How many have failed.
    pub failed: u16,
    /// The ID that the latest one reported.
    pub id: Option<String>,
}

/// The end of the tool's output.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ApplyResult {
    /// Whether every operation was reported, so that a change without a report has not started.
    pub is_complete: bool,
    /// `None` if the tool did not print them.
    pub outputs: Option<AppliedOutputs>,
}

/// The root module's outputs after an apply.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AppliedOutputs {
    /// The outputs, sorted by name.
    pub items: Vec<AppliedOutput>,
    /// Number of further outputs that were left out for size.
    pub omitted: u32,
}

/// An output after an apply.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AppliedOutput {
    /// Output name.
    pub name: String,
    /// Whether the configuration marks it as sensitive.
    pub sensitive: bool,
    /// The value as JSON text, redacted like a log. A long value is cut and ends with `…`. Null if it is sensitive.
    pub text: Option<String>,
}
