//! How a change is planned, checked, approved and applied.

pub mod approval_rules;
pub mod auto_apply;
pub mod drift;
pub mod gates;
pub mod notifications;
pub mod policies;
pub mod promotions;
pub mod repositories;
pub mod runs;
pub mod schedules;
pub mod webhooks;

#[cfg(feature = "store")]
pub mod accepted_notices;
#[cfg(feature = "store")]
pub mod changelog;
#[cfg(feature = "store")]
pub mod directory_rules;
#[cfg(feature = "store")]
pub mod evidence;
#[cfg(feature = "store")]
pub mod identity_tokens;
#[cfg(feature = "store")]
pub mod module_usage;
#[cfg(feature = "store")]
pub mod modules;
#[cfg(feature = "store")]
pub mod prices;
#[cfg(feature = "store")]
pub mod pull_requests;
#[cfg(feature = "store")]
pub mod rehearsals;
#[cfg(feature = "store")]
mod repository_syncs;
#[cfg(feature = "store")]
pub mod source_uploads;
#[cfg(feature = "store")]
pub mod state_checks;
#[cfg(feature = "store")]
pub mod workspace_locks;
