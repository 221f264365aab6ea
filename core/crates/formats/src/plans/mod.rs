//! Terraform's plans, read: their counts, what is dangerous in them, and the views that people page through.
//!
//! All of it is pure. Invariants: what cannot be read is refused by what it is and never counted as nothing; a sensitive
//! value is taken out before any view is made; what is unknown weighs as much as the worst.

mod actions;
mod book;
mod cautions;
mod changes;
mod decode;
mod diff;
mod drift;
mod early;
mod effect;
mod examination;
mod format;
mod graph;
mod numbers;
mod redaction;
mod requests;
mod risk;
mod summary;
mod views;

#[cfg(test)]
mod tests;

pub use actions::PlanAction;
pub use book::{BookUnreadable, INDEX_BYTES_MAX, PageRange, PlanBook, PlanIndex, RiskCount};
pub use changes::{AttributeChange, ChangeKind, PlanChange};
pub use decode::PlanUnreadable;
pub(crate) use decode::decode;
pub use decode::parse_comparable;
pub(crate) use diff::value_differences;
pub use drift::{DriftType, PlanDrift, ResourceDrift, find_drift};
pub use drift::{Restoration, RestoredAttribute, additions, find_restoration, is_local_file};
pub use early::{EarlyActions, EarlyDiff, REASON_REFRESH};
pub use effect::EffectBuilder;
pub use effect::OUTPUTS_PART;
pub use examination::Sources;
pub use graph::{EdgeKind, GraphEdge, GraphNode, PlanGraph};
pub use redaction::MASK;
pub use redaction::{Known, Scrub, SensitiveValues};
pub(crate) use redaction::{MASK_CHANGED, is_secret_name};
pub use redaction::{
    encoded_forms, is_common_word, secrets_in_plan, secrets_in_state, secrets_in_variables, yaml_and_go_forms,
};
pub use requests::{UnmetRequests, unmet_requests};
pub(crate) use risk::is_stateful;
pub use risk::{PlanRisk, RiskClass};
pub use summary::{PlanSummary, summarise};
pub use views::{ReadPlan, read_plan};
pub use views::{assess_plan, examine_plan};

/// The `action_reason` of an object of a Helm release that changes only in values that its chart generates on every render.
pub(crate) const REASON_GENERATED: &str = "generated_on_every_render";
/// The same for an object whose manifest changes although its chart and values do not.
pub(crate) const REASON_RENDERED_DIFFERENTLY: &str = "rendered_differently";
/// The same for an object whose changes outside of Helm are no drift, although the apply reverts them.
pub(crate) const REASON_TOLERATED: &str = "tolerated_drift";
/// The same for an object that a Helm hook creates, replaces or deletes.
pub(crate) const REASON_HOOK: &str = "helm_hook";
/// The same if the object holds data.
pub(crate) const REASON_HOOK_DELETES_DATA: &str = "helm_hook_deletes_data";
