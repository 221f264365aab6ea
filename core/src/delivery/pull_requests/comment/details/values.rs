//! The attribute lines of one change, for all workspaces of a block. No known difference is cut here.

use serde_json::Value;

use super::super::entries::Entry;
use super::super::markdown::line;
use super::{escape, group_by};
use crate::formats::plans::{AttributeChange, MASK};

/// Placeholders for the only part in which a value differs between workspaces. [`escape`] keeps them out of user text.
const WORKSPACE: &str = "‹workspace name›";
const ENVIRONMENT: &str = "‹environment name›";
const REPLACED_CHARS_MAX: usize = 100;

/// The values of change `at`, in parts that can be omitted separately: shared values, and then the others by workspace.
pub(super) fn render(group: &[&Entry<'_>], at: usize) -> Vec<String> {
    let change = &group[0].row.changes[at];
    // The value of an output has no path of its own.
    let name = change.address.strip_prefix("output.").unwrap_or(&change.address);
    let mut parts =
        Vec::from_iter(change.import_id.as_deref().map(|id| format!("#     import ID: {}\n", escape(id))));
    let mut own = vec![Vec::new(); group.len()];
    for position in 0..change.attributes.len() {
        let variants = Vec::from_iter(group.iter().map(|entry| &entry.row.changes[at].attributes[position]));
        match shared(name, group, &variants) {
            Some(text) => parts.push(text),
            None => own.iter_mut().zip(variants).for_each(|(own, variant)| own.push(variant)),
        }
    }
    let differing = group.iter().zip(&own).filter(|(_, own)| !own.is_empty());
    for equals in group_by(differing, |one, other| one.1 == other.1) {
        let names = Vec::from_iter(equals.iter().map(|(entry, _)| entry.name(|text, _| escape(text))));
        let lines: String = equals[0].1.iter().map(|one| attribute(name, one)).collect();
        parts.push(format!("#   {}:\n{lines}", names.join(", ")));
    }
    if change.attributes_left_out > 0 {
        parts.push(format!("#     {} more in the run\n", change.attributes_left_out));
    }
    parts
}

/// One text from which every workspace's variant follows exactly, if there is one.
fn shared(name: &str, group: &[&Entry<'_>], variants: &[&AttributeChange]) -> Option<String> {
    if variants.iter().all(|variant| *variant == variants[0]) {
        return Some(attribute(name, variants[0]));
    }
    if variants.iter().any(|variant| variant.for_display().is_excerpt()) {
        return None;
    }
    [&[WORKSPACE][..], &[ENVIRONMENT], &[WORKSPACE, ENVIRONMENT]].into_iter().find_map(|placeholders| {
        let mut texts = group.iter().zip(variants).map(|(entry, variant)| {
            let workspace = &entry.row.workspace;
            placeholders.iter().fold(attribute(name, variant), |text, placeholder| {
                let word = if *placeholder == WORKSPACE { &workspace.name } else { &workspace.environment };
                replace_word(&text, word, placeholder)
            })
        });
        texts.next().filter(|first| first.contains('‹') && texts.all(|text| text == *first))
    })
}

fn replace_word(text: &str, word: &str, placeholder: &str) -> String {
    let (mut replaced, mut done) = (String::new(), 0);
    for (start, _) in text.match_indices(word) {
        let end = start + word.len();
        if !text[..start].ends_with(char::is_alphanumeric) && !text[end..].starts_with(char::is_alphanumeric)
        {
            replaced.extend([&text[done..start], placeholder]);
            done = end;
        }
    }
    replaced + &text[done..]
}

fn attribute(name: &str, stored: &AttributeChange) -> String {
    let attribute = stored.for_display();
    let is_unnamed = attribute.path.is_empty() || attribute.path.starts_with('[');
    let path = escape(&format!("{}{}", if is_unnamed { name } else { "" }, attribute.path));
    let remark = if attribute.forces_replacement { " (forces replacement)" } else { "" };
    if attribute.sensitive {
        return format!("!     {path} = {MASK}{remark}\n");
    }
    let show = |value: &Value| escape(&value.to_string());
    let unknown = attribute.known_after_apply.then(|| "(known after apply)".to_owned());
    let after = unknown.or_else(|| attribute.after.as_ref().map(show));
    let (sign, value) = match (attribute.before.as_ref().map(show), after) {
        // Gitea colors only `-` and `+`. One above the other, the values also line up at their first difference.
        (Some(before), Some(after)) if attribute.lines.is_empty() => {
            // An unknown value leaves nothing to compare the old one with.
            let before = if attribute.known_after_apply { line(&before, REPLACED_CHARS_MAX) } else { before };
            return format!("-     {path} = {before}\n+     {path} = {after}{remark}\n");
        }
        (Some(before), None) => ('-', format!(" = {before}")),
        (None, Some(after)) => ('+', format!(" = {after}")),
        _ => ('!', String::new()),
    };
    let lines: String = attribute.lines.iter().map(|line| diff_line(line)).collect();
    format!("{sign}     {path}{}{remark}\n{lines}", if lines.is_empty() { &value } else { ":" })
}

fn diff_line(line: &str) -> String {
    // With a blank sign, the user's text would start the line, where GitLab looks for quick actions.
    let (sign, content) = match line.split_at_checked(2) {
        Some((sign @ ("+ " | "- "), content)) => (sign, content),
        Some(("  ", content)) => ("= ", content),
        _ => ("# ", line),
    };
    format!("{sign}      {}\n", escape(content))
}
