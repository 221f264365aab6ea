//! One file per feature, named as the feature is everywhere else.

mod accepted_notices;
pub mod admin;
pub mod api_keys;
pub mod approval_rules;
pub mod approvals;
pub mod audit;
pub(crate) mod auto_apply;
pub mod backends;
pub mod baselines;
pub mod business_units;
pub mod catalog;
pub mod changelog;
pub mod ci_logins;
pub mod cloud_accounts;
pub mod completions;
pub mod config;
pub mod doctor;
pub mod drift;
pub(crate) mod exceptions;
mod export;
pub mod forge_identities;
pub(crate) mod gates;
pub mod git_credentials;
pub(crate) mod grants;
pub(crate) mod held_applies;
pub(crate) mod init;
pub mod instances;
pub mod integrations;
pub mod inventory;
pub mod issuer_keys;
pub mod logins;
pub(crate) mod lookups;
mod maintenance;
pub(crate) mod migrate;
pub(crate) mod modules;
pub mod passwords;
pub mod policies;
pub(crate) mod pools;
mod previews;
pub(crate) mod prices;
pub mod rekeys;
pub mod repositories;
pub(crate) mod resource_details;
pub(crate) mod resources;
pub(crate) mod retention;
pub(crate) mod rules;
pub mod runs;
pub mod schedules;
pub(crate) mod selector;
pub mod sessions;
pub(crate) mod setup;
pub(crate) mod source_uploads;
pub mod state_locks;
pub(crate) mod status;
pub mod tasks;
pub(crate) mod teams;
pub mod terraform;
pub mod tfstates;
pub mod trials;
pub(crate) mod upgrades;
pub mod users;
pub mod variable_sets;
pub mod variables;
pub mod waivers;
mod watch;
pub mod workspaces;

use serde_json::{Map, Value};

use crate::api::given;
pub use crate::dispatch::run;
use crate::failure::Usage;
use crate::input::read_text;

/// Like [`given`], for options whose value `none` clears the field.
fn clearable(fields: Value) -> impl Iterator<Item = (String, Value)> {
    given(fields).into_iter().map(|(name, value)| (name, if value == "none" { Value::Null } else { value }))
}

/// The new value of a list with a repeatable option and a flag that clears it; `None` if neither was passed.
fn replacement(values: &[String], clears: bool) -> Option<&[String]> {
    (clears || !values.is_empty()).then_some(values)
}

/// The body of an update, which must change at least one field.
fn require_changes(fields: Map<String, Value>) -> anyhow::Result<Value> {
    if fields.is_empty() {
        return Err(Usage::error("nothing to change: specify at least one option; see --help"));
    }
    Ok(fields.into())
}
