//! Remembers a digest of each value that was last copied, which tells a later change in HCP Terraform from an edit in
//! Plumbline. It never holds a secret's digest. Without the file, every difference is a conflict and nothing is overwritten.

use std::collections::BTreeMap;
use std::fs::{DirBuilder, File, OpenOptions};
use std::io::{ErrorKind, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};

use anyhow::Context as _;
use plumbline_core::formats::digest::Sha256Digest;
use serde_json::Value;

use super::report::Notes;
use crate::api::{Call, Document};

/// One value on both sides. Null is an absent one.
pub(super) struct Field {
    /// The ID of the object in Plumbline, so that a new copy has no history.
    owner: String,
    /// Unique for the owner, and shown in the report.
    label: String,
    source: Value,
    target: Value,
    /// What the target is before anything is copied.
    initial: Value,
    /// Why the server would refuse the value.
    refusal: Option<anyhow::Error>,
}

impl Field {
    pub(super) fn new(owner: &str, label: &str, source: Value, target: Value) -> Self {
        Self {
            owner: owner.to_owned(),
            label: label.to_owned(),
            source,
            target,
            initial: Value::Null,
            refusal: None,
        }
    }

    /// An object or a link that exists in the source.
    pub(super) fn presence(owner: &str, label: &str, is_in_target: bool) -> Self {
        Self::new(owner, label, true.into(), is_in_target.then_some(true).into())
    }

    pub(super) fn initially(self, initial: Value) -> Self {
        Self { initial, ..self }
    }

    /// In a dry run, this result takes the place of the server's response.
    pub(super) fn checked(self, result: anyhow::Result<()>) -> Self {
        Self { refusal: result.err(), ..self }
    }

    fn key(&self) -> String {
        digest(&format!("{} {}", self.owner, self.label))
    }

    fn entry(&self) -> (String, String) {
        (self.key(), digest(&self.source.to_string()))
    }
}

#[derive(Debug, PartialEq, Eq)]
enum Change {
    Neither,
    Source,
    Target,
    Both,
}

#[derive(Default)]
pub(super) struct Journal {
    entries: BTreeMap<String, String>,
    /// Entries that wait until the user has seen their conflict.
    conflicts: Vec<(String, String)>,
    /// `None` in a dry run.
    file: Option<File>,
}

impl Journal {
    /// `scope` names the source and the target.
    pub(super) fn open(scope: &str, is_dry_run: bool) -> anyhow::Result<Self> {
        let directory = crate::config::directory()?.join("migrations");
        let path = directory.join(digest(scope));
        let failed = || format!("cannot open the migration's journal {}", path.display());
        let text = match std::fs::read_to_string(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
            read => read.with_context(failed)?,
        };
        // The last line of a key wins.
        let lines = text.lines().filter_map(|line| line.split_once(' '));
        let mut journal = Self::default();
        journal.entries.extend(lines.map(|(key, value)| (key.to_owned(), value.to_owned())));
        if !is_dry_run {
            DirBuilder::new().recursive(true).mode(0o700).create(&directory).with_context(failed)?;
            let file = OpenOptions::new().append(true).create(true).mode(0o600).open(&path);
            journal.file = Some(file.with_context(failed)?);
        }
        Ok(journal)
    }

    /// Sends the call if only the source has changed. `None` if nothing was sent.
    pub(super) async fn copy(
        &mut self,
        notes: &mut Notes,
        field: Field,
        call: Call<'_>,
    ) -> anyhow::Result<Option<Document>> {
        if !self.needs_copy(notes, &field)? {
            return Ok(None);
        }
        let mut document = None;
        if self.file.is_some() {
            document = Some(call.send().await.with_context(|| format!("cannot copy {}", field.label))?);
            self.record(field.entry())?;
        } else if let Some(refusal) = field.refusal {
            return Err(refusal.context(format!("cannot copy {}", field.label)));
        }
        notes.copied.push(if field.source.is_null() {
            format!("the removal of {}", field.label)
        } else {
            field.label
        });
        Ok(document)
    }

    /// Whether only the source has changed. Any other difference is reported.
    pub(super) fn needs_copy(&mut self, notes: &mut Notes, field: &Field) -> anyhow::Result<bool> {
        let label = &field.label;
        match self.compare(field) {
            Change::Source => return Ok(true),
            Change::Neither => {}
            Change::Target if field.target.is_null() => notes.kept.push(format!("the removal of {label}")),
            Change::Target if field.source.is_null() => {
                notes.kept.push(format!("{label}, which is not set in HCP Terraform"));
            }
            Change::Target => notes.kept.push(format!("the edit of {label}")),
            Change::Both => {
                let conflict = if field.source.is_null() {
                    "no longer applies in HCP Terraform, but still does in Plumbline. Remove it"
                } else {
                    "has another value in Plumbline, which was not overwritten. Correct it"
                };
                notes.problems.push(format!("{label} {conflict}, or run the command again to keep it"));
                self.conflicts.push(field.entry());
                return Ok(false);
            }
        }
        self.record(field.entry())?;
        Ok(false)
    }

    /// Call it after the report is printed: the next invocation keeps Plumbline's side of these conflicts.
    pub(super) fn record_conflicts(&mut self) -> anyhow::Result<()> {
        std::mem::take(&mut self.conflicts).into_iter().try_for_each(|entry| self.record(entry))
    }

    /// Whether the field was copied or compared before.
    pub(super) fn knows(&self, field: &Field) -> bool {
        self.entries.contains_key(&field.key())
    }

    fn compare(&self, field: &Field) -> Change {
        let [source, target, initial] =
            [&field.source, &field.target, &field.initial].map(|value| digest(&value.to_string()));
        let last = self.entries.get(&field.key()).unwrap_or(&initial);
        if source == target {
            Change::Neither
        } else if *last == target {
            Change::Source
        } else if *last == source {
            Change::Target
        } else {
            Change::Both
        }
    }

    fn record(&mut self, (key, value): (String, String)) -> anyhow::Result<()> {
        if self.entries.get(&key) == Some(&value) {
            return Ok(());
        }
        if let Some(file) = &mut self.file {
            // The line break comes first, so that an incomplete line does not damage the next.
            let line = format!("\n{key} {value}");
            file.write_all(line.as_bytes()).context("cannot write the migration's journal")?;
        }
        self.entries.insert(key, value);
        Ok(())
    }
}

fn digest(text: &str) -> String {
    Sha256Digest::of(text.as_bytes()).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn field(source: &str, target: Option<&str>) -> Field {
        Field::new("id", "the region", source.into(), target.into())
    }

    #[test]
    fn a_value_is_copied_only_if_the_target_is_as_the_migration_left_it() {
        let mut journal = Journal::default();
        assert_eq!(journal.compare(&field("a", None)), Change::Source);
        assert_eq!(journal.compare(&field("a", Some("b"))), Change::Both, "without history");
        journal.record(field("a", None).entry()).unwrap();
        for (source, target, change) in [
            ("a", Some("a"), Change::Neither),
            ("b", Some("a"), Change::Source),
            ("a", Some("b"), Change::Target),
            ("a", None, Change::Target),
            ("b", Some("c"), Change::Both),
        ] {
            assert_eq!(journal.compare(&field(source, target)), change, "{source} {target:?}");
        }
    }

    #[test]
    fn a_conflict_is_a_problem_until_it_was_reported_and_then_a_kept_edit() {
        let (mut journal, mut notes) = (Journal::default(), Notes::default());
        for is_reported in [false, true, true] {
            assert!(!journal.needs_copy(&mut notes, &field("a", Some("b"))).unwrap());
            if is_reported {
                journal.record_conflicts().unwrap();
            }
        }
        assert_eq!((notes.problems.len(), notes.kept.len()), (2, 1));
    }
}
