//! The whole of Plumbline except its edges.
//!
//! Features are grouped into eight domains; a domain imports only those that are declared before it below.
//!
//! Inside a feature, `model`, `lifecycle` and `rules` are pure (no clock, randomness,
//! async or I/O) and compile without the `store` feature; `store` holds SQL, `service` holds use cases, `tasks`
//! holds what a queued task of the feature does. `ARCHITECTURE.md` has the map and the invariants.

#![cfg_attr(
    not(feature = "store"),
    expect(
        dead_code,
        unused_imports,
        reason = "the pure half is compiled alone only to prove its layering; services use the rest"
    )
)]

#[doc(inline)]
pub use plumbline_formats as formats;

pub mod platform;

pub mod identity;

pub mod targets;

pub mod state_backend;

pub mod delivery;

pub mod provisioning;

pub mod orchestration;

#[cfg(feature = "store")]
pub use platform::deps::{Deps, Endpoints};
