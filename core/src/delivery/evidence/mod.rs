//! Stores what verdicts need from each workspace's history, so that reading all workspaces does not read their runs.
//! It stores no verdict, and nothing that depends on the clock.
//!
//! Invariants: a trigger records every change of a column that `sql/` reads, in the writer's transaction. Readers take
//! rows from the views `current_evidence` or `evidence_lookup`, and compute the others with the same SQL. A late refresh
//! therefore costs time, and never changes a result.

mod model;
mod store;
mod sweeps;

pub use model::Selection;
pub(crate) use model::Tip;
pub use store::DEFINITIONS;
pub(crate) use store::{read, version};
pub use sweeps::refresh;
