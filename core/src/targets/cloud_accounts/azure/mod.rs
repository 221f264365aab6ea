//! Azure subscriptions, reached by a service principal with a client secret.

mod model;
mod rules;
#[cfg(feature = "store")]
pub mod service;

pub use model::{AzureFields, AzureSubscription, AzureSubscriptionChange, AzureTest, NewAzureSubscription};
pub(crate) use rules::AzureSettings;
