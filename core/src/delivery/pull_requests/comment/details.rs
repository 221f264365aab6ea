//! The lists of changes, collapsed unless they are short. Workspaces that change the same attributes of the same addresses share one.
//!
//! Every line in a code block starts with a sign or an indent of ours, so user text can neither close the block nor
//! become a GitLab quick action.

mod values;

use super::entries::Entry;
use super::markdown::{counted, html_code};
use super::table::risk_label;
use crate::delivery::pull_requests::model::Detail;
use crate::formats::plans::{AttributeChange, ChangeKind, PlanAction, PlanChange, REASON_REFRESH, RiskClass};

/// The smallest share of the room that a block gets, so that the first lists stay useful when there are many.
const BLOCK_BYTES_MIN: usize = 2_000;
/// Up to this many lines of changes in all blocks together are shown unfolded.
const UNFOLDED_LINES_MAX: usize = 30;
/// Room for the tags of a block and the count of omitted changes.
const ENDING_BYTES_MAX: usize = 120;
const PRELIMINARY: &str = "# Planned without a refresh. The full plan follows, and can differ.\n";

/// The blocks that fit into `bytes_max`, and whether they lack any difference that the detail level permits.
pub(super) fn render(entries: &[&Entry<'_>], bytes_max: usize) -> (String, bool) {
    let entries = entries.iter().copied().filter(|entry| entry.detail != Detail::Counts);
    let mut is_cut = entries.clone().any(is_incomplete);
    let listed = entries.filter(|entry| !entry.row.changes.is_empty());
    let blocks = Vec::from_iter(
        group_by(listed, |one, other| are_alike(one, other)).iter().map(|group| Block::new(group)),
    );
    let mut later_bytes: usize = blocks.iter().map(Block::bytes).sum();
    let lines: usize = blocks.iter().flat_map(Block::texts).map(|text| text.lines().count()).sum();
    let tag = if lines <= UNFOLDED_LINES_MAX { "<details open>" } else { "<details>" };
    let mut text = String::new();
    for (at, block) in blocks.iter().enumerate() {
        later_bytes -= block.bytes();
        let room = bytes_max - text.len();
        let share = (room / (blocks.len() - at)).max(room.saturating_sub(later_bytes));
        let share = share.max(BLOCK_BYTES_MIN).min(room);
        is_cut |= block.bytes() > share;
        text.extend(block.fit(tag, share));
    }
    (text, is_cut)
}

struct Block {
    opening: String,
    /// The heading and the values of each change.
    changes: Vec<(String, Vec<String>)>,
    /// Includes the changes that were not loaded.
    total: usize,
}

impl Block {
    fn new(group: &[&Entry<'_>]) -> Self {
        let (row, shows_values) = (group[0].row, group[0].detail == Detail::Diffs);
        let total = row.changes.len().saturating_add(row.changes_left_out);
        let names = Vec::from_iter(group.iter().map(|entry| entry.name(html_code))).join(", ");
        let each = match group {
            [_] => "",
            _ if group.iter().all(|entry| entry.row.changes == row.changes) => " each",
            _ => " each, with different values",
        };
        let changes = row.changes.iter().enumerate().map(|(at, change)| {
            (heading(change), if shows_values { values::render(group, at) } else { Vec::new() })
        });
        let (noun, caveat) =
            if row.is_preliminary { ("preliminary change", PRELIMINARY) } else { ("change", "") };
        let count = counted(total, noun);
        let opening = format!("<summary>{names}: {count}{each}</summary>\n\n```diff\n{caveat}");
        Self { opening, changes: changes.collect(), total }
    }

    fn texts(&self) -> impl Iterator<Item = &String> {
        self.changes.iter().flat_map(|(heading, values)| values.iter().chain([heading]))
    }

    /// The room in which nothing is omitted.
    fn bytes(&self) -> usize {
        self.opening.len() + self.texts().map(String::len).sum::<usize>() + ENDING_BYTES_MAX
    }

    /// Drops attribute values first and then the last addresses. `None` if not even the frame fits.
    fn fit(&self, tag: &str, bytes_max: usize) -> Option<String> {
        let mut text = format!("{tag}{}", self.opening);
        let mut room = bytes_max.checked_sub(self.opening.len() + ENDING_BYTES_MAX)?;
        let mut reserve = |part: &str| room.checked_sub(part.len()).inspect(|rest| room = *rest).is_some();
        let shown = self.changes.iter().take_while(|(heading, _)| reserve(heading)).count();
        let mut has_omitted_values = false;
        for (heading, values) in &self.changes[..shown] {
            text += heading;
            for value in values {
                if reserve(value) {
                    text += value;
                } else {
                    has_omitted_values = true;
                }
            }
        }
        if has_omitted_values {
            text += "# Some values are only shown in the run\n";
        }
        if self.total > shown {
            text += &format!("# {} more in the run\n", self.total - shown);
        }
        Some(text + "```\n\n</details>\n\n")
    }
}

/// Whether the row already lacks something that its block should show.
fn is_incomplete(entry: &Entry<'_>) -> bool {
    let is_cut = |change: &PlanChange| {
        change.attributes_left_out > 0
            || change.attributes.iter().any(|one| one.is_cut() && !one.known_after_apply)
    };
    entry.row.changes_left_out > 0 || (entry.detail == Detail::Diffs && entry.row.changes.iter().any(is_cut))
}

/// Whether at most attribute values differ. Incomplete rows never match, because their missing parts may differ.
fn are_alike(one: &Entry<'_>, other: &Entry<'_>) -> bool {
    let is_match = |(one, other): (&PlanChange, &PlanChange)| {
        let [paths, other_paths] =
            [one, other].map(|change| change.attributes.iter().map(|attribute| &attribute.path));
        heading(one) == heading(other) && one.import_id == other.import_id && paths.eq(other_paths)
    };
    one.detail == other.detail
        && one.row.changes.len() == other.row.changes.len()
        && one.row.changes.iter().zip(&other.row.changes).all(is_match)
        && !is_incomplete(one)
        && !is_incomplete(other)
}

/// Groups in the order of their first items. None is empty.
fn group_by<T>(items: impl Iterator<Item = T>, is_match: impl Fn(&T, &T) -> bool) -> Vec<Vec<T>> {
    let mut groups: Vec<Vec<T>> = Vec::new();
    for item in items {
        match groups.iter_mut().find(|group| is_match(&group[0], &item)) {
            Some(group) => group.push(item),
            None => groups.push(vec![item]),
        }
    }
    groups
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
    remarks.extend(change.previous_address.as_deref().map(|old| format!("moved from {}", escape(old))));
    remarks.extend(change.import_id.is_some().then(|| "imported".to_owned()));
    remarks.extend(change.deposed.is_some().then(|| "deposed".to_owned()));
    let is_from_refresh = change.reason.as_deref() == Some(REASON_REFRESH);
    remarks.extend(is_from_refresh.then(|| "found only by refresh".to_owned()));
    let remarks = if remarks.is_empty() { String::new() } else { format!(" ({})", remarks.join(", ")) };
    format!("{action:<9} {}{remarks}\n", escape(&change.address))
}

/// One line without a code fence, an HTML comment or a placeholder. Unlike `markdown::line`, it loses no difference.
fn escape(text: &str) -> String {
    AttributeChange::reveal(text)
        .replace("```", r"``\u{60}")
        .replace("<!--", r"<\u{21}--")
        .replace('‹', r"\u{2039}")
}
