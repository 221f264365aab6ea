//! Helm workspaces: the real `helm`, 3 and 4, and `kubectl`, against a small Kubernetes API.
//!
//! Its server is in this process and the clients are waited for, so these tests need more than one thread.

mod eks;
mod failures;
mod lifecycle;
mod private;
mod secrets;
mod sources;
mod variables;
pub(crate) mod world;
