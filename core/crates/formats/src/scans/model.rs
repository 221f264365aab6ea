//! Scanners as plain data.

use crate::gates::Finding;

/// Largest output of a scanner that is worth reading, in bytes. Whoever has more has not looked.
pub const OUTPUT_BYTES_MAX: usize = 64 << 20;

/// A scanner: how it is called, and how its end is read. Another one is another value of this type.
///
/// It starts in an empty directory, which is its `HOME`, too: scanners read settings from both. What it writes may hold
/// attributes of resources, passwords included, and is never shown: only findings are.
pub struct Scanner {
    /// The program.
    pub program: &'static str,
    /// What its environment has, beside `PATH` and `HOME`.
    pub environment: &'static [(&'static str, &'static str)],
    /// The arguments for what is below a directory, named from the root of the file system.
    pub arguments: fn(directory: &str, code: Code) -> Vec<String>,
    /// What it found, or why it has not looked. Files are named from `root`, the top of the repository.
    pub findings: fn(ended: &Ended<'_>, root: &str) -> Result<Vec<Finding>, String>,
}

/// What is scanned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    /// Terraform's, as it is written.
    Terraform,
    /// Rendered manifests for Kubernetes.
    Manifests,
}

/// How a scanner ended.
pub struct Ended<'a> {
    /// `None` if a signal ended it.
    pub exit_code: Option<i32>,
    /// All of it.
    pub stdout: &'a [u8],
    /// All of it, or its beginning.
    pub stderr: &'a [u8],
}
