//! One file per feature; each gives its routes relative to `/api/v1`.

mod api_keys;
mod approval_rules;
mod approvals;
mod audit;
mod auth;
mod business_units;
mod catalog;
mod changelog;
mod ci_logins;
mod cloud_accounts;
mod config;
mod downloads;
mod drift;
mod forge_identities;
mod gates;
mod git_credentials;
mod health;
mod instances;
mod integrations;
mod inventory;
pub(crate) mod issuer_keys;
mod jwt_secrets;
mod maintenance;
pub(crate) mod metrics;
mod overviews;
mod plans;
mod policies;
mod presence;
mod previews;
mod promotions;
mod pull_requests;
mod rekeys;
mod repositories;
mod resources;
mod run_comments;
mod run_statuses;
mod runs;
mod schedules;
mod sessions;
mod state_consumers;
mod state_locks;
mod state_outputs;
mod state_versions;
mod tasks;
mod users;
mod variable_sets;
mod variables;
mod workspaces;

use plumbline_core::Deps;
use utoipa_axum::router::OpenApiRouter;

/// Every feature's routes.
pub fn all() -> OpenApiRouter<Deps> {
    OpenApiRouter::new()
        .merge(api_keys::routes())
        .merge(approval_rules::routes())
        .merge(approvals::routes())
        .merge(audit::routes())
        .merge(auth::routes())
        .merge(business_units::routes())
        .merge(catalog::routes())
        .merge(changelog::routes())
        .merge(config::routes())
        .merge(drift::routes())
        .merge(forge_identities::routes())
        .merge(gates::routes())
        .merge(git_credentials::routes())
        .merge(cloud_accounts::routes())
        .merge(ci_logins::routes())
        .merge(health::routes())
        .merge(rekeys::routes())
        .merge(repositories::routes())
        .merge(overviews::routes())
        .merge(plans::routes())
        .merge(policies::routes())
        .merge(presence::routes())
        .merge(previews::routes())
        .merge(promotions::routes())
        .merge(pull_requests::routes())
        .merge(instances::routes())
        .merge(integrations::routes())
        .merge(inventory::routes())
        .merge(issuer_keys::routes())
        .merge(jwt_secrets::routes())
        .merge(maintenance::routes())
        .merge(resources::routes())
        .merge(run_comments::routes())
        .merge(runs::routes())
        .merge(schedules::routes())
        .merge(sessions::routes())
        .merge(state_consumers::routes())
        .merge(state_locks::routes())
        .merge(state_outputs::routes())
        .merge(state_versions::routes())
        .merge(tasks::routes())
        .merge(users::routes())
        .merge(variable_sets::routes())
        .merge(variables::routes())
        .merge(workspaces::routes())
}
