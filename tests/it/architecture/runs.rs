//! The layers of `delivery/runs`: SQL stays in its stores, its stages import in one direction, and one place starts an apply.

use plumbline_test_sources::{root, sources};

use super::domains::paths;

const RUNS: &str = "core/src/delivery/runs";
/// The folders of `service`. Each imports only those after it.
const LAYERS: [&str; 7] = ["queries", "creation", "planning", "decision", "applying", "ending", "records"];

#[test]
fn only_the_stores_of_runs_contain_sql_or_read_rows() {
    let forbidden = [
        "SELECT ",
        "INSERT INTO",
        "UPDATE ",
        "DELETE FROM",
        ".sql\"",
        ".execute(",
        ".query(",
        ".query_opt(",
        ".query_one(",
        "row.get",
    ];
    let mut found = Vec::new();
    for (file, code) in files(RUNS).iter().filter(|(file, _)| !is_store(file)) {
        let words = forbidden.into_iter().filter(|word| code.contains(word));
        let row = imports(file, code).iter().any(|path| path == "platform::db::Row").then_some("Row");
        found.extend(words.chain(row).map(|word| format!("{file}: {word}")));
    }
    assert_eq!(found, Vec::<String>::new());
}

#[test]
fn the_stages_of_runs_import_in_one_direction() {
    let (files, shortcuts) = (files(RUNS), shortcuts());
    for layer in LAYERS {
        let folder = format!("{RUNS}/service/{layer}/");
        assert!(files.iter().any(|(file, _)| file.starts_with(&folder)), "{folder} has sources");
    }
    let mut found = Vec::new();
    for (file, code) in &files {
        found.extend(backward_imports(file, code, &shortcuts).iter().map(|path| format!("{file}: {path}")));
    }
    assert_eq!(found, Vec::<String>::new());
}

#[test]
fn a_backward_import_is_found_through_every_path() {
    let shortcuts = shortcuts();
    let count = |file: &str, code: &str| backward_imports(&format!("{RUNS}/{file}"), code, &shortcuts).len();
    for path in [
        "crate::delivery::runs::service::planning::gates",
        "crate::delivery::runs::service::queries::views",
        "crate::delivery::runs::service::trigger",
        "crate::delivery::runs::service::{self}",
        "crate::delivery::runs::approvals::approve",
        "crate::delivery::runs::tasks::begin_attempt",
        "crate::delivery::runs::progress::service::get",
        "crate::delivery::runs::*",
        "crate::delivery::runs",
        "super::super::creation::checks",
    ] {
        assert_eq!(count("service/applying/touched.rs", &format!("use {path};")), 1, "{path}");
    }
    let forward =
        "use super::begin; use crate::delivery::runs::{Run, store, service::{ending, records::logs}};";
    assert_eq!(count("service/applying/touched.rs", forward), 0);
    assert_eq!(count("service/records/logs.rs", forward), 1);
    assert_eq!(count("store/logs.rs", forward), 2);
}

#[test]
fn one_place_creates_the_task_of_an_apply() {
    let mut found = Vec::new();
    for (file, code) in files("core/src") {
        for (at, name) in code.match_indices("::RunApply") {
            let before = code[..at].trim_end_matches(|c: char| c.is_alphanumeric() || c == ':').trim_end();
            let after = &code[at + name.len()..];
            let is_other_name = after.starts_with(char::is_alphanumeric);
            let is_compared = ["==", "!=", "|"].iter().any(|operator| before.ends_with(operator))
                || ["=>", "|"].iter().any(|operator| after.trim_start().starts_with(operator));
            if !is_other_name && !is_compared {
                found.push(file.clone());
            }
        }
    }
    assert_eq!(found, [format!("{RUNS}/service/decision/mod.rs")]);
}

/// The name and the code of each file below a folder, without comments and files of unit tests.
fn files(folder: &str) -> Vec<(String, String)> {
    let mut found = Vec::new();
    sources(&root().join(folder), &mut found);
    found.retain(|path| !path.ends_with("tests.rs"));
    found.sort();
    let read = found.iter().map(|path| {
        let text = std::fs::read_to_string(path).expect("a source file");
        let code = Vec::from_iter(text.lines().filter(|line| !line.trim_start().starts_with("//")));
        (path.strip_prefix(root()).expect("below the root").to_string_lossy().into_owned(), code.join("\n"))
    });
    read.collect()
}

fn is_store(file: &str) -> bool {
    file.contains("/store/") || file.ends_with("/store.rs")
}

/// The paths that a file of core names, relative to the crate root.
fn imports(file: &str, code: &str) -> Vec<String> {
    let name = file.trim_start_matches("core/src/").trim_end_matches(".rs");
    let module = Vec::from_iter(name.split('/').filter(|part| *part != "mod"));
    // A visibility is not an import.
    paths(&code.replace("pub(in crate::", "pub(in "), Some(&module))
}

/// The names in `runs` that lead into `service`: its re-exports, and the modules that call it.
fn shortcuts() -> Vec<String> {
    let code = std::fs::read_to_string(root().join(RUNS).join("mod.rs")).expect("a source file");
    let paths = paths(&code.replace("use service::", "use crate::service::"), Some(&[]));
    let reexports = paths.iter().filter_map(|path| path.strip_prefix("service::")?.rsplit("::").next());
    reexports.chain(["released", "tasks", "*"]).map(str::to_owned).collect()
}

/// The imports of a stage, of `records` or of a store that lead to an earlier layer, or that hide where they lead.
fn backward_imports(file: &str, code: &str, shortcuts: &[String]) -> Vec<String> {
    let folder = file.split_once("/service/").and_then(|(_, rest)| rest.split_once('/'));
    let allowed = match folder.map(|(folder, _)| folder) {
        _ if is_store(file) => &LAYERS[LAYERS.len()..],
        None | Some("queries") => return Vec::new(),
        Some(own) => &LAYERS[LAYERS.iter().position(|layer| *layer == own).expect("a known layer")..],
    };
    let mut found = imports(file, code);
    found.retain(|path| match Vec::from_iter(path.split("::"))[..] {
        ["delivery", "runs", "service", layer, ..] => !allowed.contains(&layer),
        ["delivery"] | ["delivery", "runs"] | ["delivery", "runs", "service" | "code" | "progress"] => true,
        ["delivery", "runs", _, "service", ..] => true,
        ["delivery", "runs", name, ..] => shortcuts.iter().any(|shortcut| shortcut == name),
        _ => false,
    });
    found
}
