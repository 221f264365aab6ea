//! Lists each plan's cautions and commands, and the apply that it may undo.

use super::entries::{Entry, Stage};
use super::markdown::{code, counted, prose};
use crate::delivery::pull_requests::model::{Detail, Report};
use crate::delivery::runs::decision::Deviation;
use crate::formats::effects::{ApplyCommand, Caution};
use crate::formats::links;

/// Cautions of one workspace, and commands.
const SHOWN_MAX: usize = 5;
const TEXT_CHARS_MAX: usize = 200;

/// The list items in the order of the entries, each ending in a line break.
pub(super) fn items(report: &Report, entries: &[Entry<'_>]) -> Vec<String> {
    let shown = entries.iter().filter(|entry| entry.is_current() && entry.stage != Stage::Unchanged);
    let items = shown.flat_map(|entry| {
        let name = entry.name(code);
        notes(report, entry).into_iter().map(move |note| format!("- {name} {note}\n"))
    });
    items.collect()
}

fn notes(report: &Report, entry: &Entry<'_>) -> Vec<String> {
    let effects = &entry.row.effects;
    // Addresses and commands name resources, which a public repository does not show.
    let shown_max = if report.detail == Detail::Counts { 0 } else { SHOWN_MAX };
    let mut notes = Vec::from_iter(effects.cautions.iter().take(shown_max).map(caution));
    notes.extend(effects.commands.iter().take(shown_max).map(|one| command(report.detail, one)));
    let lists = [(effects.cautions.len(), "caution"), (effects.commands.len(), "command")];
    let more = if shown_max == 0 { "" } else { "more " };
    let hidden = lists.into_iter().filter(|(count, _)| *count > shown_max);
    let mut hidden =
        Vec::from_iter(hidden.map(|(count, noun)| counted(count - shown_max, &format!("{more}{noun}"))));
    hidden.extend((effects.omitted > 0).then(|| "effects that are not listed".to_owned()));
    if !hidden.is_empty() {
        notes.push(format!("has **{}**: review its run", hidden.join(", ")));
    }
    // The notes below the table name a pull request that holds the workspace.
    let is_noted = |deviation| deviation == Deviation::PullRequest && entry.row.held_by.is_some();
    if let Some((run, deviation)) = entry.row.undoes.filter(|(_, deviation)| !is_noted(*deviation)) {
        let why =
            if report.detail == Detail::Counts { String::new() } else { format!(", which {deviation}") };
        notes.push(format!("**may undo** an [earlier run]({}){why}", links::run(&report.public_url, run)));
    }
    notes
}

fn caution(Caution { address, summary, attribute, .. }: &Caution) -> String {
    let attribute =
        attribute.as_ref().map(|path| format!(" ({})", code(path, TEXT_CHARS_MAX))).unwrap_or_default();
    format!("**Caution:** {} {}{attribute}", code(address, TEXT_CHARS_MAX), prose(summary, TEXT_CHARS_MAX))
}

fn command(detail: Detail, ApplyCommand { source, text, .. }: &ApplyCommand) -> String {
    let text = text.as_ref().filter(|_| detail == Detail::Diffs);
    let text = text.map(|text| format!(" runs {}", code(text, TEXT_CHARS_MAX))).unwrap_or_default();
    format!("**Command:** {}{text}", code(source, TEXT_CHARS_MAX))
}
