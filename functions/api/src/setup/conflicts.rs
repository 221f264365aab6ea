//! Finds the steps that would undo a change made outside the file.
//!
//! A step can replace only a value that the file last applied. Without a record, it can replace only a default.

use plumbline_core::orchestration::setups::{Record, records};
use serde_json::{Value, json};
use uuid::Uuid;

use super::entry::{Entry, REPORTED_MAX, canonicalize, items, pairs, text};
use super::kinds::has;
use super::plan::{Action, Plan, Step};
use super::records::record_id;
use super::schema::{self, GUESSED};
use super::writes::{LINKS, added};
use super::{checks, inputs, names};
use crate::problem::Problem;

pub(super) struct Conflict {
    what: String,
    /// How to resolve it without overwriting.
    remedy: &'static str,
    /// The audited object and its record, if an edit caused the conflict.
    edited: Option<(String, Option<Uuid>)>,
}

impl Conflict {
    pub(super) fn deleted(plan: &Plan, entry: &Entry, record: &Record) -> Option<Self> {
        let id = plan.keeps_records().then(|| record.object_id.as_deref().unwrap_or_default())?;
        let earlier =
            if record.name == entry.name { String::new() } else { format!(", as {}", record.label) };
        Some(Self {
            what: entry.remark("", &format!("was deleted outside the file{earlier}")),
            remedy: "Remove it from the file",
            edited: Some((audited_id(plan, entry, id), Some(record.id))),
        })
    }

    pub(super) fn other_file(entry: &Entry, file: &str) -> Self {
        let what = entry.remark("", &format!("is managed by the setup file `{file}`"));
        Self { what, remedy: "Remove it from this file", edited: None }
    }

    pub(super) fn second_file() -> Self {
        let what =
            "The file has none of the objects that were last applied from a file without a `name`".into();
        Self { what, remedy: "Give it a `name` if it is a second file", edited: None }
    }

    fn edited(plan: &Plan, stored: &Entry, what: String, remedy: &'static str) -> Self {
        Self { what, remedy, edited: Some((audited_id(plan, stored, stored.id()), record_id(stored))) }
    }
}

pub(super) fn of_step(plan: &Plan, step: &Step) -> Vec<Conflict> {
    match &step.action {
        Action::Create => Vec::new(),
        Action::Update(old) => Vec::from_iter(of_update(plan, step, old)),
        Action::Delete => {
            let deleted = std::iter::once(&step.entry).chain(plan.current.nested(&step.entry));
            deleted.filter_map(|stored| of_deletion(plan, stored)).collect()
        }
    }
}

/// Adds who made each change and when. A conflict stops version 2, unless the caller overwrites it.
pub(super) async fn report(plan: &mut Plan, conflicts: Vec<Conflict>) -> Result<(), Problem> {
    for (index, Conflict { mut what, remedy, edited }) in conflicts.into_iter().enumerate() {
        if let Some((id, record)) = edited.filter(|_| index < REPORTED_MAX) {
            let editors = records::editors(&plan.client.deps, &plan.client.ctx, &id, record).await?;
            let edits = Vec::from_iter(
                editors.iter().map(|one| format!("{} at {}", one.name, one.edited_at.format("%F %R UTC"))),
            );
            if !edits.is_empty() {
                what = format!("{what} (edited by {})", edits.join(", and by "));
            }
        }
        if plan.file.is_version_1 {
            plan.warnings.push(format!("{what}. {remedy}: only `version: 2` stops here."));
        } else if plan.input.overwrite {
            plan.warnings.push(format!("{what}. --overwrite overrides that."));
        } else {
            plan.conflicts.push(format!("{what}. {remedy}, or pass --overwrite."));
        }
    }
    Ok(())
}

fn of_update(plan: &Plan, step: &Step, old: &Entry) -> Option<Conflict> {
    let (entry, applied) = (&step.entry, last_applied(plan, old));
    let is_undone = |name: &&str| {
        if has(LINKS, name) {
            let had = |item: &&str| items(&applied[name]).iter().any(|one| one == item);
            return added(&old.fields, &entry.fields, name).iter().any(had)
                || !added(&entry.fields, &old.fields, name).iter().all(had);
        }
        // `renamed_from` states the value that it replaces.
        let is_rename = old.record.is_none() && entry.kind.is_renamable() && has(entry.kind.identity, name);
        !is_rename && differs(plan, old, &applied, name)
    };
    let fields = Vec::from_iter(pairs(&step.changed).map(|(name, _)| name.as_str()).filter(is_undone));
    let first = *fields.first()?;
    let verb = if old.record.as_ref().is_some_and(|record| record.fields.get(first).is_some()) {
        "changed"
    } else {
        "set"
    };
    let what = entry.remark(first, &format!("{} {verb} outside the file", subject(plan, old, &fields)));
    let remedy = if fields.iter().all(|name| schema::is_secret(old.kind.field(name))) {
        "Supply the current secret"
    } else {
        "Put the current value in the file"
    };
    // Version 1 files are commonly applied to objects without a record.
    (old.record.is_some() || !plan.file.is_version_1).then(|| Conflict::edited(plan, old, what, remedy))
}

fn of_deletion(plan: &Plan, stored: &Entry) -> Option<Conflict> {
    let cause = if !plan.manages(stored) && !stored.kind.is_settings() {
        "it was not applied from the file".to_owned()
    } else {
        let applied = last_applied(plan, stored);
        let names = pairs(&stored.fields).map(|(name, _)| name.as_str());
        let fields = Vec::from_iter(names.filter(|name| differs(plan, stored, &applied, name)));
        fields.first()?;
        format!("{} set outside the file", subject(plan, stored, &fields))
    };
    let what = format!("The {} would be deleted, but {cause}", stored.label());
    Some(Conflict::edited(plan, stored, what, "List it in the file"))
}

/// The recorded fields in the form of the stored ones, with defaults for the others.
fn last_applied(plan: &Plan, stored: &Entry) -> Value {
    let recorded = stored.record.as_ref().map_or(&Value::Null, |record| &record.fields);
    let fields = pairs(&stored.kind.schema["properties"]);
    let mut applied = Value::from_iter(
        fields.map(|(name, field)| (name, recorded.get(name).unwrap_or(&field["default"]).clone())),
    );
    // An installation can have other defaults than the file.
    for (name, setting) in stored.kind.integration.map(|integration| integration.fields).unwrap_or_default() {
        if recorded.get(name).is_none() {
            applied[name] = json!(setting.default_value(&plan.client.deps.limits));
        }
    }
    plan.current.names.name_all(&mut applied);
    // The ID of a deleted object has no name. The link went with the object, which is no edit of this one.
    for (name, value) in applied.as_object_mut().into_iter().flatten() {
        if let Some(list) = value.as_array_mut().filter(|_| names::target(name).is_some()) {
            list.retain(|item| {
                text(item).parse::<Uuid>().is_err() || items(&stored.fields[name]).contains(item)
            });
        }
    }
    checks::complete(&mut applied, stored);
    canonicalize(&mut applied);
    applied
}

fn differs(plan: &Plan, stored: &Entry, applied: &Value, name: &str) -> bool {
    let (applied, live) = (&applied[name], &stored.fields[name]);
    if name == GUESSED || has(stored.kind.initial, name) {
        false
    } else if name == "inputs" {
        inputs::patch(applied, &stored.view["given_inputs"], live).is_some()
    } else if schema::is_secret(stored.kind.field(name)) && !live.is_null() {
        plan.stored_digest(stored, name).is_none_or(|digest| *applied != digest)
    } else {
        applied != live
    }
}

/// Such as "`dir`, `branch` were".
fn subject(plan: &Plan, stored: &Entry, fields: &[&str]) -> String {
    let keys = Vec::from_iter(fields.iter().map(|name| plan.key(stored.kind, name)));
    format!("`{}` {}", keys.join("`, `"), if keys.len() == 1 { "was" } else { "were" })
}

/// Edits of nested settings and of directory rules are audited as edits of their parent.
pub(super) fn audited_id(plan: &Plan, entry: &Entry, id: &str) -> String {
    let is_part = id.is_empty() || entry.kind.section == "directory_rules";
    if is_part { plan.current.names.parent_id(entry) } else { id }.to_owned()
}
