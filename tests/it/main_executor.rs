//! The executor with real tools, and catalog instances.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod executor;
mod instances;
mod provider;
