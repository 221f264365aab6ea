//! The self-test of an installation: an executor checks what every run needs, and sends `POST self-test/report`.
//!
//! Its token also opens the state lock of the test's workspace, `inventory/heartbeat` and `inventory/fail`.

use serde::{Deserialize, Serialize};

use super::{LeaseTerms, Presigned};

/// The content of the object that the executor writes and reads back.
pub const OBJECT: &[u8] = b"Written by plumb doctor --deep.\n";
/// How often the executor repeats [`OBJECT`]: 16 MiB, like a large plan.
pub const OBJECT_REPEATS: usize = 1 << 19;

/// What an executor needs for a self-test.
#[derive(Clone, Serialize, Deserialize)]
pub struct SelfTestBundle {
    /// The bearer token of later calls.
    pub token: String,
    /// Heartbeat interval and time limit.
    pub lease: LeaseTerms,
    /// The requests that write and read [`OBJECT`], or why the server could not sign them.
    pub object: Result<(Presigned, Presigned), String>,
    /// The programs of the enabled gates.
    pub gate_programs: Vec<String>,
}

impl std::fmt::Debug for SelfTestBundle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SelfTestBundle").finish_non_exhaustive()
    }
}

/// The result of one check, with a description for the admin.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Probe {
    /// It works.
    Passed(String),
    /// The operator turned the feature off, or it could not be verified.
    Off(String),
    /// It does not work.
    Failed(String),
}

/// `POST self-test/report`. A missing result means that the check did not run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SelfTestReport {
    /// A run's user can write to `/tmp`.
    pub tmp: Option<Probe>,
    /// A run has its own user, who cannot read the supervisor's files.
    pub isolation: Option<Probe>,
    /// The sources of tools are reachable.
    pub downloads: Option<Probe>,
    /// The state lock can be taken, excludes others, and can be released.
    pub state_lock: Option<Probe>,
    /// An object can be written and read back through presigned URLs.
    pub object_store: Option<Probe>,
    /// The programs of the enabled gates start.
    pub gates: Option<Probe>,
}
