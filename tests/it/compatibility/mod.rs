//! Compatibility with release 0.1.0: its API, commands and settings still exist, and its data still opens.
//!
//! The tests read only `tests/fixtures/release-0.1.0`, whose README says how it was generated.

mod api;
mod cli;
mod data;
mod names;
mod surface;

use std::path::{Path, PathBuf};

fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures/release-0.1.0").join(name)
}

fn read_fixture(name: &str) -> String {
    std::fs::read_to_string(fixture(name)).unwrap_or_else(|error| panic!("cannot read {name}: {error}"))
}
