//! The rules of the tree: layers, names, documents.

mod documents;
mod domains;
mod images;
mod landmarks;
mod layers;
mod pull_requests;
mod remedies;
mod runs;
mod stages;
mod stores;
mod targets;

use std::collections::BTreeSet;

use plumbline_test_sources::{root, shipped_sources, sources};

/// The slugs of problems in a source file: a word with dashes, followed by a title.
fn slugs(source: &str) -> Vec<String> {
    let unescaped = source.replace("\\\"", "'");
    let parts: Vec<&str> = unescaped.split('"').collect();
    let is_slug =
        |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-');
    let is_title = |text: &str| text.starts_with(|first: char| first.is_ascii_uppercase());
    parts
        .windows(3)
        .filter(|three| is_slug(three[0]) && three[1].trim() == "," && is_title(three[2]))
        .map(|three| three[0].to_owned())
        .collect()
}

#[test]
fn the_error_reference_has_one_entry_for_each_problem_slug() {
    let mut files = vec![root().join("local-emulator/src/gateway.rs")];
    sources(&root().join("functions"), &mut files);
    let used: BTreeSet<String> =
        files.iter().flat_map(|file| slugs(&std::fs::read_to_string(file).expect("a source file"))).collect();
    assert!(used.contains("not-found") && used.len() > 20, "slugs are found: {used:?}");
    let page = std::fs::read_to_string(root().join("docs/reference/errors.md")).expect("the reference");
    let mut documented = BTreeSet::new();
    for row in page.lines().filter_map(|line| line.strip_prefix("| <a id=\"")) {
        let (slug, cells) = row.split_once("\"></a>").expect("an anchor");
        let cells = cells.strip_prefix(&format!("`{slug}` | ")).expect("the anchor is the slug");
        let (status, text) = cells.split_once(" | ").expect("a status and a text");
        assert!(status.split(" or ").all(|code| code.parse::<u16>().is_ok()), "{slug} has no status");
        assert!(text.contains(". ") && text.len() > 30, "{slug} needs a cause and a next step");
        assert!(documented.insert(slug.to_owned()), "{slug} has two entries");
    }
    let (missing, unused): (Vec<_>, Vec<_>) =
        (used.difference(&documented).collect(), documented.difference(&used).collect());
    assert!(missing.is_empty(), "docs/reference/errors.md has no entry for {missing:?}");
    assert!(unused.is_empty(), "docs/reference/errors.md has entries for unused slugs: {unused:?}");
}

/// Integration tests that a document names: words with two colons, the first a folder of `tests/it`.
fn named_tests(document: &str) -> BTreeSet<String> {
    let folders = [
        "agent",
        "api",
        "callback",
        "cli",
        "emulator",
        "executor",
        "faults",
        "git_flow",
        "instances",
        "provider",
        "queue",
        "reconcile",
        "secret_scan",
        "server",
        "simulation",
        "store",
        "tf",
        "architecture",
    ];
    document
        .split(|c: char| !(c.is_ascii_alphanumeric() || c == '_' || c == ':'))
        .filter(|word| word.split("::").next().is_some_and(|first| folders.contains(&first)))
        .filter(|word| word.split("::").count() >= 2 && !word.ends_with(':'))
        .map(str::to_owned)
        .collect()
}

/// The file and the symbol of a code span of the form `path/file.rs::symbol`.
fn named_place(code: &str) -> Option<(String, &str)> {
    let (path, symbol) = code.split_once(".rs::")?;
    (path.contains('/') && !path.contains(' ')).then(|| (format!("{path}.rs"), symbol))
}

fn defines(source: &str, symbol: &str) -> bool {
    ["fn", "struct", "enum", "trait", "const", "type"].iter().any(|kind| {
        source.match_indices(&format!("{kind} {symbol}")).any(|(at, found)| {
            !source[at + found.len()..].starts_with(|next: char| next.is_ascii_alphanumeric() || next == '_')
        })
    })
}

#[test]
fn every_place_that_a_document_names_exists() {
    assert!(defines("pub async fn claim(", "claim") && !defines("pub fn claims(", "claim"));
    let mut places = 0;
    for document in plumbline_test_sources::documents::documents() {
        for (path, symbol) in document.code.iter().filter_map(|code| named_place(code)) {
            places += 1;
            let source = std::fs::read_to_string(root().join(&path))
                .unwrap_or_else(|_| panic!("{} names {path}, which does not exist", document.name));
            assert!(defines(&source, symbol), "{} names {path}::{symbol}", document.name);
        }
    }
    assert!(places > 30, "the walk-throughs name places: {places}");
}

#[test]
fn every_test_that_a_document_names_exists() {
    let mut files = Vec::new();
    sources(&root().join("tests/it"), &mut files);
    let mut known = String::new();
    for file in files {
        known.push_str(&std::fs::read_to_string(file).expect("a source file"));
    }
    for document in ["ARCHITECTURE.md", "tests/it/guarantees.md", "tests/it/verdicts.md"] {
        let text = std::fs::read_to_string(root().join(document)).expect("a document");
        let named = named_tests(&text);
        assert!(named.len() > 5, "{document} names tests");
        for test in named {
            let name = test.rsplit("::").next().unwrap_or_default();
            assert!(known.contains(&format!("fn {name}(")), "{document} names {test}, which does not exist");
        }
    }
}

#[test]
fn every_documented_guarantee_has_a_test() {
    let page = std::fs::read_to_string(root().join("tests/it/guarantees.md")).expect("a document");
    let rows: Vec<&str> =
        page.lines().filter(|line| line.starts_with("| ") && *line != "| guarantee | test |").collect();
    assert!(rows.len() > 100, "only {} guarantees were found", rows.len());
    for row in rows {
        assert!(!named_tests(row).is_empty(), "no test is named in {row}");
    }
}

#[test]
fn every_function_sends_its_traces_before_lambda_freezes_it() {
    for (path, code) in shipped_sources("functions") {
        let records_spans = !path.starts_with("functions/migrate") && !path.starts_with("functions/console");
        if path.ends_with("main.rs") && records_spans {
            assert!(code.contains("flush"), "{} does not flush its traces", path.display());
        }
    }
}
