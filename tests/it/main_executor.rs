//! The executor with real tools, and catalog instances.

mod executor;
mod instances;
mod provider;
