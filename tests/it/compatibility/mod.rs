//! Compatibility with each release: its API, commands and settings still exist, and its data still opens.
//!
//! The tests read only the release's directory in `tests/fixtures`, whose README says how it was generated.

mod api;
mod backfills;
mod cli;
mod data;
mod migrations;
mod names;
mod surface;

use std::path::{Path, PathBuf};

const RELEASES: [&str; 5] = ["0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0"];

fn fixture(release: &str, name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../fixtures/release-{release}")).join(name)
}

fn read_fixture(release: &str, name: &str) -> String {
    let text = std::fs::read_to_string(fixture(release, name));
    text.unwrap_or_else(|error| panic!("cannot read {name} of release {release}: {error}"))
}
