//! Terraform state: versions, locks and the resource index.

pub mod resources;
pub mod tfstates;
