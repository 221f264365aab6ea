//! Storage, the queue and the sweeps.

#![expect(unreachable_pub, reason = "`pub` marks what other test modules may use")]

mod agent;
mod fake_clouds;
mod keyless_scans;
mod launchers;
mod ports;
mod properties;
mod queue;
mod reconcile;
mod sensitive_plans;
mod store;
