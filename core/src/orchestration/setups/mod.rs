//! What a setup file needs beyond the API's lists: the links of all workspaces in one statement, and whether a secret
//! has changed. The API function compares and applies the file.

mod secrets;
mod service;
mod store;

pub use secrets::StoredSecrets;
pub use service::{UnitFacts, load, validate_workspace};
