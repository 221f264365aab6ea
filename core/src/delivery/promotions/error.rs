//! What can go wrong with a promotion.

use super::Chain;
use crate::delivery::runs::RunError;
use crate::platform::access::AccessError;
use crate::platform::db::DbError;
use crate::targets::variables::VariableError;
use crate::targets::workspaces::{InvalidField, WorkspaceError};

/// Why nothing was promoted.
#[derive(Debug, thiserror::Error)]
pub enum PromotionError {
    /// Its environment is none that changes pass through.
    #[error("environment {environment} is not in the promotion chain ({chain})")]
    OutsideChain {
        /// The workspace's environment.
        environment: String,
        /// Those of the unit.
        chain: Chain,
    },
    /// Nothing comes after its environment.
    #[error("cannot promote from {environment}: it is the last environment in the promotion chain")]
    LastEnvironment {
        /// The workspace's environment.
        environment: String,
    },
    /// Nothing was proven.
    #[error("{0}; apply the source workspace first, or specify a branch")]
    NothingApplied(&'static str),
    /// Several workspaces could be meant.
    #[error(
        "several workspaces in {environment} could be the target; name one, or specify its account, region, var files \
         or Terraform workspace"
    )]
    Ambiguous {
        /// The next environment.
        environment: String,
    },
    /// A value of the request is wrong.
    #[error(transparent)]
    Invalid(#[from] InvalidField),
    /// The workspaces.
    #[error(transparent)]
    Workspace(#[from] WorkspaceError),
    /// The variables of a copy.
    #[error(transparent)]
    Variable(#[from] VariableError),
    /// The run.
    #[error(transparent)]
    Run(#[from] RunError),
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The database.
    #[error(transparent)]
    Db(#[from] DbError),
}
