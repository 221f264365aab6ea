//! The layers of `delivery/runs`: its stages import in one direction, and one place starts an apply.

use super::stages::{Stages, files};

const RUNS: &str = "core/src/delivery/runs";
const STAGES: Stages = Stages {
    feature: "runs",
    layers: &["queries", "creation", "planning", "decision", "applying", "ending", "records"],
    callers: &["tasks"],
    parts: &["code", "progress"],
};

#[test]
fn the_stages_of_runs_import_in_one_direction() {
    STAGES.assert_one_direction();
}

#[test]
fn a_backward_import_is_found_through_every_path() {
    let count = |file: &str, code: &str| STAGES.backward_imports(&format!("{RUNS}/{file}"), code).len();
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
