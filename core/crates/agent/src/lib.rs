//! The agent of a pool: a launcher that polls.
//!
//! It receives tickets and starts ordinary executors, which call the server themselves. Invariants:
//!
//! - It stores only its identity. After a restart, the server lists its executors and the launcher finds them.
//! - It stops an executor only when the server requests it, and reports a stop only when the launcher has seen one.
//! - It removes unsaved state from its host only when the server has it.
//! - It has no database, root key or listening socket.

mod agent;
mod config;
mod directory;
mod error;
mod executors;
mod launchers;
mod program;
mod transport;
mod unsaved;

pub use agent::{Agent, Round};
pub use config::Config;
pub use error::AgentError;
pub use launchers::docker_settings;
pub use program::{Arguments, run};
pub use transport::{Http, Transport};
