//! Asks the backends of a discovery's candidates which states they have. `discovery` reads the reports.
//!
//! Each combination of cloud accounts gets a plan-only run in a hidden workspace, so credentials, variables and agent pools
//! work as in any plan. A sweep deletes that workspace when the run has ended.
//!
//! Its ID is new each time, so no trust policy could name it. The check's identity tokens therefore have the subject
//! `unit:UNIT:state-check`. Only `s3`, `gcs` and `azurerm` can be checked, and only a plan shows that a state matches the
//! code.

mod model;
pub mod service;
mod store;

pub use model::{NewStateCheck, StateCheckStatus};
