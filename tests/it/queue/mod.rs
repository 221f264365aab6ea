//! The queue: fair and capped claims, fenced writes, leases, the worker, its platforms, its routes.
//!
//! `../aws.rs` declares the modules that need the ECS and Lambda SDKs.

mod agent_failures;
mod agents;
mod claim;
mod failing_sweeps;
mod fencing;
mod leases;
mod parallel_sweeps;
mod profiles;
mod routes;
mod sqs;
mod sts;
mod sts_sessions;
mod urgency;
mod warm;
mod worker;
