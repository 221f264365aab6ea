//! All functions in one process, for Docker Compose and Kubernetes. Each function keeps its own Postgres role and keys.
//!
//! A server holds no state, so any number of replicas can run. The emulator uses the same [`Routes`] and [`Timers`].
//!
//! `#[doc(hidden)]` items that were added after 0.2.0 are internal, and can change in any release.

mod background;
mod copy;
mod directory;
mod executor_urls;
mod objects;
mod proxies;
mod routes;
mod served_store;
mod server;
mod signed_urls;
mod store;
mod store_check;
mod timers;
mod watchdog;

pub use background::Background;
#[doc(hidden)]
pub use copy::{Copied, copy_objects};
pub use routes::Routes;
pub use server::{Server, listen_address, send_at_once};
#[doc(hidden)]
pub use store::read_object;
pub use timers::{Timers, Work};
#[doc(hidden)]
pub use watchdog::run_watchdog;
