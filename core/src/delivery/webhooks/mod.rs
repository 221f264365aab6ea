//! Receives webhook deliveries from GitHub, Forgejo, Gitea and GitLab.
//!
//! A delivery is only a hint: it queues a sync, which reads the current state from Git and the forge. Invariants: the
//! signature is verified before the body is parsed, an unverified request stores nothing and does not reveal whether the
//! business unit exists, and a delivery commits together with its task. Bodies are never stored or logged.

mod model;
pub mod payloads;
pub mod signatures;

#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(test)]
mod tests;

#[cfg(feature = "store")]
pub use error::WebhookError;
pub use model::{BODY_BYTES_MAX, Hint, MalformedPayload, Payload, Push, RawDelivery, Receipt};
