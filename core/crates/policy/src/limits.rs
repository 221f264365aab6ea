//! What conftest may use.

use serde::{Deserialize, Serialize};

/// The resource limits of one call to the engine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limits {
    /// Wall-clock time for all policies together.
    pub seconds: u32,
    /// CPU time for one policy, including reading the input.
    pub policy_seconds: u32,
    /// Writable memory of one conftest process. A plan of 14 MB needs about half of the default.
    pub memory_bytes: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Self { seconds: 300, policy_seconds: 20, memory_bytes: 1 << 30 }
    }
}
