//! Terraform and OpenTofu configurations, read without running either tool: the backend, version constraints, module
//! calls and declared variables of one directory.
//!
//! Nothing is evaluated, so only literal values are known. A file that cannot be parsed is reported in
//! [`Module::unreadable`]; it never makes a directory look as if it had no backend.

mod arguments;
mod backend_files;
mod cloud_blocks;
mod encryption;
mod files;
mod model;
mod outputs;
mod parser;
mod programs;
mod provisioners;
mod redirects;
mod reduction;
mod requirements;
mod side_effects;
mod syntax;
mod templates;
#[cfg(test)]
mod tests;
pub mod tool_versions;
mod uploads;
mod upstreams;
mod variables;
mod versions;
mod workspace_name;

pub(crate) use arguments::Arguments;
pub use arguments::ModuleFiles;
pub use backend_files::{backend_file, is_backend_file};
pub use cloud_blocks::retarget_cloud_block;
pub use encryption::Encryption;
pub use files::read_files;
pub use files::resolve;
pub use model::{
    Backend, Module, ModuleCall, RemoteState, Unreadable, is_automatic_var_file, is_configuration_file,
    is_var_file, tf_name,
};
pub use model::{is_location_setting, is_tool_directory};
pub use outputs::{OutputBlock, output_blocks};
pub(crate) use parser::parse_template;
pub use parser::{SyntaxError, parse_body};
pub use programs::Program;
pub(crate) use provisioners::Provisioner;
pub use provisioners::Provisioners;
pub use redirects::{Redirect, redirect_readers};
pub use reduction::backend_only;
pub use requirements::{Argument, Assigned, Cloud, Provider, RequiredVariable, Requirements};
pub use side_effects::find_program_type;
pub use syntax::assigned_names;
pub use syntax::parse_literals;
pub(crate) use syntax::{parse_native, parse_native_file};
pub use templates::parse_templates;
pub use uploads::{is_dropped_from_upload, is_workspace_file};
pub use upstreams::{StateIdentity, tfe_readers, upstream_reads};
pub use variables::{VariableBlock, variable_blocks};
pub use versions::VersionConstraint;
pub(crate) use workspace_name::is_mentioned as mentions_workspace_name;
pub use workspace_name::set_workspace_name;
