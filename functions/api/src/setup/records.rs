//! Keeps the record of what the file last applied to each of its objects.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use plumbline_core::orchestration::setups::{self, Record, Write, records};
use serde_json::{Value, json};
use uuid::Uuid;

use super::entry::{Entry, Kept, pairs, remove, toggle};
use super::kinds::{Kind, has};
use super::names::Names;
use super::plan::{Action, Plan, Step};
use super::schema;
use super::{checks, conflicts};
use crate::problem::Problem;

/// The records without a stored object, by section, parent ID and name.
pub(super) struct Unmatched(BTreeMap<(String, String, String), Record>);

/// Changes of records that need no write to an object.
#[derive(Default)]
pub(super) struct Updates {
    deleted: Vec<Uuid>,
    written: Vec<Record>,
}

impl Unmatched {
    pub(super) fn new(records: Vec<Record>) -> Self {
        let keyed = |one: Record| ((one.section.clone(), one.parent_id.clone(), one.name.clone()), one);
        Self(records.into_iter().map(keyed).collect())
    }

    /// Gives the stored objects of a kind their records: by ID, which survives a rename, or else by name.
    pub(super) fn attach(&mut self, kind: &Kind, names: &Names, entries: &mut [Entry]) {
        let section = kind.key();
        let of_kind = self.0.iter().filter(|(_, record)| record.section == section);
        let by_id: HashMap<_, _> =
            of_kind.filter_map(|(key, record)| Some((record.object_id.clone()?, key.clone()))).collect();
        for entry in entries.iter_mut().filter(|entry| !entry.id().is_empty()) {
            entry.record = by_id.get(entry.id()).and_then(|key| self.0.remove(key)).map(Arc::new);
        }
        for entry in entries.iter_mut().filter(|entry| entry.record.is_none()) {
            entry.record = self.take(names, entry, &entry.name).map(Arc::new);
        }
    }

    /// The record of this name in the entry's section and parent.
    pub(super) fn take(&mut self, names: &Names, entry: &Entry, name: &str) -> Option<Record> {
        self.0.remove(&(entry.kind.key(), names.parent_id(entry).to_owned(), name.to_owned()))
    }

    /// A revoked grant of this grant's team or user. Its name would not match after an edit of the rights or the selector.
    pub(super) fn find_revoked(&self, names: &Names, grant: &Entry, file: &str) -> Option<&Record> {
        let mut fields = grant.fields.clone();
        names.identify_all(&mut fields);
        let mut revoked = self.0.values().filter(|one| one.section == "grants" && one.file == file);
        revoked.find(|one| ["team", "user"].iter().all(|name| one.fields[name] == fields[name]))
    }

    pub(super) fn ids(&self, kind: &Kind, file: &str) -> Vec<Uuid> {
        let section = kind.key();
        self.0.values().filter(|one| one.section == section && one.file == file).map(|one| one.id).collect()
    }
}

impl Plan {
    /// Whether an apply without changes would still update the records.
    pub(crate) fn is_record_outdated(&self) -> bool {
        !self.updates.deleted.is_empty() || !self.updates.written.is_empty()
    }

    pub(super) fn manages(&self, stored: &Entry) -> bool {
        self.keeps_records() && stored.record.as_ref().is_some_and(|record| record.file == self.file.name)
    }

    /// The name of the other file that manages the object.
    pub(super) fn other_file<'a>(&self, stored: &'a Entry) -> Option<&'a str> {
        stored.record.as_ref().map(|record| record.file.as_str()).filter(|file| *file != self.file.name)
    }

    /// Version 1 cannot stop at a file that may be mistaken for another one, so it leaves the records alone.
    pub(super) fn keeps_records(&self) -> bool {
        !(self.file.is_version_1 && self.may_be_second_file)
    }

    /// Plans to record an object that already equals its entry.
    pub(super) fn adopt(&mut self, entry: &Entry, stored: &Entry) {
        let kind = entry.kind;
        // The defaults are assumed without a record, and most workspaces have them.
        let is_implied = stored.id().is_empty()
            && stored.record.is_none()
            && schema::shorten(&kind.schema, &entry.fields) == json!({});
        if is_implied || !self.may_record(kind, Some(stored)) {
            return;
        }
        let new = self.record(entry, Some(stored), Some(stored.id()));
        let is_current = |old: &Arc<Record>| {
            let mut old = Record { id: new.id, ..Record::clone(old) };
            // A record lacks the fields that were added to its kind after it was written.
            for (name, value) in
                pairs(&new.fields).filter(|(name, value)| kind.field(name)["default"] == **value)
            {
                if let Some(fields) = old.fields.as_object_mut() {
                    fields.entry(name.clone()).or_insert_with(|| value.clone());
                }
            }
            old == new
        };
        if !stored.record.as_ref().is_some_and(is_current) {
            self.updates.deleted.extend(record_id(stored));
            self.updates.written.push(new);
        }
    }

    /// Plans to delete records of this file.
    pub(super) fn release(&mut self, kind: &Kind, ids: impl IntoIterator<Item = Uuid>) {
        if self.may_record(kind, None) {
            self.updates.deleted.extend(ids);
        }
    }

    pub(super) async fn save_updates(&self) -> Result<(), Problem> {
        self.save(&self.updates.deleted, &self.updates.written).await
    }

    /// For a request that gives the object the fields of `reached`, or deletes it. `stored` is `None` for a creation.
    pub(super) fn write(&self, stored: Option<&Entry>, reached: Option<&Entry>) -> Write {
        let nested =
            stored.filter(|_| reached.is_none()).into_iter().flat_map(|old| self.current.nested(old));
        let replaced = Vec::from_iter(stored.into_iter().chain(nested));
        let ids = replaced.iter().map(|old| conflicts::audited_id(self, old, old.id()));
        let mut write = Write { unedited: ids.filter(|id| !id.is_empty()).collect(), ..Write::default() };
        if reached.or(stored).is_some_and(|entry| self.may_record(entry.kind, stored)) {
            write.deleted.extend(replaced.into_iter().filter_map(record_id));
            write.written.extend(reached.map(|entry| self.record(entry, stored, stored.map(Entry::id))));
        }
        write
    }

    /// Completes the record with the ID of the object that the step has `created`, and with fields that needed no request.
    pub(super) async fn record_step(&self, step: &Step, created: Option<&Entry>) -> Result<(), Problem> {
        let reached = (!matches!(step.action, Action::Delete)).then_some(&step.entry);
        let write = self.write(created.or(step.stored()), reached);
        self.save(&write.deleted, &write.written).await
    }

    pub(super) fn stored_digest(&self, stored: &Entry, field: &str) -> Option<String> {
        let setting = stored.kind.integration.and_then(|integration| integration.setting(field));
        self.current.facts.stored.digest(
            &self.client.deps,
            setting.map_or(stored.id(), |setting| setting.name),
            field,
        )
    }

    pub(super) fn given_digest(&self, entry: &Entry, variable: &str) -> Option<String> {
        setups::secret_digest(entry.kind.section, &entry.stored_form(self.input.secrets.get(variable)?))
    }

    /// Whether the file has not changed an entry since this record of it.
    pub(super) fn is_as_recorded(&self, entry: &Entry, record: &Record) -> bool {
        let is_same = |(name, value): (&String, &Value)| {
            let field = entry.kind.field(name);
            (schema::is_secret(field) && !self.compares_secrets)
                || value == record.fields.get(name).unwrap_or(&field["default"])
        };
        record.file == self.file.name
            && record.name == entry.name
            && pairs(&self.record(entry, None, None).fields).all(is_same)
    }

    /// A record decides what a later apply deletes or overwrites, so it needs the permission to write its object.
    fn may_record(&self, kind: &Kind, stored: Option<&Entry>) -> bool {
        self.keeps_records()
            && !(self.file.is_version_1 && stored.is_some_and(|stored| self.other_file(stored).is_some()))
            && !self.current.hidden.contains(kind.root())
            && checks::require_writer(&self.client.ctx, kind).is_ok()
    }

    /// A secret that is not supplied keeps its recorded digest, so that a rotation is still noticed later.
    fn record(&self, entry: &Entry, stored: Option<&Entry>, object_id: Option<&str>) -> Record {
        let mut fields = entry.fields.clone();
        for part in &entry.kept {
            if let Kept::Item(name, item) = part {
                toggle(&mut fields[name], item);
            }
        }
        self.current.names.identify_all(&mut fields);
        for (field, variable) in entry.secrets() {
            match self.given_digest(entry, variable) {
                Some(digest) => fields[field] = digest.into(),
                None => _ = remove(&mut fields, field),
            }
        }
        if fields["value"].is_string() {
            fields["secret"] = Value::Null;
        }
        if let Some(stored) = stored {
            let recorded = stored.record.iter().flat_map(|record| pairs(&record.fields));
            let derived = pairs(&stored.fields)
                .filter(|(name, value)| has(entry.kind.derived, name) && !value.is_null());
            for (name, value) in recorded.chain(derived) {
                if fields.get(name).is_none() {
                    fields[name] = value.clone();
                }
            }
        }
        for part in &entry.kept {
            match part {
                Kept::Field(name, Some(recorded)) => fields[name] = recorded.clone(),
                Kept::Field(name, None) => _ = remove(&mut fields, name),
                Kept::Item(..) => {}
            }
        }
        Record {
            id: self.client.deps.ids.mint(),
            file: self.file.name.clone(),
            section: entry.kind.key(),
            parent_id: self.current.names.parent_id(entry).to_owned(),
            name: entry.name.clone(),
            label: entry.label(),
            object_id: object_id.map(str::to_owned),
            fields,
        }
    }

    async fn save(&self, deleted: &[Uuid], written: &[Record]) -> Result<(), Problem> {
        Ok(records::save(&self.client.deps, &self.client.ctx, deleted, written).await?)
    }
}

pub(super) fn record_id(stored: &Entry) -> Option<Uuid> {
    stored.record.as_ref().map(|record| record.id)
}
