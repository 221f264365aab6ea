//! The integration tests live in `it/`, what `make bench` measures in `src/bench/`; here is what both need, and the matrix
//! of real clients, which also runs against servers that are not ours.

pub mod agent;
pub mod clients;
pub mod registry;
pub mod wire;

use std::path::PathBuf;

/// A program of this workspace, built with the same profile as the tests.
///
/// # Panics
///
/// If it is not built: cargo builds the programs of other packages only when asked to.
pub fn bin(name: &str) -> PathBuf {
    // `make test` builds only some programs, so another one could be outdated.
    if let Ok(built) = std::env::var("PLUMBLINE_TEST_PROGRAMS") {
        let is_built = built.split(' ').any(|program| program == name);
        assert!(is_built, "this test needs {name}, which infra/scripts/test.sh did not build for it");
    }
    let program = profile_directory().join(name);
    assert!(program.is_file(), "{} does not exist: build it with `cargo build --bins`", program.display());
    program
}

/// `target/<profile>` of the running test or benchmark.
pub fn profile_directory() -> PathBuf {
    let test = std::env::current_exe().expect("a test knows its own path");
    test.ancestors().nth(5).expect("tests are in target/<profile>/build/<package>/<hash>/out").to_owned()
}
