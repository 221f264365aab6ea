//! One file per feature; each gives its routes relative to `/api/v1`.

mod accepted_notices;
mod api_keys;
mod approval_rules;
mod approvals;
mod audit;
mod auth;
mod auto_apply;
mod aws_logins;
mod aws_profiles;
mod backends;
mod business_units;
mod catalog;
mod changelog;
mod ci_logins;
mod cloud_accounts;
mod config;
mod directory_rules;
mod downloads;
mod drift;
mod drift_acceptances;
mod drift_repairs;
mod estate;
mod execution_modes;
mod executor_profiles;
mod forge_identities;
pub(crate) mod gates;
mod git_credentials;
mod grants;
mod health;
mod held_applies;
mod host_aliases;
mod ignored_files;
mod instances;
mod integrations;
mod inventory;
pub(crate) mod issuer_keys;
mod jwt_secrets;
mod maintenance;
pub(crate) mod metrics;
pub(crate) mod module_protocol;
mod module_usage;
mod modules;
mod names;
mod overviews;
mod plans;
mod policies;
mod policy_views;
mod pools;
mod presence;
mod previews;
mod promotions;
mod pull_requests;
mod rehearsals;
mod rekeys;
mod repositories;
mod resources;
mod rules;
mod run_comments;
mod run_statuses;
pub(crate) mod runs;
mod schedules;
mod self_tests;
mod sessions;
mod setup;
mod source_uploads;
mod state_checks;
mod state_consumers;
mod state_locks;
mod state_outputs;
mod state_resources;
mod state_versions;
mod tasks;
mod teams;
pub(crate) mod terraform_logins;
mod trust;
mod users;
mod variable_imports;
mod variable_sets;
mod variables;
mod workspace_overviews;
pub(crate) mod workspaces;

use plumbline_core::Deps;
use utoipa_axum::router::OpenApiRouter;

use crate::endpoint::{self, Endpoint};

/// Every feature's routes.
pub fn all() -> OpenApiRouter<Deps> {
    endpoint::documented(endpoints())
}

pub(crate) fn endpoints() -> Vec<Endpoint> {
    [
        accepted_notices::routes(),
        api_keys::routes(),
        approval_rules::routes(),
        approvals::routes(),
        audit::routes(),
        auth::routes(),
        auto_apply::routes(),
        backends::routes(),
        business_units::routes(),
        catalog::routes(),
        changelog::routes(),
        config::routes(),
        directory_rules::routes(),
        drift::routes(),
        drift_acceptances::routes(),
        drift_repairs::routes(),
        estate::routes(),
        execution_modes::routes(),
        executor_profiles::routes(),
        aws_logins::routes(),
        aws_profiles::routes(),
        forge_identities::routes(),
        gates::routes(),
        git_credentials::routes(),
        cloud_accounts::routes(),
        ci_logins::routes(),
        grants::routes(),
        health::routes(),
        held_applies::routes(),
        host_aliases::routes(),
        pools::routes(),
        rekeys::routes(),
        repositories::routes(),
        rules::routes(),
        names::routes(),
        overviews::routes(),
        plans::routes(),
        policies::routes(),
        presence::routes(),
        previews::routes(),
        promotions::routes(),
        pull_requests::routes(),
        instances::routes(),
        integrations::routes(),
        inventory::routes(),
        issuer_keys::routes(),
        jwt_secrets::routes(),
        maintenance::routes(),
        module_usage::routes(),
        modules::routes(),
        rehearsals::routes(),
        resources::routes(),
        run_comments::routes(),
        runs::routes(),
        schedules::routes(),
        self_tests::routes(),
        state_checks::routes(),
        sessions::routes(),
        setup::routes(),
        source_uploads::routes(),
        state_consumers::routes(),
        state_locks::routes(),
        state_outputs::routes(),
        state_resources::routes(),
        state_versions::routes(),
        tasks::routes(),
        teams::routes(),
        terraform_logins::routes(),
        trust::routes(),
        users::routes(),
        ignored_files::routes(),
        variable_imports::routes(),
        variable_sets::routes(),
        variables::routes(),
        workspaces::routes(),
        workspace_overviews::routes(),
    ]
    .concat()
}
