//! A public interface as a set of facts, and the rule for comparing two versions.
//!
//! A snapshot has one line per subject: `subject : fact fact`. Most facts are guarantees, which must not disappear.
//! `nullable` and `requires=…` are burdens on the client, which must not appear on a released subject.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use super::{RELEASES, fixture, read_fixture};

#[derive(Default)]
pub struct Surface(BTreeMap<String, BTreeSet<String>>);

impl Surface {
    /// Compares this surface with the snapshot `name` of every release. Each snapshot must have the `samples`.
    pub fn assert_keeps_releases(&self, name: &str, samples: &[&str], generate: impl Fn(&Path) -> Self) {
        for release in RELEASES {
            let released = Self::released(release, name, &generate);
            assert!(samples.iter().all(|subject| released.contains(subject)), "{name} of {release}");
            let changes = released.breaking_changes(self);
            assert!(changes.is_empty(), "breaking changes since {release}:\n{}", changes.join("\n"));
        }
    }

    /// Reads a snapshot. If `PLUMBLINE_SNAPSHOT_RELEASE` names the release, first rewrites it from the binaries in the
    /// directory `PLUMBLINE_SNAPSHOT_FROM`.
    fn released(release: &str, name: &str, generate: impl Fn(&Path) -> Self) -> Self {
        if std::env::var("PLUMBLINE_SNAPSHOT_RELEASE").is_ok_and(|named| named == release) {
            let binaries =
                std::env::var_os("PLUMBLINE_SNAPSHOT_FROM").expect("PLUMBLINE_SNAPSHOT_FROM is set");
            let lines = generate(Path::new(&binaries)).0.into_iter().map(|(subject, facts)| {
                facts.iter().fold(subject + " :", |line, fact| line + " " + fact) + "\n"
            });
            std::fs::write(fixture(release, name), lines.collect::<String>()).unwrap();
        }
        let mut surface = Self::default();
        for line in read_fixture(release, name).lines() {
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
}

/// The standard output of a successful command.
pub fn stdout(program: &Path, arguments: &[&str]) -> String {
    let output = Command::new(program).args(arguments).env_clear().output().unwrap();
    assert!(output.status.success(), "{} {arguments:?}: {output:?}", program.display());
    String::from_utf8(output.stdout).unwrap()
}
