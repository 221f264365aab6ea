//! Renders the comment of a pull request.
//!
//! The same report always gives the same text, so an unchanged comment is never posted again. All user text goes through
//! `markdown`. The opening and the ending have a bounded size; the table and then the details get the remaining room.

mod dependents;
mod details;
mod directories;
mod effects;
mod entries;
pub(super) mod failure;
mod groups;
mod imports;
mod markdown;
mod next_step;
mod notes;
mod notices;
mod outputs;
mod proposals;
mod table;

use std::collections::BTreeMap;

use entries::{Entry, Stage};
use markdown::{code, counted, prose};
use next_step::Step;

use super::model::Report;
use crate::formats::forges::PullRequestStatus;
use crate::formats::links;
use crate::formats::text::truncate;

/// GitHub rejects a comment of more than 65,536 characters.
const COMMENT_BYTES_MAX: usize = 60_000;
/// Room for the sentence about omitted content, without its URL.
const OMISSION_BYTES_MAX: usize = 120;
const UNCHANGED_NAMES_MAX: usize = 20;
const REPLIES_MAX: usize = 10;
const DROPPED_APPROVALS_MAX: usize = 10;
/// Longest notice or reply.
const MESSAGE_CHARS_MAX: usize = 800;
/// Longest login or business unit slug.
const NAME_CHARS_MAX: usize = 64;
const SHORT_SHA_CHARS: usize = 7;

/// A rendered comment.
pub(super) struct Comment {
    /// Markdown that starts with the marker.
    pub(super) text: String,
    /// Whether workspaces, effects, notices or changes were left out for lack of room.
    pub(super) is_cut: bool,
}

/// The invisible first line of a business unit's comment.
pub(super) fn marker(unit_slug: &str) -> String {
    let slug = unit_slug.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').take(NAME_CHARS_MAX);
    format!("<!-- plumbline:{} -->", slug.collect::<String>())
}

/// Whether the next step is an apply before the merge, which the forge may not allow yet.
pub(super) fn offers_apply(report: &Report) -> bool {
    match next_step::decide(report, &Entry::list(report)) {
        Step::Decide(entry, _) => entry.role().is_none() && report.pull.status == PullRequestStatus::Open,
        step => matches!(step, Step::Apply(_)),
    }
}

pub(super) fn render(report: &Report) -> Comment {
    let entries = Entry::list(report);
    let (unchanged, listed): (Vec<&Entry<'_>>, Vec<&Entry<'_>>) =
        entries.iter().partition(|entry| entry.stage == Stage::Unchanged);
    let opening = opening(report, &entries[..report.rows.len()]);
    let remarks = unchanged_line(report, &unchanged)
        + &outputs::render(report.detail, &entries)
        + &dependents::render(report)
        + &notes::leftovers(report)
        + &legend(&entries)
        + &directories::render(report)
        + &imports::render(report)
        + &dropped_approvals(report);
    let ending = |is_whole| replies(report) + &next_step::render(report, &entries, is_whole);
    let url = pull_request_url(report);

    let fixed = opening.len() + remarks.len() + ending(true).len() + OMISSION_BYTES_MAX + url.len();
    let room = COMMENT_BYTES_MAX.saturating_sub(fixed);
    let effects = groups::items(&entries, |entry| {
        notes::held_apply(report, entry).into_iter().chain(effects::notes(report, entry)).collect()
    });
    let (effects, are_effects_cut) = fit(&effects, "cautions and commands", room / 4);
    let room = room - effects.len();
    let (table, shown) = table::render(report, &listed, room);
    if shown < listed.len() {
        let (omitted, ending) = (counted(listed.len() - shown, "more workspace"), ending(false));
        let text = format!(
            "{opening}{effects}{table}{omitted} did not fit. See the [full list]({url}).\n\n{remarks}{ending}"
        );
        return Comment { text, is_cut: true };
    }
    let room = room - table.len();
    let (notes, are_notes_cut) = fit(&all_notes(report, &entries), "errors and warnings", room / 2);
    let room = room - notes.len();
    // Reviews count only for a whole comment, so early diffs get the room that is left, and never make it cut.
    let (early, planned): (Vec<&Entry<'_>>, Vec<&Entry<'_>>) =
        entries.iter().partition(|entry| entry.row.is_preliminary);
    let (mut details, are_details_cut) = details::render(&planned, room);
    let (early, _) = details::render(&early, room.saturating_sub(details.len()));
    details += &early;
    if are_details_cut {
        details += "Some changes did not fit. Open the runs to see them.\n\n";
    }
    let is_cut = are_effects_cut || are_notes_cut || are_details_cut;
    let ending =
        ending(!is_cut && report.rows.iter().all(|row| row.is_preliminary || row.changes_left_out == 0));
    Comment { text: format!("{opening}{effects}{table}{notes}{remarks}{details}{ending}"), is_cut }
}

fn all_notes(report: &Report, entries: &[Entry<'_>]) -> Vec<String> {
    groups::items(entries, |entry| {
        [proposals::notes(entry), notes::of_entry(report, entry), notices::notes(entry)].concat()
    })
}

/// A list of the first items that fit into `bytes_max`, and whether any are left out.
fn fit(items: &[String], noun: &str, bytes_max: usize) -> (String, bool) {
    let cut = format!("- Further {noun} did not fit. Open the runs to see them.\n\n");
    let Some(room) = bytes_max.checked_sub(cut.len()) else { return (String::new(), !items.is_empty()) };
    let mut list = String::new();
    for item in items {
        if list.len() + item.len() > room {
            return (list + &cut, true);
        }
        list += item;
    }
    (if list.is_empty() { list } else { list + "\n" }, false)
}

/// Where a link to the pull request in Plumbline leads.
pub(super) fn pull_request_url(report: &Report) -> String {
    links::pull_request(&report.public_url, report.pull.id)
}

/// The marker, the headline, the commit and the notice.
fn opening(report: &Report, entries: &[Entry<'_>]) -> String {
    let pull = &report.pull;
    let left = report.leftovers.iter().map(|_| Stage::StillDeployed);
    let all = entries.iter().map(|entry| entry.stage).chain(left);
    let is_only_planned = report.unchecked() == 0
        && all.clone().all(|stage| matches!(stage, Stage::Planned | Stage::Unchanged));
    let mut stages = count_stages(all);
    match report.unchecked() {
        0 => {}
        // Closing deletes the proposed workspaces, whose directories did have plans.
        _ if pull.status == PullRequestStatus::Closed => {}
        _ if let Some(file) = report.invalid_file() => stages.push(format!("`{file}` is invalid")),
        1 => stages.push("1 directory not planned".to_owned()),
        count => stages.push(format!("{count} directories not planned")),
    }
    let summaries: Vec<_> = entries.iter().filter_map(|entry| entry.shown()?.plan_summary.as_ref()).collect();
    let headline = match (stages.join(", "), table::counts(&summaries)) {
        (stages, _) if stages.is_empty() => "no workspace is affected".to_owned(),
        (stages, totals) if totals.is_empty() => stages,
        (_, totals) if is_only_planned => totals,
        (stages, totals) => format!("{stages} ({totals})"),
    };
    let headline = [headline].into_iter().chain(table::total_cost(entries)).collect::<Vec<_>>().join(", ");
    let following = count_stages(report.follow_ups.iter().filter_map(dependents::stage)).join(", ");
    let headline =
        if following.is_empty() { headline } else { format!("{headline}; dependents: {following}") };

    let short = |sha: &str| code(&truncate(sha, SHORT_SHA_CHARS), SHORT_SHA_CHARS);
    let commit = match pull.status {
        PullRequestStatus::Open => format!("Commit {}", short(&pull.head_sha)),
        PullRequestStatus::Merged => {
            format!("Merged as {}", short(pull.merge_commit_sha.as_deref().unwrap_or(&pull.head_sha)))
        }
        PullRequestStatus::Closed => format!("Closed without merging at {}", short(&pull.head_sha)),
    };
    let plans = report.code.as_ref().filter(|_| pull.status != PullRequestStatus::Closed);
    let plans =
        plans.map(|plans| format!(" Plan code: {}.", code(plans, NAME_CHARS_MAX))).unwrap_or_default();
    let notice = pull.notice.as_deref().filter(|_| pull.status == PullRequestStatus::Open);
    let notice = notice.map(|notice| format!("**Note:** {}\n\n", prose(notice, MESSAGE_CHARS_MAX)));
    let unit = match report.unit_slug.as_str() {
        "default" => String::new(),
        slug => format!(" {}", code(slug, NAME_CHARS_MAX)),
    };
    format!(
        "{}\n### Plumbline{unit}: {headline}\n\n{commit}.{plans}\n\n{}",
        marker(&report.unit_slug),
        notice.unwrap_or_default()
    )
}

fn count_stages(stages: impl Iterator<Item = Stage>) -> Vec<String> {
    let mut counts: BTreeMap<Stage, usize> = BTreeMap::new();
    stages.for_each(|stage| *counts.entry(stage).or_default() += 1);
    counts.iter().map(|(stage, count)| format!("{count} {}", stage.label())).collect()
}

fn unchanged_line(report: &Report, unchanged: &[&Entry<'_>]) -> String {
    if unchanged.is_empty() {
        return String::new();
    }
    let names =
        groups::join(unchanged.iter().map(|entry| entry.name(code) + &entry.labels()), UNCHANGED_NAMES_MAX);
    let label =
        if report.pull.status == PullRequestStatus::Merged { "Nothing to apply" } else { "No changes" };
    format!("{label}: {names}.\n\n")
}

/// Explains the labels that are in use.
fn legend(entries: &[Entry<'_>]) -> String {
    let explanations = [
        (
            entries.iter().any(|entry| entry.stage == Stage::Deferred),
            "**Deferred:** the plan needs an output that this pull request changes in an upstream workspace. It is \
             planned once that workspace is applied, and then needs its own approval.\n\n",
        ),
        (
            entries.iter().any(|entry| entry.is_outdated),
            "**Outdated:** the target branch, the state, a variable or an upstream output has changed since the plan.\n\n",
        ),
        (
            entries.iter().any(|entry| entry.is_provisional),
            "**Provisional:** the plan may change once an upstream workspace is applied.\n\n",
        ),
        (
            entries.iter().any(|entry| entry.row.workspace.is_held),
            "**Held:** other applies wait until this pull request is merged. Closing it or `plumb unlock` plans a \
             revert, which needs approval.\n\n",
        ),
    ];
    explanations.into_iter().filter_map(|(is_used, text)| is_used.then_some(text)).collect()
}

fn dropped_approvals(report: &Report) -> String {
    let dropped = &report.dropped_approvals;
    if dropped.is_empty() || report.pull.status == PullRequestStatus::Closed {
        return String::new();
    }
    let shown = dropped.iter().take(DROPPED_APPROVALS_MAX);
    let mut items =
        Vec::from_iter(shown.map(|(name, why)| {
            format!("{} ({})", code(name, NAME_CHARS_MAX), prose(why, MESSAGE_CHARS_MAX))
        }));
    if dropped.len() > items.len() {
        items.push(counted(dropped.len() - items.len(), "more workspace"));
    }
    format!("**Approvals dropped:** {}.\n\n", items.join(", "))
}

fn replies(report: &Report) -> String {
    let latest = &report.replies[report.replies.len().saturating_sub(REPLIES_MAX)..];
    let reply = |(login, text): &(String, String)| {
        format!("> Reply to {}: {}\n\n", code(login, NAME_CHARS_MAX), prose(text, MESSAGE_CHARS_MAX))
    };
    latest.iter().map(reply).collect()
}
