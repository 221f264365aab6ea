//! What a stranger looks for is where they look: documents, guides, targets, a line for every folder.

use std::collections::BTreeSet;
use std::process::Command;

use plumbline_test_sources::root;

fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Names of the directories below one.
fn folders(path: &str) -> BTreeSet<String> {
    let entries =
        std::fs::read_dir(root().join(path)).expect("a folder").map(|entry| entry.expect("an entry"));
    let folders = entries.filter(|entry| entry.path().is_dir());
    folders.map(|entry| entry.file_name().into_string().expect("UTF-8")).collect()
}

#[test]
fn every_feature_is_one_folder_with_a_line_in_the_map_and_says_what_it_is() {
    let map = read("ARCHITECTURE.md");
    let domains = folders("core/src").into_iter().map(|domain| (format!("core/src/{domain}"), domain));
    for (folder, domain) in domains.chain([("core/crates/formats/src".into(), "formats".into())]) {
        let row = map.lines().find(|line| line.starts_with('|') && line.contains(&format!("`{domain}`")));
        let row = row.unwrap_or_else(|| panic!("ARCHITECTURE.md has no row for `{domain}`"));
        for feature in folders(&folder) {
            assert!(row.contains(&feature), "the row of `{domain}` does not name {feature}");
            let path = format!("{folder}/{feature}/mod.rs");
            assert!(read(&path).starts_with("//! "), "{path} has no module documentation");
        }
    }
    let entries = std::fs::read_dir(root().join("core/src")).expect("a folder").flatten();
    let files: BTreeSet<String> = entries
        .filter(|entry| entry.path().is_file())
        .map(|entry| entry.file_name().into_string().expect("UTF-8"))
        .collect();
    assert_eq!(files, ["lib.rs".to_owned()].into());
}

#[test]
fn every_part_of_the_tree_and_every_function_is_in_the_map() {
    let map = read("ARCHITECTURE.md");
    let hidden = |name: &String| name.starts_with('.') || name == "target" || name == "backups";
    let parts = folders("").into_iter().filter(|name| !hidden(name));
    for part in parts {
        assert!(map.contains(&format!("`{part}/")), "ARCHITECTURE.md has no `{part}/`");
    }
    let readme = read("README.md");
    for function in folders("functions").iter().filter(|name| *name != "runtime") {
        let page = read("docs/reference/configuration.md");
        assert!(
            page.contains(&format!("`{function}`")),
            "docs/reference/configuration.md has no `{function}`"
        );
    }
    for document in ["docs/README.md", "ARCHITECTURE.md", "CONTRIBUTING.md"] {
        assert!(readme.contains(&format!("]({document})")), "README.md does not link {document}");
    }
}

#[test]
fn the_documents_that_everybody_looks_for_exist_and_are_about_something() {
    assert!(read("LICENSE").contains("Version 2.0, January 2004"), "LICENSE is the declared Apache-2.0");
    assert!(read("SKILL.md").contains("plumb "), "SKILL.md shows commands");
    for document in [
        "README.md",
        "ARCHITECTURE.md",
        "CHANGELOG.md",
        "CONTRIBUTING.md",
        "SECURITY.md",
        "docs/README.md",
        "docs/getting-started.md",
        "docs/guides/state-backend.md",
        "docs/reference/cli.md",
        "docs/reference/configuration.md",
        "docs/reference/errors.md",
        "tests/it/faults/README.md",
        "docs/operations/runbook.md",
        "docs/contributing/extending.md",
        "docs/contributing/testing.md",
    ] {
        let text = read(document);
        assert!(
            text.starts_with("# ") && text.split_whitespace().count() > 30,
            "{document} has a title and says something"
        );
    }
    let mut numbers = BTreeSet::new();
    for entry in std::fs::read_dir(root().join("docs/adr")).expect("a folder") {
        let path = entry.expect("an entry").path();
        let name = path.file_name().expect("a name").to_string_lossy().into_owned();
        let number = name[..4].parse::<usize>().unwrap_or_else(|_| panic!("{name} has no number"));
        assert!(numbers.insert(number), "{name} has the number of another decision");
        let text = std::fs::read_to_string(&path).expect("a decision");
        assert!(text.starts_with("# ") && text.lines().count() < 80, "{name} is more than a page");
    }
}

#[test]
fn every_target_of_make_says_what_it_does() {
    let makefile = read("Makefile");
    let is_name =
        |name: &&str| !name.is_empty() && name.chars().all(|c| matches!(c, 'a'..='z' | '0'..='9' | '-'));
    let targets: BTreeSet<&str> = makefile
        .lines()
        .filter_map(|line| line.split_once(':'))
        .map(|(name, _)| name)
        .filter(is_name)
        .collect();
    for wanted in
        ["demo", "up", "test", "test-e2e", "test-all", "dist", "ci", "bench", "soak", "clean", "help"]
    {
        assert!(targets.contains(wanted), "make has no {wanted}");
    }
    let help = Command::new("make").arg("help").current_dir(root()).output().expect("make runs");
    let help = String::from_utf8_lossy(&help.stdout).into_owned();
    let phony =
        makefile.lines().find_map(|line| line.strip_prefix(".PHONY: ")).expect("targets without files");
    for target in targets {
        let line = help.lines().find(|line| line.split_whitespace().nth(1) == Some(target));
        let said = line.unwrap_or_else(|| panic!("make help does not have {target}"));
        assert!(said.split_whitespace().count() > 3, "{said}");
        assert!(phony.split(' ').any(|name| name == target), "a file called {target} would hide the target");
    }
}
