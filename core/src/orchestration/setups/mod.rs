//! What a setup file needs beyond the API's lists: the links of all workspaces in one statement, whether a secret has
//! changed, and the record of what each file last applied. The API function compares and applies the file.

mod journal;
mod model;
pub mod records;
mod records_store;
mod secrets;
mod service;
mod store;

pub use journal::{Journal, Write};
pub use model::{Editor, ManagedObject, Record};
pub use secrets::{StoredSecrets, secret_digest};
pub use service::{UnitFacts, is_reader, load, validate_workspace};
