//! Teams: named sets of a business unit's users, which grants and approval rules refer to.
//!
//! A member is added directly or comes from an identity provider group. Other features read the view `team_members`.
//! Invariants: it lists only enabled members of the team's business unit; it is derived on every read, so a change applies
//! to the next request; each single sign-on replaces the user's groups, and a sign-in that lists none removes them all.

mod error;
pub mod managers;
pub(crate) mod members;
mod members_store;
mod model;
mod rules;
pub mod service;
mod store;
#[cfg(test)]
mod tests;

pub use error::TeamError;
pub(crate) use model::GroupsClaim;
pub use model::{
    GroupWarning, GroupWarningReason, NewTeam, Team, TeamChange, TeamDetail, TeamGroup, TeamMember,
};
