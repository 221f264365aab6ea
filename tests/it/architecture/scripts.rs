//! The scripts ask only for tools that the tables define.

use plumbline_tools::Tool;

use super::root;

#[test]
fn every_tool_that_a_script_asks_for_is_defined() {
    let table = root().join("infra/tools.yaml");
    let mut count = 0;
    for script in std::fs::read_dir(root().join("infra/scripts")).expect("the scripts").flatten() {
        let text = std::fs::read_to_string(script.path()).unwrap_or_default();
        for line in text.lines().filter(|line| !line.trim_start().starts_with('#')) {
            let calls = ["$(tool ", "use_tool ", "export_tool "];
            let Some((_, rest)) = calls.iter().find_map(|call| line.split_once(call)) else { continue };
            let words = rest.split([')', '|', ';', '&']).next().unwrap_or_default().split_whitespace();
            for name in words.filter(|word| word.starts_with(|c: char| c.is_ascii_lowercase())) {
                Tool::named(name, Some(&table)).unwrap_or_else(|error| panic!("{line}: {error:#}"));
                count += 1;
            }
        }
    }
    assert!(count > 20, "the scripts ask for tools: {count}");
}
