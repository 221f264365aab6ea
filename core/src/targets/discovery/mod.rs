//! Finds the directories of a repository that can become workspaces, and imports them.
//!
//! The analysis is pure: the files of one commit in, candidates and skipped paths out. Invariants: every directory with
//! code is a candidate or is listed with a reason. An environment that the path does not state is flagged as a guess. A
//! credential that comes with a request is encrypted into its task and never reaches a log, URL or command line.

#[cfg(feature = "store")]
mod analysis;
#[cfg(feature = "store")]
mod atlantis;
mod backend_files;
#[cfg(feature = "store")]
pub(super) mod comparison;
#[cfg(feature = "store")]
pub mod declarations;
#[cfg(feature = "store")]
mod dependencies;
mod directories;
#[cfg(feature = "store")]
mod entries;
mod environments;
mod inputs;
#[cfg(feature = "store")]
mod kept_backends;
#[cfg(feature = "store")]
mod listing;
#[cfg(feature = "store")]
mod matching;
mod model;
#[cfg(feature = "store")]
mod moves;
mod names;
#[cfg(feature = "store")]
mod needs;
#[cfg(feature = "store")]
mod observations;
#[cfg(feature = "store")]
mod outcomes;
#[cfg(feature = "store")]
mod partial_backends;
mod pipelines;
mod places;
mod releases;
#[cfg(feature = "store")]
mod requests;
#[cfg(feature = "store")]
mod resources;
mod rules;
mod selectors;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(feature = "store")]
pub mod tasks;
#[cfg(test)]
mod tests;
mod tree;
#[cfg(feature = "store")]
mod unit_edges;
#[cfg(feature = "store")]
mod unit_imports;
mod unit_stacks;
mod units;
mod var_file_owners;
mod var_files;

#[cfg(feature = "store")]
pub(crate) use environments::contradicts;
pub(crate) use environments::{names_environment, without_environments};
pub use inputs::{NeedInput, NeededAccount, NeededState, NeededVariable};
pub use model::{
    Candidate, CheckedState, DeclaredBackend, ImportedWorkspace, MovedWorkspace, Need, Oddity,
    ProjectSettings, ProposedSettings, Readiness, SkippedEntry, StatePresence,
};
pub use names::environment_named;
#[cfg(feature = "store")]
pub use needs::{Declarations, DeclaredVariable};
#[cfg(feature = "store")]
pub(crate) use observations::CheckGroup;
#[cfg(feature = "store")]
pub use outcomes::{AtlantisFile, DiscoveryOutcome, ImportGain, ImportOutcome, UpdatedDependencies};
#[cfg(feature = "store")]
pub use requests::{DiscoverRequest, ImportEntry, ImportRequest};
pub(crate) use rules::repository_name;
pub use rules::{CANDIDATES_MAX, Found, discover};
#[cfg(feature = "store")]
pub(crate) use unit_imports::follow_unit;
#[cfg(feature = "store")]
pub(super) use {
    directories::{MODULE_DIRECTORIES, SAMPLE_DIRECTORIES, TOOL_DIRECTORIES},
    pipelines::is_pipeline,
    releases::SETTINGS_FILES,
    rules::key,
    tree::{ancestors, shown, split},
};
