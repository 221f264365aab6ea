//! The manual's reference pages list every runtime setting, file key, notice and status of the code.

use std::collections::BTreeSet;

use plumbline_core::formats::notices::CODES;
use plumbline_core::platform::config::registry::SETTINGS;
use plumbline_core::platform::config::{INTEGRATIONS, Level};
use plumbline_test_sources::{root, shipped_sources};

fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Each name must be a code span of the page, or one part of a dotted span.
fn assert_lists<'a>(page: &str, names: impl IntoIterator<Item = &'a str>) {
    let text = read(&format!("docs/reference/{page}"));
    let spans = text.split('`').skip(1).step_by(2);
    let listed: BTreeSet<&str> = spans.flat_map(|span| span.split('.').chain([span])).collect();
    let mut names: Vec<&str> = names.into_iter().collect();
    assert!(!names.is_empty(), "no names were found for {page}");
    names.retain(|name| !listed.contains(name));
    assert!(names.is_empty(), "docs/reference/{page} does not list {names:?}");
}

#[test]
fn every_runtime_setting_and_integration_is_listed() {
    let platform = SETTINGS.iter().filter(|setting| matches!(setting.level, Level::Platform));
    assert_lists("configuration.md", platform.map(|setting| setting.name));
    assert_lists("configuration.md", INTEGRATIONS.iter().map(|integration| integration.name));
}

#[test]
fn every_key_of_a_file_is_listed() {
    for (path, types) in [
        ("executor-task/src/configuration.rs", "Document Terraform"),
        ("core/crates/formats/src/releases/settings.rs", "HelmBlock"),
        ("core/crates/formats/src/releases/ignored.rs", "IgnoredField"),
        (
            "core/src/provisioning/catalog/model.rs",
            "CatalogFile Service GeneratedSecret Chart Size Lifetime HealthCheck OutputSource",
        ),
    ] {
        let source = read(path);
        for name in types.split(' ') {
            let (_, body) = source.split_once(&format!("struct {name} {{")).expect("the type is defined");
            let keys = body
                .lines()
                .take_while(|line| *line != "}")
                .filter(|line| !line.trim_start().starts_with(['/', '#']))
                .filter_map(|line| line.split_once(": ")?.0.rsplit(' ').next());
            assert_lists("files.md", keys);
        }
    }
}

#[test]
fn every_notice_code_is_listed() {
    assert_lists("errors.md", CODES.iter().map(|(code, _)| *code));
}

#[test]
fn no_notice_has_a_code_outside_the_table() {
    let folders = ["core/src", "core/crates/formats/src", "executor-task/src", "functions/api/src"];
    for (path, source) in folders.map(shipped_sources).concat() {
        let mut calls =
            ["Notice::warning(", "Notice::error("].into_iter().flat_map(|start| source.split(start).skip(1));
        let is_test = path.to_string_lossy().contains("/tests");
        assert!(is_test || !calls.any(|rest| rest.trim_start().starts_with('"')), "{}", path.display());
    }
}

#[test]
fn the_console_knows_every_comment_verb() {
    let verbs = plumbline_core::formats::forges::COMMENT_VERBS.replace(' ', "|");
    assert!(read("ui/src/components/commands.ts").contains(&format!("({verbs})")));
}

#[test]
fn every_status_and_right_is_listed() {
    let document: serde_json::Value = read("docs/openapi.json").parse().expect("JSON");
    for (page, schemas) in [
        (
            "errors.md",
            "RunStatus EndReason ChangeStatus HealthStatus InstanceStatus InstanceHealth TagProblemKind",
        ),
        ("roles.md", "Capability Right"),
    ] {
        for schema in schemas.split(' ') {
            let values = document["components"]["schemas"][schema]["enum"].as_array().expect("an enum");
            assert_lists(page, values.iter().filter_map(serde_json::Value::as_str));
        }
    }
}
