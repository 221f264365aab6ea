//! What a worker may use.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// How a worker is started, and what ends it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limits {
    /// The program that is the worker: one that calls [`crate::worker_main_if_asked`].
    pub program: PathBuf,
    /// All policies together may take so long.
    pub seconds: u32,
    /// One policy may compute so long, and so may reading the input.
    pub policy_seconds: u32,
    /// Address space. A plan of 14 MB takes about 250 MB of it.
    pub memory_bytes: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            // Our own file, even when it was replaced since we started.
            program: "/proc/self/exe".into(),
            seconds: 300,
            policy_seconds: 20,
            memory_bytes: 1 << 30,
        }
    }
}
