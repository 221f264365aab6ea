//! AWS's list prices: which regions are needed, their download or import, and what a run gets of them.

pub mod downloads;
pub mod service;
mod store;
