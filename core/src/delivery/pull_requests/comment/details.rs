//! The collapsed list of each workspace's changes.
//!
//! Every line in a code block starts with a sign or an indent of ours, so user text can neither close the block nor
//! become a GitLab quick action.

use serde_json::Value;

use super::entries::Entry;
use super::markdown::{counted, html_code, line};
use super::table::risk_label;
use crate::delivery::pull_requests::model::Detail;
use crate::formats::plans::{AttributeChange, ChangeKind, MASK, PlanAction, PlanChange, RiskClass};

const LINE_CHARS_MAX: usize = 300;
/// The smallest share of the room that a workspace gets, so that the first lists stay useful when there are many.
const BLOCK_BYTES_MIN: usize = 2_000;
/// Room for the count of omitted changes and the end of the block.
const ENDING_BYTES_MAX: usize = 120;

/// The blocks that fit into `bytes_max`, and whether any workspace got none for lack of room.
pub(super) fn render(detail: Detail, entries: &[&Entry<'_>], bytes_max: usize) -> (String, bool) {
    let mut text = String::new();
    if detail == Detail::Counts {
        return (text, false);
    }
    let entries: Vec<_> =
        entries.iter().filter(|entry| entry.run.is_some() && !entry.row.changes.is_empty()).collect();
    for (at, entry) in entries.iter().enumerate() {
        let room = bytes_max - text.len();
        let share = (room / (entries.len() - at)).max(BLOCK_BYTES_MIN).min(room);
        let Some(block) = block(detail, entry, share) else { return (text, true) };
        text += &block;
    }
    (text, false)
}

/// Drops the attribute values first and then the last addresses. `None` if not even the frame fits.
fn block(detail: Detail, entry: &Entry<'_>, bytes_max: usize) -> Option<String> {
    let changes = &entry.row.changes;
    let total = changes.len().saturating_add(entry.row.changes_left_out);
    let mut text = format!(
        "<details><summary>{}: {}</summary>\n\n```diff\n",
        entry.name(html_code),
        counted(total, "change")
    );
    let mut room = bytes_max.checked_sub(text.len() + ENDING_BYTES_MAX)?;
    let mut headings = Vec::new();
    for heading in changes.iter().map(heading) {
        let Some(rest) = room.checked_sub(heading.len()) else { break };
        room = rest;
        headings.push(heading);
    }
    let mut has_omitted_values = false;
    for (heading, change) in headings.iter().zip(changes) {
        text += heading;
        let values = if detail == Detail::Diffs { attributes(change) } else { String::new() };
        if values.len() <= room {
            room -= values.len();
            text += &values;
        } else {
            has_omitted_values = true;
        }
    }
    if has_omitted_values {
        text += "# Some values are only shown in the run\n";
    }
    if total > headings.len() {
        text += &format!("# {} more in the run\n", total - headings.len());
    }
    Some(text + "```\n\n</details>\n\n")
}

fn heading(change: &PlanChange) -> String {
    let action = match (change.kind, change.action) {
        (ChangeKind::Drift, _) => "# drifted",
        (ChangeKind::Deferred, _) => "# deferred",
        (ChangeKind::Invocation, _) => "! invoke",
        (_, PlanAction::Create) => "+ create",
        (_, PlanAction::Update) => "! update",
        (_, PlanAction::Delete) => "- destroy",
        (_, PlanAction::Replace) => "- replace",
        (_, PlanAction::Forget) => "! forget",
        (_, PlanAction::CreateAndForget) => "! create and forget",
        (_, PlanAction::Read) => "# read",
        (_, PlanAction::NoOp) => "# keep",
        (_, PlanAction::Unknown) => "! unknown",
    };
    // The lower risk classes only repeat the action.
    let risks = change.risk.iter().filter(|risk| **risk > RiskClass::Destroy);
    let mut remarks: Vec<String> = risks.map(|risk| risk_label(*risk).to_owned()).collect();
    remarks.extend(
        change.previous_address.as_deref().map(|old| format!("moved from {}", line(old, LINE_CHARS_MAX))),
    );
    remarks.extend(change.import_id.is_some().then(|| "imported".to_owned()));
    remarks.extend(change.deposed.is_some().then(|| "deposed".to_owned()));
    let remarks = if remarks.is_empty() { String::new() } else { format!(" ({})", remarks.join(", ")) };
    format!("{action:<9} {}{remarks}\n", line(&change.address, LINE_CHARS_MAX))
}

fn attributes(change: &PlanChange) -> String {
    // The value of an output has no path of its own.
    let name = change.address.strip_prefix("output.").unwrap_or(&change.address);
    let mut text: String = change.attributes.iter().map(|one| attribute(name, one)).collect();
    if change.attributes_left_out > 0 {
        text += &format!("#     {} more in the run\n", change.attributes_left_out);
    }
    text
}

fn attribute(name: &str, attribute: &AttributeChange) -> String {
    let is_unnamed = attribute.path.is_empty() || attribute.path.starts_with('[');
    let path = line(&format!("{}{}", if is_unnamed { name } else { "" }, attribute.path), LINE_CHARS_MAX);
    let remark = if attribute.forces_replacement { " (forces replacement)" } else { "" };
    if attribute.sensitive {
        return format!("!     {path} = {MASK}{remark}\n");
    }
    if !attribute.lines.is_empty() {
        let mut text = format!("!     {path}:{remark}\n");
        for changed in &attribute.lines {
            let sign = changed.chars().next().filter(|sign| matches!(sign, '+' | '-')).unwrap_or(' ');
            let content = changed.strip_prefix(sign).unwrap_or(changed);
            // With a blank sign, the user's text would start the line, where GitLab looks for quick actions.
            let sign = if sign == ' ' { '=' } else { sign };
            text += &format!("{sign}      {}\n", line(content, LINE_CHARS_MAX));
        }
        return text;
    }
    let show = |value: &Value| line(&value.to_string(), LINE_CHARS_MAX);
    let unknown = attribute.known_after_apply.then(|| "(known after apply)".to_owned());
    match (attribute.before.as_ref().map(show), unknown.or_else(|| attribute.after.as_ref().map(show))) {
        (Some(before), Some(after)) => format!("!     {path} = {before} -> {after}{remark}\n"),
        (Some(before), None) => format!("-     {path} = {before}{remark}\n"),
        (None, Some(after)) => format!("+     {path} = {after}{remark}\n"),
        (None, None) => format!("!     {path}{remark}\n"),
    }
}
