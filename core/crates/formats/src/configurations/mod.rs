//! Terraform and OpenTofu configurations, read without running either tool: the backend, version constraints, module
//! calls and declared variables of one directory.
//!
//! Nothing is evaluated, so only literal values are known. A file that cannot be parsed is reported in
//! [`Module::unreadable`]; it never makes a directory look as if it had no backend.

mod arguments;
mod files;
mod model;
mod reduction;
mod syntax;
#[cfg(test)]
mod tests;
mod upstreams;
mod versions;
mod workspace_name;

pub(crate) use arguments::Arguments;
#[doc(hidden)]
pub use arguments::ModuleFiles;
#[doc(hidden)]
pub use files::read_files;
pub use files::resolve;
pub use model::{Backend, Module, ModuleCall, RemoteState, Unreadable, is_configuration_file};
pub use reduction::backend_only;
pub use syntax::assigned_names;
#[doc(hidden)]
pub use syntax::parse_literals;
#[doc(hidden)]
pub use upstreams::{StateIdentity, upstream_reads};
pub use versions::VersionConstraint;
pub use workspace_name::set_workspace_name;
