//! Lists the workspaces that are planned again because outputs change.
//!
//! A run that has not succeeded is in the table instead. They may belong to other repositories, so a public comment only
//! counts them.

use std::collections::BTreeMap;

use super::NAME_CHARS_MAX;
use super::entries::Stage;
use super::markdown::{code, counted};
use crate::delivery::pull_requests::model::{Detail, FollowUp, FollowUpProgress, Report};
use crate::formats::links;

const ITEMS_MAX: usize = 15;

/// `None` until the upstream workspace is applied.
pub(super) fn stage(follow_up: &FollowUp) -> Option<Stage> {
    match &follow_up.progress {
        FollowUpProgress::Expected => None,
        FollowUpProgress::Queued => Some(Stage::Waiting),
        FollowUpProgress::Started(run) => Some(Stage::of(run)),
    }
}

/// Empty if there are none.
pub(super) fn render(report: &Report) -> String {
    let mut all = Vec::from_iter(&report.follow_ups);
    all.retain(|one| match &one.progress {
        FollowUpProgress::Started(run) => {
            report.related.iter().all(|row| row.workspace.apply_run_id != Some(run.id))
        }
        FollowUpProgress::Expected | FollowUpProgress::Queued => true,
    });
    if all.is_empty() {
        return String::new();
    }
    all.sort_by_key(|one| (stage(one).is_none(), stage(one)));
    let named = if report.detail == Detail::Counts { 0 } else { ITEMS_MAX.min(all.len()) };
    let mut items = Vec::from_iter(all[..named].iter().map(|one| item(report, one)));
    let mut rest: BTreeMap<&str, usize> = BTreeMap::new();
    for one in &all[named..] {
        *rest.entry(label(one)).or_default() += 1;
    }
    let noun = if named == 0 { "workspace" } else { "more workspace" };
    items.extend(rest.iter().map(|(label, count)| format!("- {}: {label}\n", counted(*count, noun))));
    format!(
        "**Dependent workspaces:** changed outputs start a run in each of these, which needs its own approval.\n\n{}\n",
        items.concat()
    )
}

fn label(follow_up: &FollowUp) -> &'static str {
    stage(follow_up).map_or("will be planned after the apply", Stage::label)
}

fn item(report: &Report, follow_up: &FollowUp) -> String {
    let (name, label) = (code(&follow_up.name, NAME_CHARS_MAX), label(follow_up));
    match &follow_up.progress {
        FollowUpProgress::Started(run) => {
            format!("- {name}: [{label}]({})\n", links::run(&report.public_url, run.id))
        }
        FollowUpProgress::Expected | FollowUpProgress::Queued => format!("- {name}: {label}\n"),
    }
}
