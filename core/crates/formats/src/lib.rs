//! Identifiers, file formats and the executor protocol. Without features it is pure: no database, clock or network.
//!
//! `plumbline-core` re-exports this crate as `formats`. `#[doc(hidden)]` items that were added after 0.2.0 are internal:
//! they are public only for the other crates of the workspace, and can change in any release.

pub mod assets;
pub mod aws;
pub mod catalog;
pub mod configurations;
pub mod costs;
pub mod digest;
pub mod fields;
pub mod forges;
pub mod gates;
pub mod git_secrets;
pub mod ids;
pub mod inputs;
pub mod links;
pub mod notifications;
pub mod plans;
#[doc(hidden)]
pub mod programs;
pub mod protocol;
pub mod releases;
pub mod repositories;
pub mod runs;
pub mod scans;
pub mod shapes;
pub mod text;
pub mod text_files;
pub mod workspaces;
pub mod yaml;

mod evaluation;

#[doc(hidden)]
pub mod actions;
#[doc(hidden)]
pub mod atlantis;
#[doc(hidden)]
pub mod effects;
#[doc(hidden)]
pub mod git_access;
#[doc(hidden)]
pub mod notices;
#[doc(hidden)]
pub mod progress;
#[doc(hidden)]
pub mod states;
#[doc(hidden)]
pub mod terragrunt;
#[doc(hidden)]
pub mod uploads;
#[doc(hidden)]
pub mod variables;

#[cfg(feature = "store")]
#[doc(hidden)]
pub mod caller_identity;
#[cfg(feature = "store")]
pub mod public_key;
