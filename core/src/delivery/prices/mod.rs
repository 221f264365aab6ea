//! AWS's list prices: which regions are needed, their download or import, and what a run gets of them.
//!
//! AWS's files have hundreds of megabytes, so `outbound` reduces each to a table of keys and prices. An executor asks for
//! the keys that its plan needs. The tables are not in the bundle, because only the plan tells its regions.

pub mod downloads;
pub mod service;
mod store;
