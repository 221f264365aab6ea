//! Which entries of `resource_drift` are drift that the plan acts on.
//!
//! Terraform reports every difference that a refresh finds: `null` that became `{}`, a computed attribute, or one that
//! another resource of the same apply set (`aws_s3_bucket_versioning` changes `versioning` of its bucket). `findings`
//! decides which of them count, for both a run's summary and the drift report. A refresh-only plan has no
//! `resource_changes`, so each of its differences counts, except between `null` and an empty value.

mod findings;
mod model;
mod paths;

pub(super) use findings::counted;
pub use findings::find_drift;
pub use model::{DriftType, PlanDrift, ResourceDrift};
use serde_json::Value;

fn list(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}
