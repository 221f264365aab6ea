//! What the `main` of every function shares: settings from the environment, logs, the wiring of
//! [`plumbline_core::Deps`].
//!
//! `docs/reference/configuration.md` lists the settings.
//!
//! A wrong setting is named in a sentence with its meaning, never with its value: values may be secrets.

mod account_stores;
mod database;
mod environment;
mod functions;
mod identity;
mod keys;
mod limits;
mod logs;
mod overrides;
mod secret;
mod signers;
mod stores;

pub use account_stores::{AccountStores, StoreEndpoints};
pub use environment::endpoints;
pub use environment::{
    Environment, SettingError, database_from, deps_from, deps_from_environment, deps_of, private_networks,
};
pub use functions::Function;
pub use functions::{ROLE_PREFIX, RolePrefix};
pub use identity::task_identity;
pub use keys::root_keyring;
pub use limits::limits;
pub use logs::init_logs;
pub use overrides::{overrides, overriding};
pub use plumbline_telemetry::flush as flush_traces;
pub use secret::secrets_manager;
pub use stores::cloud_store;
pub use stores::s3_store;
