//! The installed `helm` and `kubectl` programs.

use std::path::{Path, PathBuf};

/// Selects the Helm major versions under test, separated by commas. Default: 3.
pub const MAJORS_VARIABLE: &str = "PLUMBLINE_TEST_HELM_MAJORS";

/// The Helm binaries under test.
pub fn helms() -> Vec<PathBuf> {
    helms_of(&std::env::var(MAJORS_VARIABLE).unwrap_or_else(|_| "3".into()))
}

pub fn helms_of(majors: &str) -> Vec<PathBuf> {
    let find = |major| {
        let found = std::env::var_os(format!("PLUMBLINE_TEST_HELM{major}")).map(PathBuf::from);
        if found.is_none() {
            eprintln!("SKIP: PLUMBLINE_TEST_HELM{major} is not set");
        }
        found
    };
    majors.split(',').filter_map(find).collect()
}

/// For what does not depend on the version.
pub fn one_helm() -> Option<PathBuf> {
    std::env::var_os("PLUMBLINE_TEST_HELM").map(PathBuf::from).or_else(|| helms().into_iter().next())
}

pub fn kubectl() -> PathBuf {
    std::env::var_os("PLUMBLINE_TEST_KUBECTL").map_or_else(|| "kubectl".into(), PathBuf::from)
}

/// Where an executor finds this `helm`, and `kubectl`.
pub fn tool_dirs(helm: &Path) -> String {
    let directories = [helm, &kubectl()].map(|program| program.parent().unwrap().to_owned());
    std::env::join_paths(directories).unwrap().into_string().unwrap()
}
