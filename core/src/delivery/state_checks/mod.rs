//! Asks the backends of a discovery's candidates which states they have. `discovery` reads the reports.
//!
//! Each combination of cloud accounts gets a plan-only run in a hidden workspace, so credentials, variables and agent pools
//! work as in any plan. A sweep deletes that workspace when the run has ended.

mod model;
pub mod service;
mod store;

pub use model::{NewStateCheck, StateCheckStatus};
