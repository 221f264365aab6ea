//! The real `executor-task` with the real git and terraform, against a small `callback` in this process.

#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

mod apply;
mod archives;
mod clone;
mod cluster_tokens;
pub(crate) mod confinement;
mod costs;
mod credential_renewal;
mod credentials;
mod disk;
mod encryption;
mod environment;
pub(crate) mod fake_callback;
pub(crate) mod fake_tool;
mod floods;
mod foreign_code;
mod gates;
mod git_access;
pub(crate) mod helm;
mod hooks;
mod hostile;
mod identity;
mod identity_tokens;
mod launcher;
mod memory;
mod module_sources;
mod notices;
mod options;
mod plan;
mod policies;
pub(crate) mod providers;
mod pull_requests;
mod scan_runs;
mod scans;
mod secret_files;
mod stopping;
pub(crate) mod tools;
mod variables;
pub(crate) mod world;
