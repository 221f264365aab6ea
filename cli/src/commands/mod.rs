//! One file per feature, named as the feature is everywhere else.

mod accepted_notices;
pub(crate) mod admin;
pub(crate) mod api_keys;
pub(crate) mod approval_rules;
pub(crate) mod approvals;
pub(crate) mod audit;
pub(crate) mod auto_apply;
pub(crate) mod backends;
pub(crate) mod baselines;
pub(crate) mod business_units;
pub(crate) mod catalog;
pub(crate) mod changelog;
pub(crate) mod ci_logins;
pub(crate) mod cloud_accounts;
pub(crate) mod completions;
pub(crate) mod config;
pub(crate) mod doctor;
pub(crate) mod drift;
pub(crate) mod exceptions;
mod export;
pub(crate) mod forge_identities;
pub(crate) mod gates;
pub(crate) mod git_credentials;
pub(crate) mod grants;
pub(crate) mod held_applies;
pub(crate) mod init;
pub(crate) mod instances;
pub(crate) mod integrations;
pub(crate) mod inventory;
pub(crate) mod issuer_keys;
pub(crate) mod logins;
pub(crate) mod lookups;
mod maintenance;
pub(crate) mod migrate;
pub(crate) mod modules;
pub(crate) mod passwords;
pub(crate) mod policies;
pub(crate) mod pools;
mod previews;
pub(crate) mod prices;
pub(crate) mod rekeys;
pub(crate) mod repositories;
pub(crate) mod resource_details;
pub(crate) mod resources;
pub(crate) mod retention;
pub(crate) mod rules;
pub(crate) mod runs;
pub(crate) mod schedules;
pub(crate) mod selector;
pub(crate) mod sessions;
pub(crate) mod setup;
pub(crate) mod source_uploads;
pub(crate) mod state_locks;
pub(crate) mod status;
pub(crate) mod tasks;
pub(crate) mod teams;
pub(crate) mod terraform;
pub(crate) mod tfstates;
pub(crate) mod trials;
pub(crate) mod upgrades;
pub(crate) mod users;
pub(crate) mod variable_sets;
pub(crate) mod variables;
pub(crate) mod waivers;
mod watch;
pub(crate) mod workspaces;

use serde_json::{Map, Value};

use crate::api::given;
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
