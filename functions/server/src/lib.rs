//! All functions in one process, for Docker Compose and Kubernetes. Each function keeps its own Postgres role and keys.
//!
//! A server holds no state, so any number of replicas can run. The emulator uses the same [`Routes`] and [`Timers`].

mod background;
mod copy;
mod directory;
mod executor_urls;
mod objects;
mod proxies;
mod refusals;
mod routes;
mod served_store;
mod server;
mod signed_urls;
mod store;
mod store_check;
mod timers;
mod watchdog;

pub use background::Background;
pub use copy::{Copied, copy_objects};
pub use routes::Routes;
pub use server::{Server, listen_address, send_at_once};
pub use store::read_object;
pub use timers::{Timers, Work};
pub use watchdog::run_watchdog;
