//! The paths that features had before they were grouped into domains. They remain for programs written against a
//! release; the workspace itself does not use them.

pub use crate::delivery::{approval_rules, gates, notifications, policies, promotions, runs, schedules};
pub use crate::formats::{configurations, costs, digest, ids, plans, protocol, releases, scans, text};
#[cfg(feature = "store")]
pub use crate::identity::callers;
pub use crate::identity::{api_keys, ci_logins, oidc_logins, presence, sessions, users};
pub use crate::orchestration::executors;
#[cfg(feature = "store")]
pub use crate::orchestration::{dispatch, sweeps};
pub use crate::platform::{access, audit, config, idempotency, limits, page, rekeys, secrets};
#[cfg(feature = "store")]
pub use crate::platform::{adapters, db, deps, ports, rate_limits};
pub use crate::provisioning::{catalog, instances, previews};
pub use crate::state_backend::{resources, tfstates};
pub use crate::targets::{cloud_accounts, discovery, git_credentials, state_stores, variables};

pub mod tasks {
    pub use crate::platform::tasks::*;

    #[cfg(feature = "store")]
    pub mod sweeps {
        pub use crate::orchestration::leases::judge_silent;
        pub use crate::platform::tasks::sweeps::*;
    }
}

pub mod business_units {
    pub use crate::platform::business_units::*;

    #[cfg(feature = "store")]
    pub mod service {
        pub use crate::orchestration::archiving::set_archived;
        pub use crate::platform::business_units::service::*;
    }
}

pub mod metrics {
    pub use crate::orchestration::scrapes::Metrics;
    pub use crate::platform::metrics::*;

    #[cfg(feature = "store")]
    pub mod service {
        pub use crate::orchestration::scrapes::service::scrape;
        pub use crate::platform::metrics::service::*;
    }
}

pub mod workspaces {
    #[cfg(feature = "store")]
    pub use crate::delivery::workspace_locks as locks;
    pub use crate::targets::workspaces::*;
}

pub mod issuer_keys {
    #[cfg(feature = "store")]
    pub use crate::delivery::identity_tokens as tokens;
    pub use crate::targets::issuer_keys::*;
}
