//! A small Kubernetes API: what the real `helm` and `kubectl` call, over TLS on loopback, with nothing behind it.
//!
//! Objects are kept and come back after a restart, however the process ended; no pod ever runs. A toy controller makes
//! workloads ready, or not, as their pod templates ask (`readiness.rs` has the list). `GET /plumbline/requests` says what was
//! called. It is for trying charts and for tests: one token may do everything, and there is no admission, quota or network.

mod controller;
mod defaults;
mod discovery;
mod eks_tokens;
mod failure;
mod home;
mod journal;
mod kinds;
mod objects;
mod patches;
mod protobuf;
mod readiness;
mod requests;
mod routes;
mod rules;
mod selectors;
mod server;
mod store;
mod table;
mod target;
mod tls;

pub use requests::RequestRecord;
pub use server::{Options, READY_AFTER, Server};
