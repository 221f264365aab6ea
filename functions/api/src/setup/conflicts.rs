//! Finds the steps that would undo a change made outside the file.
//!
//! A step can replace only a value that the file last applied. Without a record, it can replace only a default.

use plumbline_core::orchestration::setups::{Record, records};
use serde_json::{Value, json};
use uuid::Uuid;

use super::entry::{Address, Entry, Kept, REPORTED_MAX, canonicalize, items, pairs, text};
use super::kinds::has;
use super::plan::{Action, Plan, Step};
use super::records::record_id;
use super::schema::{self, GUESSED};
use super::writes::{LINKS, added};
use super::{checks, inputs, names};
use crate::problem::Problem;

/// Characters of a kept value that a message repeats.
const VALUE_CHARS_MAX: usize = 200;

pub(super) struct Conflict {
    what: String,
    /// The label by which the caller can overwrite it.
    object: Option<String>,
    /// How to resolve it without overwriting.
    remedy: &'static str,
    /// The audited object and its record, if an edit caused the conflict.
    edited: Option<(String, Option<Uuid>)>,
    /// Present if the file has not changed there, so that the apply can keep the edit.
    edit: Option<Edit>,
}

/// A change that was made only outside the file.
#[derive(Clone)]
pub(super) struct Edit {
    pub(super) address: Address,
    /// Empty for a deletion.
    pub(super) parts: Vec<Kept>,
    /// What the apply keeps, for display.
    shown: String,
}

impl Conflict {
    pub(super) fn of(entry: &Entry, what: String, remedy: &'static str) -> Self {
        Self { what, object: Some(entry.label()), remedy, edited: None, edit: None }
    }

    /// `is_absent` says that no other stored object is paired with the entry.
    pub(super) fn deleted(plan: &Plan, entry: &Entry, record: &Record, is_absent: bool) -> Option<Self> {
        let id = plan.keeps_records().then(|| record.object_id.as_deref().unwrap_or_default())?;
        let earlier =
            if record.name == entry.name { String::new() } else { format!(", as {}", record.label) };
        let what = entry.remark("", &format!("was deleted outside the file{earlier}"));
        let edit = Edit { address: entry.address(), parts: Vec::new(), shown: "it deleted".into() };
        Some(Self {
            edited: Some((audited_id(plan, entry, id), Some(record.id))),
            edit: (is_absent && plan.is_as_recorded(entry, record)).then_some(edit),
            ..Self::of(entry, what, "Remove it from the file")
        })
    }

    pub(super) fn other_file(entry: &Entry, file: &str) -> Self {
        let what = entry.remark("", &format!("is managed by the setup file `{file}`"));
        Self::of(entry, what, "Remove it from this file")
    }

    pub(super) fn second_file() -> Self {
        let what =
            "The file has none of the objects that were last applied from a file without a `name`".into();
        Self {
            what,
            object: None,
            remedy: "Give it a `name` if it is a second file",
            edited: None,
            edit: None,
        }
    }

    /// The edit that the apply keeps.
    pub(super) fn kept(&self, plan: &Plan) -> Option<&Edit> {
        self.edit.as_ref().filter(|_| !plan.file.is_version_1 && !self.is_overwritten(plan))
    }

    fn is_overwritten(&self, plan: &Plan) -> bool {
        plan.input.overwrite
            || self.object.as_ref().is_some_and(|one| plan.input.overwrite_objects.contains(one))
    }

    fn edited(plan: &Plan, stored: &Entry, what: String, remedy: &'static str) -> Self {
        let edited = Some((audited_id(plan, stored, stored.id()), record_id(stored)));
        Self { edited, ..Self::of(stored, what, remedy) }
    }
}

pub(super) fn of_step(plan: &Plan, step: &Step) -> Vec<Conflict> {
    match &step.action {
        Action::Create => Vec::new(),
        // Version 1 files are commonly applied to objects without a record.
        Action::Update(old) if old.record.is_none() && plan.file.is_version_1 => Vec::new(),
        Action::Update(old) => of_update(plan, step, old),
        Action::Delete => {
            let deleted = std::iter::once(&step.entry).chain(plan.current.nested(&step.entry));
            deleted.filter_map(|stored| of_deletion(plan, stored)).collect()
        }
    }
}

/// Adds who made each change and when. In version 2, a conflict that is neither kept nor overwritten stops the apply.
pub(super) async fn report(plan: &mut Plan, conflicts: Vec<Conflict>) -> Result<(), Problem> {
    for named in &plan.input.overwrite_objects {
        if !conflicts.iter().any(|conflict| conflict.object.as_ref() == Some(named)) {
            plan.warnings.push(format!("--overwrite names `{named}`, which has no conflict."));
        }
    }
    for (index, conflict) in conflicts.iter().enumerate() {
        let (mut what, remedy) = (conflict.what.clone(), conflict.remedy);
        if let Some((id, record)) = conflict.edited.as_ref().filter(|_| index < REPORTED_MAX) {
            let editors = records::editors(&plan.client.deps, &plan.client.ctx, id, *record).await?;
            let edits = Vec::from_iter(
                editors.iter().map(|one| format!("{} at {}", one.name, one.edited_at.format("%F %R UTC"))),
            );
            if !edits.is_empty() {
                what = format!("{what} (edited by {})", edits.join(", and by "));
            }
        }
        let object = conflict.object.as_ref().map(|label| format!("='{}'", label.replace('\'', r"'\''")));
        let advice = format!("{remedy}, or pass --overwrite{}.", object.unwrap_or_default());
        if plan.file.is_version_1 {
            plan.warnings.push(format!("{what}. {remedy}: only `version: 2` stops here."));
        } else if conflict.is_overwritten(plan) {
            plan.warnings.push(format!("{what}. --overwrite overrides that."));
        } else if let Some(edit) = &conflict.edit {
            plan.kept.push(format!("{what}. The apply keeps {}. {advice}", edit.shown));
        } else {
            plan.conflicts.push(format!("{what}. {advice}"));
        }
    }
    Ok(())
}

/// One conflict for the fields that were changed only outside the file, and one for those that the file changes too.
fn of_update(plan: &Plan, step: &Step, old: &Entry) -> Vec<Conflict> {
    let (entry, applied) = (&step.entry, last_applied(plan, old));
    let edited_items = |name: &str| {
        let had = |item: &&str| items(&applied[name]).iter().any(|one| one == item);
        let removed = added(&old.fields, &entry.fields, name).into_iter().filter(had);
        let extra = added(&entry.fields, &old.fields, name).into_iter().filter(|item| !had(item));
        Vec::from_iter(removed.chain(extra).map(|item| Kept::Item(name.to_owned(), item.into())))
    };
    let is_undone = |name: &&str| {
        if has(LINKS, name) {
            return !edited_items(name).is_empty();
        }
        // `renamed_from` states the value that it replaces.
        let is_rename = old.record.is_none() && entry.kind.is_renamable() && has(entry.kind.identity, name);
        !is_rename && differs(plan, old, &applied, name)
    };
    let undone = pairs(&step.changed).map(|(name, _)| name.as_str()).filter(is_undone);
    let (outside, both): (Vec<&str>, Vec<&str>) = undone.partition(|name| {
        was_applied(plan, old) && (has(LINKS, name) || is_unchanged(plan, entry, &applied, name))
    });
    let recorded = |name: &str| old.record.as_ref().and_then(|record| record.fields.get(name));
    let conflict = |fields: &[&str]| {
        let first = *fields.first()?;
        let verb = if recorded(first).is_some() { "changed" } else { "set" };
        let what = entry.remark(first, &format!("{} {verb} outside the file", subject(plan, old, fields)));
        let remedy = if fields.iter().all(|name| schema::is_secret(old.kind.field(name))) {
            "Supply the current secret"
        } else {
            "Put the current value in the file"
        };
        Some(Conflict { object: Some(entry.label()), ..Conflict::edited(plan, old, what, remedy) })
    };
    let parts = outside.iter().flat_map(|&name| match has(LINKS, name) {
        true => edited_items(name),
        false => vec![Kept::Field(name.to_owned(), recorded(name).cloned())],
    });
    let edit = Edit { address: entry.address(), parts: parts.collect(), shown: values(plan, old, &outside) };
    let kept = conflict(&outside).map(|conflict| Conflict { edit: Some(edit), ..conflict });
    kept.into_iter().chain(conflict(&both)).collect()
}

/// Whether this file has applied the object. Settings that it left at their defaults have no record.
fn was_applied(plan: &Plan, stored: &Entry) -> bool {
    let is_parent = |one: &&Entry| one.kind.section == stored.kind.parent && one.name == stored.parent;
    if stored.record.is_none() && stored.kind.is_settings() {
        return plan.current.entries.iter().find(is_parent).is_some_and(|parent| plan.manages(parent));
    }
    plan.manages(stored)
}

/// Whether the file still has the value that it last applied.
fn is_unchanged(plan: &Plan, entry: &Entry, applied: &Value, name: &str) -> bool {
    match entry.secrets().into_iter().find(|(field, _)| *field == name) {
        Some((_, variable)) => {
            plan.compares_secrets
                && plan.given_digest(entry, variable).is_some_and(|given| applied[name] == given)
        }
        None => entry.fields[name] == applied[name],
    }
}

/// Such as "`enabled: false` and the stored `token`".
fn values(plan: &Plan, stored: &Entry, fields: &[&str]) -> String {
    let value = |name: &&str| {
        let (key, field) = (plan.key(stored.kind, name), stored.kind.field(name));
        let value = schema::shorten(field, &stored.fields[name]).to_string();
        if schema::is_secret(field) || value.chars().count() > VALUE_CHARS_MAX {
            format!("the stored `{key}`")
        } else {
            format!("`{key}: {value}`")
        }
    };
    Vec::from_iter(fields.iter().map(value)).join(" and ")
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
