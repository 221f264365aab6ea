//! Which workspaces use which versions of modules and providers.
//!
//! Every plan stores a report with its run, and a workspace points to the run whose report is current. Invariants: only an
//! applied run or a drift check of the tracked code becomes current; a workspace without a report is unknown, not empty; of
//! other business units, only counts of a shared module's published versions are returned.
//!
//! A drift check plans the tip of the branch, so its report counts only if it finds no changes. Otherwise versions that are
//! not applied would hide the deployed ones.

mod model;
mod rules;
pub mod service;
mod store;

pub use model::{
    ModuleUsage, SharedModuleUsage, UsageFilter, UsageWorkspace, UsedDependency, UsedVersion,
    WorkspaceModuleUsage,
};
