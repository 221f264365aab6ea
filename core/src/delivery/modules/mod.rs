//! The module registry: Terraform modules that are published from Git tags and served from the object store.
//!
//! A request, a tag delivery or a poll only queues a sync. [`tasks::sync`] reads Git in `outbound`. Invariants: a published
//! version never changes, whatever happens to its tag; once it was downloaded, not even if its module is removed and added
//! again; a version's row is written after its archive; another business unit can list and download a shared module, but
//! does not see its repository. Lock order: business unit, modules by ID, task.

mod archives;
mod completeness;
mod contents;
pub mod downloads;
mod error;
mod files;
mod model;
pub(crate) mod requests;
mod rules;
pub mod service;
mod store;
pub(crate) mod sweeps;
pub mod tasks;
#[cfg(test)]
mod tests;
mod version_store;

pub use error::ModuleError;
pub use model::{
    ModuleContents, ModuleInput, ModuleOutput, ModuleVersion, ModuleVersionDetail, ModuleVersions,
    NewRegistryModule, RegistryModule, RegistryModuleChange, SharedModule, TagProblem, TagProblemKind,
};
