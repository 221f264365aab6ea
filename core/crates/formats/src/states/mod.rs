//! Terraform state, as far as the state proxy and the control plane share it.

mod adoption;
pub mod attributes;
mod facts;
pub mod locations;

pub use adoption::{Adoption, AdoptionAnswer, AdoptionEffect};
pub use facts::{BadState, DEPTH_MAX, SERIAL_MAX, Says, StateFacts};

/// Whether this is a state without resources and outputs, which Terraform uses in place of a missing state.
pub fn is_empty(tfstate: &[u8]) -> bool {
    let tfstate: serde_json::Value = serde_json::from_slice(tfstate).unwrap_or_default();
    tfstate["resources"] == serde_json::json!([]) && tfstate["outputs"] == serde_json::json!({})
}
