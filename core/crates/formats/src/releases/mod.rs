//! Helm releases: what a repository asks for, how `helm` is told, and what an upgrade would change. Pure.
//!
//! Invariants: nothing that a repository names can be an option of a program or a file outside of the repository. A
//! value of a Secret is in no plan, only in [`unmasked_document`] and an [`Expectation`].
//! A release whose last operation did not succeed is never "no changes".

mod additions;
mod changes;
mod claim_uses;
mod claims;
mod commands;
mod document;
mod edited_pods;
mod estimate;
mod expectation;
mod fields;
mod generated;
mod health;
mod history;
mod hook_objects;
mod hooks;
mod ignored;
mod lists;
mod manifest;
mod model;
mod objects;
mod output;
mod patch;
mod plan;
mod policy_secrets;
mod rules;
pub mod running;
mod secrets;
mod settings;
mod side_effects;
pub mod storage;
#[cfg(test)]
mod tests;
mod text;
mod tolerance;
pub mod value_secrets;
pub mod values;
mod waiting;

pub use claim_uses::ClaimUse;
pub use claims::{ClaimDeletion, claims_of, expected_claims};
pub use commands::{Capabilities, Helm, HelmUnsupported, UpgradeOptions};
pub use expectation::Expectation;
pub use health::{availability, failure};
pub use health::{down, is_observed, release_of, unready, wants_pods};
pub use history::{History, HistoryUnreadable, Revision, RevisionStatus};
pub use hook_objects::HookObjects;
pub use ignored::IgnoredField;
pub use manifest::{Manifest, ManifestError};
pub use model::{
    Action, Conflicts, DryRun, Evidence, Fact, LiveRelease, ObjectChange, Operation, ReleasePlan,
    WantedRelease,
};
pub use objects::{Object, ObjectKey, Part, top_level_entry};
pub use output::without_secret_data;
pub use patch::{PatchType, helm_3_fields, patch};
pub use plan::{NOT_INSTALLED, unmasked_document};
pub use policy_secrets::add_secret_values;
pub use rules::{check_namespace, parse_timeout};
pub use secrets::{InvalidSecret, likely_secrets};
pub use settings::chart_source;
pub use settings::{ChartSource, HelmBlock, Patience, ReleaseName, ReleaseSettings};
pub use side_effects::SideEffects;
