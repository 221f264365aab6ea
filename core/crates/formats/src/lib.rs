//! Identifiers, file formats and the executor protocol. Without features it is pure: no database, clock or network.
//!
//! `plumbline-core` re-exports this crate as `formats`.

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

pub mod actions;
pub mod atlantis;
pub mod effects;
pub mod git_access;
pub mod notices;
pub mod progress;
pub mod states;
pub mod terragrunt;
pub mod uploads;
pub mod variables;

#[cfg(feature = "store")]
pub mod caller_identity;
#[cfg(feature = "store")]
pub mod public_key;
