//! Targets without tests have `test = false`, which saves compiling and linking them a second time.

use std::path::Path;
use std::process::Command;

use plumbline_test_sources::{root, sources};
use serde_json::Value;

/// The console's binary includes this file too, and runs its tests.
const TESTED_ELSEWHERE: &str = "functions/api/src/stages.rs";

pub(super) fn has_tests(file: &Path) -> bool {
    let text = std::fs::read_to_string(file).unwrap();
    let is_test =
        |line: &str| ["#[test]", "#[tokio::test"].iter().any(|start| line.trim().starts_with(start));
    text.lines().any(is_test)
}

#[test]
fn a_target_that_is_not_tested_has_no_tests() {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["metadata", "--no-deps", "--offline", "--format-version=1"]).current_dir(root());
    let metadata: Value = serde_json::from_slice(&cargo.output().unwrap().stdout).unwrap();
    let packages = metadata["packages"].as_array().unwrap();
    let targets = packages.iter().flat_map(|package| package["targets"].as_array().unwrap());
    let untested: Vec<&Value> = targets.filter(|target| target["test"] == false).collect();
    assert!(untested.len() > 20, "{untested:?}");

    for target in untested {
        let main = Path::new(target["src_path"].as_str().unwrap());
        let mut files = vec![main.to_owned()];
        let text = std::fs::read_to_string(main).unwrap();
        let has_modules = text.lines().any(|line| line.trim_start_matches("pub ").starts_with("mod "));
        if has_modules && target["kind"][0] != "custom-build" {
            sources(main.parent().unwrap(), &mut files);
        }
        files.retain(|file| has_tests(file) && !file.ends_with(TESTED_ELSEWHERE));
        assert!(
            files.is_empty(),
            "{} has `test = false`, so the tests in {files:?} never run",
            target["name"]
        );
    }
}
