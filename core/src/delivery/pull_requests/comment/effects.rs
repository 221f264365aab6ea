//! Lists each plan's cautions and commands, and the earlier decisions that bear on it.

use super::entries::{Entry, Stage};
use super::groups::join;
use super::markdown::{code, counted, prose};
use crate::delivery::pull_requests::model::{Attribution, Detail, Report};
use crate::delivery::runs::decision::{Deviation, History};
use crate::formats::effects::{ApplyCommand, Caution, Effects};
use crate::formats::links;

/// Cautions of one workspace, and commands.
const SHOWN_MAX: usize = 5;
const REFERENCES_MAX: usize = 20;
const TEXT_CHARS_MAX: usize = 200;

pub(super) fn notes(report: &Report, entry: &Entry<'_>) -> Vec<String> {
    if !entry.is_current() || entry.stage == Stage::Unchanged {
        return Vec::new();
    }
    let Some(history) = &entry.row.history else { return Vec::new() };
    let mut notes = match &entry.row.effects {
        Some(effects) => of_effects(entry.detail, effects),
        None => vec!["was **not examined** for commands and cautions".to_owned()],
    };
    notes.extend(of_history(report, entry, history));
    notes
}

fn of_effects(detail: Detail, effects: &Effects) -> Vec<String> {
    // Addresses and commands name resources, which a public repository does not show.
    let shown_max = if detail == Detail::Counts { 0 } else { SHOWN_MAX };
    let mut notes = Vec::from_iter(effects.cautions.iter().take(shown_max).map(caution));
    notes.extend(effects.commands.iter().take(shown_max).map(|one| command(detail, one)));
    let lists = [(effects.cautions.len(), "caution"), (effects.commands.len(), "command")];
    let more = if shown_max == 0 { "" } else { "more " };
    let hidden = lists.into_iter().filter(|(count, _)| *count > shown_max);
    let mut hidden =
        Vec::from_iter(hidden.map(|(count, noun)| counted(count - shown_max, &format!("{more}{noun}"))));
    hidden.extend((effects.omitted > 0).then(|| "effects that are not listed".to_owned()));
    if !hidden.is_empty() {
        notes.push(format!("has **{}**: review its run", hidden.join(", ")));
    }
    notes
}

fn of_history(report: &Report, entry: &Entry<'_>, history: &History) -> Vec<String> {
    let History { deviation, upstreams, rejection, outside_change } = history;
    let link = |text: &str, run| format!("[{text}]({})", links::run(&report.public_url, run));
    let why = |deviation: Deviation| {
        if entry.detail == Detail::Counts { String::new() } else { format!(", which {deviation}") }
    };
    let Attribution { contains, undoes, .. } = &entry.row.attribution;
    // The notes below the table name a pull request that holds the workspace, and this one's own revert.
    let is_noted = entry.row.held_by.is_some() || *undoes == Some(report.pull.number);
    let undone = deviation.and_then(|(run, how)| match (how, undoes) {
        (Deviation::PullRequest, _) if is_noted => None,
        (Deviation::OtherSettings, _) => None,
        (Deviation::PullRequest, Some(number)) => Some(format!(
            "**may undo** {}, which was {} but not merged",
            report.reference(*number),
            link("applied", run)
        )),
        _ => Some(format!("**may undo** an {}{}", link("earlier run", run), why(how))),
    });
    let (verb, unapplied) = match entry.stage {
        Stage::Applied => ("**also applied**", ""),
        _ => ("has a plan that **also contains**", "unapplied "),
    };
    let contained =
        [(false, unapplied), (true, "**rejected** ")].into_iter().filter_map(|(is_rejected, kind)| {
            let numbers = contains.iter().filter(|(_, was_rejected)| *was_rejected == is_rejected);
            let numbers = Vec::from_iter(numbers.map(|(number, _)| report.reference(*number)));
            (!numbers.is_empty())
                .then(|| format!("{verb} the {kind}change of {}", join(numbers.into_iter(), REFERENCES_MAX)))
        });
    let rejected = rejection.map(|run| format!("**may repeat** a {}", link("rejected plan", run)));
    let is_own =
        |id| report.rows.iter().any(|row| row.apply.iter().chain(&row.earlier).any(|run| run.id == id));
    let upstreams = (upstreams.iter())
        .filter(|(_, run, _)| !is_own(*run))
        .map(|(_, run, how)| format!("**builds on** an {}{}", link("upstream run", *run), why(*how)));
    let outside = outside_change.iter().filter(|change| change.is_undone()).map(|change| {
        let resources = change.name_undone(|address| code(address, TEXT_CHARS_MAX));
        let is_named = entry.detail != Detail::Counts && !resources.is_empty();
        let subject = if is_named { format!(" to {resources}") } else { String::new() };
        format!("**may undo** a change that was made elsewhere{subject}")
    });
    outside.chain(undone).chain(contained).chain(rejected).chain(upstreams).collect()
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
