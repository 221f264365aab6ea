//! A public interface as a set of facts, and the rule for comparing two versions.
//!
//! A snapshot has one line per subject: `subject : fact fact`. Most facts are guarantees, which must not disappear.
//! `nullable` and `requires=…` are burdens on the client, which must not appear on a released subject.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use super::{fixture, read_fixture};

#[derive(Default)]
pub struct Surface(BTreeMap<String, BTreeSet<String>>);

impl Surface {
    /// Reads a snapshot. If `PLUMBLINE_SNAPSHOT_FROM` names a directory of released binaries, rewrites it first.
    pub fn released(name: &str, generate: impl FnOnce(&Path) -> Self) -> Self {
        if let Some(binaries) = std::env::var_os("PLUMBLINE_SNAPSHOT_FROM") {
            let lines = generate(Path::new(&binaries)).0.into_iter().map(|(subject, facts)| {
                facts.iter().fold(subject + " :", |line, fact| line + " " + fact) + "\n"
            });
            std::fs::write(fixture(name), lines.collect::<String>()).unwrap();
        }
        let mut surface = Self::default();
        for line in read_fixture(name).lines() {
            let (subject, facts) = line.split_once(" :").unwrap();
            surface.facts(subject).extend(facts.split_whitespace().map(str::to_owned));
        }
        surface
    }

    pub fn contains(&self, subject: &str) -> bool {
        self.0.contains_key(subject)
    }

    /// The facts of a subject, which is added if it is new.
    pub fn facts(&mut self, subject: &str) -> &mut BTreeSet<String> {
        self.0.entry(subject.to_owned()).or_default()
    }

    pub fn add(&mut self, subject: &str, fact: impl Into<String>) {
        self.facts(subject).insert(fact.into());
    }

    /// The changes in `current` that would break a client of this version.
    pub fn breaking_changes(&self, current: &Self) -> Vec<String> {
        let is_burden = |fact: &&String| *fact == "nullable" || fact.starts_with("requires=");
        let mut changes = Vec::new();
        for (subject, before) in &self.0 {
            let Some(now) = current.0.get(subject) else {
                changes.push(format!("{subject}: removed"));
                continue;
            };
            let lost = before.difference(now).filter(|fact| !is_burden(fact));
            changes.extend(lost.map(|fact| format!("{subject}: lost {fact}")));
            let gained = now.difference(before).filter(is_burden);
            changes.extend(gained.map(|fact| format!("{subject}: now {fact}")));
        }
        changes
    }

    pub fn assert_kept_by(&self, current: &Self) {
        let changes = self.breaking_changes(current);
        assert!(changes.is_empty(), "breaking changes since the release:\n{}", changes.join("\n"));
    }
}

/// The standard output of a successful command.
pub fn stdout(program: &Path, arguments: &[&str]) -> String {
    let output = Command::new(program).args(arguments).env_clear().output().unwrap();
    assert!(output.status.success(), "{} {arguments:?}: {output:?}", program.display());
    String::from_utf8(output.stdout).unwrap()
}
