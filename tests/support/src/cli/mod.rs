//! Running `plumb` against a scripted server.

pub mod contract;
pub mod saved_files;
pub mod server;
