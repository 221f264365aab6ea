//! The fixtures and fakes that several programs of `tests/it` use. A module has the path of the suite that it belongs to.
//!
//! Every program is rebuilt when this library changes, so a fixture that only one program uses stays with its tests.

pub mod again;
pub mod agent;
pub mod api;
pub mod certificates;
pub mod cli;
pub mod emulator;
pub mod executor;
pub mod executors;
pub mod fake_agent;
pub mod fake_github;
pub mod fake_services;
pub mod fake_sts;
pub mod faults;
pub mod forges;
pub mod git;
pub mod git_flow;
pub mod idp;
pub mod instances;
pub mod keyless_scans;
pub mod kubernetes;
pub mod launchers;
pub mod pgbouncer;
pub mod plane;
pub mod polling;
pub mod ports;
pub mod price_files;
pub mod queue;
pub mod receiver;
pub mod server_process;
pub mod soak;
pub mod sshd;
pub mod store;
pub mod world;
