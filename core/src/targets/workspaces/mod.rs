//! Workspaces: one Terraform directory (or Helm chart) of one repository, in one account, region and environment.
//!
//! Invariants: the identity (account, region, environment, repository, directory, var files, Terraform workspace) is
//! unique in a business unit. At
//! most one run that can change a workspace is active in it (`active_run_id`). A blocked workspace takes no such run
//! until a person has resolved it, and a locked one none until its holder or an admin unlocks it. Settings are validated where they are made ([`Settings::validate`]); only a
//! validated value can be stored.

mod inputs;
mod model;
pub(crate) mod patterns;
mod requests;
mod rules;
pub(crate) mod stages;

#[cfg(feature = "store")]
pub mod assignments;
#[cfg(feature = "store")]
pub(crate) mod audiences;
#[cfg(feature = "store")]
pub mod aws_profiles;
#[cfg(feature = "store")]
pub mod backends;
#[cfg(feature = "store")]
mod backends_store;
#[cfg(feature = "store")]
mod consent;
#[cfg(feature = "store")]
pub mod deletion;
#[cfg(feature = "store")]
mod deletion_store;
#[cfg(feature = "store")]
pub(crate) mod descriptions;
#[cfg(feature = "store")]
pub mod drift;
#[cfg(feature = "store")]
mod drift_store;
#[cfg(feature = "store")]
mod error;
pub mod execution_modes;
#[cfg(feature = "store")]
pub mod facets;
#[cfg(feature = "store")]
mod facets_store;
#[cfg(feature = "store")]
pub(crate) mod former_states_store;
#[cfg(feature = "store")]
pub(crate) mod guesses;
#[cfg(feature = "store")]
mod guesses_store;
#[cfg(feature = "store")]
pub(crate) mod hidden;
#[cfg(feature = "store")]
pub mod imports;
#[cfg(feature = "store")]
mod imports_store;
#[cfg(feature = "store")]
pub mod lookups;
#[cfg(feature = "store")]
mod lookups_store;
pub mod option_table;
#[cfg(feature = "store")]
mod options;
#[cfg(feature = "store")]
mod options_store;
#[cfg(feature = "store")]
mod placement;
pub mod plan_starts;
#[cfg(feature = "store")]
pub mod profiles;
#[cfg(feature = "store")]
pub(crate) mod proposals_store;
#[cfg(feature = "store")]
pub(crate) mod releases;
#[cfg(feature = "store")]
mod releases_store;
#[cfg(feature = "store")]
pub mod search;
#[cfg(feature = "store")]
pub mod selections;
#[cfg(feature = "store")]
mod selections_store;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(feature = "store")]
pub mod tasks;
#[cfg(test)]
mod tests;
#[cfg(feature = "store")]
mod upload_modes;
pub mod variants;
#[cfg(feature = "store")]
pub mod writes;

pub use crate::formats::fields::InvalidField;
pub use crate::formats::repositories::{
    LocalRepos, RepoUrl, Transport, check_branch, check_working_dir, may_reach,
};
pub use crate::formats::workspaces::{StateWrites, Tool, WorkspaceKind, check_environment};
#[cfg(feature = "store")]
pub use error::WorkspaceError;
pub(crate) use inputs::{check_terraform_workspace, check_var_files};
pub use model::{Blocked, DriftStatus, Locked, PathStatus, Workspace, WorkspaceOrder, WorkspaceSearch};
pub(crate) use requests::present;
pub use requests::{NewWorkspace, WorkspaceChange};
pub(crate) use rules::check_version;
pub use rules::{Links, Settings, TagFilter};
#[cfg(feature = "store")]
pub(crate) use rules::{check_account, check_region};
