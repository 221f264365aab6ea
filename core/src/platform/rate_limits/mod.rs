//! How many requests one person or API key may send to the API, over all instances of the function.
//!
//! Invariants: what is counted is derived, so losing it refuses nobody. Terraform's state and what executors report are never
//! limited: a refused write there could lose what an apply has made. Quotas and failed sign-ins are counted elsewhere, durably.

pub mod service;
mod store;
