//! AWS accounts: static keys, or roles that are assumed with an external id of ours, one for plans and one for applies.

#[cfg(feature = "store")]
pub mod logins;
mod model;
mod rules;
#[cfg(feature = "store")]
pub mod service;

pub use crate::formats::aws::{is_region, view_region};
pub use model::{AwsAccount, AwsAccountChange, AwsFields, AwsTest, NewAwsAccount};
pub(crate) use rules::AwsSettings;
#[cfg(feature = "store")]
pub(crate) use rules::is_profile_name;
pub(crate) use rules::{BRANCH_TAG, LOGIN_MINUTES_TO_APPROVE, LOGIN_MINUTES_TO_BEGIN, branch_tag};
