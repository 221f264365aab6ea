//! A public interface as a set of facts, and the rule for comparing two versions.
//!
//! A snapshot has one line per subject: `subject : fact fact`. Most facts are guarantees, which must not disappear.
//! `nullable` and `requires=…` are burdens on the client, which must not appear on a released subject.

use std::collections::{BTreeMap, BTreeSet};

use super::{LAST_RELEASE, fixture, read_fixture};

#[derive(Default)]
pub struct Surface(BTreeMap<String, BTreeSet<String>>);

impl Surface {
    /// Compares this surface with the last release's snapshot `name`, which must have the subject `sample`. With
    /// `PLUMBLINE_RECORD_INTERFACES`, this surface becomes that snapshot.
    pub fn assert_keeps_last_release(&self, name: &str, sample: &str) {
        if std::env::var_os("PLUMBLINE_RECORD_INTERFACES").is_some() {
            let lines = self.0.iter().map(|(subject, facts)| {
                facts.iter().fold(format!("{subject} :"), |line, fact| line + " " + fact) + "\n"
            });
            std::fs::write(fixture(LAST_RELEASE, name), lines.collect::<String>()).unwrap();
        }
        let mut released = Self::default();
        for line in read_fixture(LAST_RELEASE, name).lines() {
            let (subject, facts) = line.split_once(" :").unwrap();
            released.facts(subject).extend(facts.split_whitespace().map(str::to_owned));
        }
        assert!(released.contains(sample), "{name} lacks {sample}");
        let changes = released.breaking_changes(self);
        assert!(changes.is_empty(), "breaking changes since {LAST_RELEASE}:\n{}", changes.join("\n"));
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
