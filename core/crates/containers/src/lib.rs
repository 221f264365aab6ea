//! Executors as Docker containers and Kubernetes Jobs.
//!
//! A container or Job is named after its task and lease token, and that name is its handle. Both platforms refuse a
//! duplicate name, which makes a launch idempotent.

mod attempt;
mod client;
mod docker;
mod kubernetes;
mod relay;
mod settings;

pub use docker::{DockerLauncher, serve_docker_launcher};
pub use kubernetes::KubernetesLauncher;
pub use relay::{RelayLauncher, RelayServer};
