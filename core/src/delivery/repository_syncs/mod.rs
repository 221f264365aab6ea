//! Repository syncs, which act on both `repositories` and `pull_requests`.
//!
//! `observation` reads Git and the forge in `outbound`, and `sync` acts on the difference in the worker. Invariants: a run starts
//! once per fingerprint that is seen; a failed read changes nothing; of two overlapping syncs, only the first to complete takes effect.

mod activity;
mod listing;
pub mod observation;
mod quotas;
mod store;
pub mod sync;
