//! The API, commands and settings of the last release still exist, and the data of every release still opens.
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

const LAST_RELEASE: &str = "0.6.0";

fn fixture(release: &str, name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../fixtures/release-{release}")).join(name)
}

fn read_fixture(release: &str, name: &str) -> String {
    let text = std::fs::read_to_string(fixture(release, name));
    text.unwrap_or_else(|error| panic!("cannot read {name} of release {release}: {error}"))
}
