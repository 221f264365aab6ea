//! Scans: known mistakes in the code of a workspace, found before any of it runs.
//!
//! Executors run the scanner; here is how it is called, and what its end means. Invariants: a scanner that crashed has not
//! looked, whatever its exit code says, and what it could not read is a finding. The scanned code can switch off a check only
//! where everybody sees it: such a finding is shown as waived, with the reason.

mod checkov;
mod manifests;
mod model;
mod options;
mod resources;
#[cfg(test)]
mod tests;

pub use checkov::{CHECKOV, is_complete};
pub use checkov::{NOTHING_CHECKED, UNREADABLE_FILE, checked_files, passed_connections, plan_arguments};
pub(crate) use manifests::OBJECT_NOT_SCANNED;
pub use manifests::ScannedObjects;
pub use model::{Code, Ended, OUTPUT_BYTES_MAX, Scanner};
pub use options::{ScanOptions, is_advisory};
pub use resources::Resources;
