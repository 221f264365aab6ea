//! Released environment variables, limits and problem slugs keep their names.

use std::collections::BTreeSet;

use plumbline_core::platform::limits::Limits;
use plumbline_test_sources::shipped_sources;

use super::{LAST_RELEASE, read_fixture};

const SOURCES: [&str; 6] =
    ["cli/src", "core/src", "core/crates", "executor-task/src", "functions", "local-emulator/src"];

#[test]
fn every_released_setting_and_problem_slug_still_exists() {
    let mut current = BTreeSet::new();
    for (path, text) in SOURCES.into_iter().flat_map(shipped_sources) {
        if !path.to_string_lossy().contains("tests") {
            let literals = text.split('"');
            current.extend(literals.flat_map(|text| [format!("setting {text}"), format!("problem {text}")]));
        }
    }
    let tools = include_str!("../../../core/crates/tools/tools.yaml").lines();
    current.extend(
        tools.filter_map(|line| line.trim().strip_prefix("setting: ")).map(|name| format!("setting {name}")),
    );
    let limits = format!("{:#?}", Limits::default());
    let limits = limits.lines().filter_map(|line| line.trim().split_once(':'));
    current.extend(limits.map(|(name, _)| format!("setting PLUMBLINE_LIMIT_{}", name.to_uppercase())));

    let released = read_fixture(LAST_RELEASE, "names.txt");
    assert!(released.lines().count() > 200);
    let missing: Vec<&str> = released.lines().filter(|name| !current.contains(*name)).collect();
    assert!(missing.is_empty(), "removed since {LAST_RELEASE}: {missing:#?}");
}
