//! Which workspaces a rehearsal plans, the class of each, and the groups of the report.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::model::{Candidate, Entry, RehearsalCounts, RehearsalGroup};
use super::{Rehearsal, RehearsalPreview, RehearsalResult, RehearsedWorkspace};
use crate::delivery::runs::RunStatus;
use crate::formats::protocol::rehearsals::{Findings, RehearsalFinding, RehearsalKind, Upgrade, UpgradeKind};
use crate::formats::protocol::usage::UsageKind;
use crate::targets::workspaces::{Tool, check_version};

const NAME_BYTES_MAX: usize = 200;
const GROUPS_MAX: usize = 50;
const EXAMPLES_MAX: usize = 3;
const LIMITS: &str = "A rehearsal compares plans. It cannot show what fails during an apply, missing write permissions, attributes \
    in ignore_changes, resources with a count of zero, data sources that are read during the apply, hooks under the new \
    version, or the effect of changed outputs on other workspaces.";

/// Returns it as lock files spell it. The error has the field and the reason.
pub(super) fn check(upgrade: Upgrade) -> Result<Upgrade, (&'static str, &'static str)> {
    let (name, version) =
        (upgrade.name.to_ascii_lowercase(), upgrade.version.trim_start_matches('v').to_owned());
    let is_part = |part: &str| {
        !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.:".contains(&byte))
    };
    let is_source = matches!(name.split('/').count(), 2 | 3)
        && name.split('/').all(is_part)
        && name.len() <= NAME_BYTES_MAX;
    match upgrade.kind {
        UpgradeKind::Provider if !is_source => {
            Err(("upgrade.name", "must be a source address, such as hashicorp/aws"))
        }
        UpgradeKind::Tool if Tool::parse(&name).is_none() => {
            Err(("upgrade.name", "must be terraform or tofu"))
        }
        _ if version.len() > NAME_BYTES_MAX || check_version(&version).is_err() => {
            Err(("upgrade.version", "must be an exact version, such as 6.46.0"))
        }
        kind => Ok(Upgrade { kind, name, version }),
    }
}

impl Candidate {
    /// A workspace whose usage is unknown may use any provider.
    fn may_be_affected(&self, upgrade: &Upgrade) -> bool {
        let Some(usage) = self.usage.as_ref().filter(|_| upgrade.kind == UpgradeKind::Provider) else {
            return true;
        };
        usage.iter().any(|used| {
            used.kind == UsageKind::Provider
                && upgrade.covers(&used.source)
                && used.version.as_ref() != Some(&upgrade.version)
        })
    }

    /// Its result if it gets no run.
    pub(super) fn findings(&self, upgrade: &Upgrade) -> Option<Vec<RehearsalFinding>> {
        if self.may_be_affected(upgrade) {
            return self.obstacle().map(|why| not_compared(why, None));
        }
        let summary = "used no other version of the provider at its last apply or drift check";
        Some(Findings::of(RehearsalKind::Unaffected, summary, None).finish(|_| None))
    }

    fn obstacle(&self) -> Option<&'static str> {
        let obstacles = [
            (self.is_local, "the workspace uses local execution"),
            (!self.has_repository, "the workspace has no repository"),
            (!self.may_have_state, "the state has no resources"),
        ];
        obstacles.into_iter().find_map(|(applies, reason)| applies.then_some(reason))
    }
}

/// Fails with the reason if none of the affected workspaces can be planned.
pub(super) fn preview(upgrade: &Upgrade, selected: &[Candidate]) -> Result<RehearsalPreview, String> {
    let affected = Vec::from_iter(selected.iter().filter(|one| one.may_be_affected(upgrade)));
    let planned = Vec::from_iter(affected.iter().filter(|one| one.obstacle().is_none()));
    if planned.is_empty() {
        let reasons = Vec::from_iter(BTreeSet::from_iter(affected.iter().filter_map(|one| one.obstacle())));
        return Err(match reasons.is_empty() {
            true => format!(
                "no selected workspace used another version of {} at its last apply or drift check",
                upgrade.name
            ),
            false => format!("no selected workspace can be compared: {}", reasons.join(", or ")),
        });
    }
    let (workspace_count, without_plan_role) =
        (planned.len(), planned.iter().filter(|one| !one.has_plan_role).count());
    let mut confirmation = format!("Plan {} with {upgrade}?", workspaces(workspace_count));
    if without_plan_role > 0 {
        confirmation += &format!(
            " Without a separate AWS plan role: {without_plan_role}. There, the new version may get credentials that can write."
        );
    }
    Ok(RehearsalPreview { workspace_count, without_plan_role, confirmation })
}

pub(super) fn not_compared(summary: &str, detail: Option<String>) -> Vec<RehearsalFinding> {
    Findings::of(RehearsalKind::NotCompared, summary, detail).finish(|_| None)
}

/// Without a reported class, a workspace that no longer waits is not compared.
pub(super) fn classify(entry: Entry) -> RehearsedWorkspace {
    let class_of = |findings: &[RehearsalFinding]| {
        findings.iter().map(|finding| finding.kind).min().filter(|kind| *kind <= RehearsalKind::Unaffected)
    };
    let findings = match (entry.findings.filter(|found| class_of(found).is_some()), entry.run_status) {
        (Some(findings), _) => findings,
        _ if entry.is_pending => Vec::new(),
        (_, Some(RunStatus::Failed)) => not_compared("the current plan or its run failed", entry.run_error),
        (_, Some(RunStatus::Cancelled)) => not_compared("the run was cancelled", None),
        (_, Some(_)) => not_compared("the executor reported no comparison", None),
        (_, None) => not_compared("the rehearsal stopped before this workspace", None),
    };
    RehearsedWorkspace {
        id: entry.id,
        name: entry.name,
        run_id: entry.run_id,
        class: class_of(&findings),
        findings,
    }
}

/// `all` is sorted by name.
pub(super) fn report(rehearsal: Rehearsal, all: &[RehearsedWorkspace]) -> RehearsalResult {
    let count = |class| all.iter().filter(|workspace| workspace.class == Some(class)).count();
    let counts = RehearsalCounts {
        not_compared: count(RehearsalKind::NotCompared),
        fails: count(RehearsalKind::Fails),
        replaces: count(RehearsalKind::Replaces),
        changes: count(RehearsalKind::Changes),
        no_new_changes: count(RehearsalKind::NoNewChanges),
        unaffected: count(RehearsalKind::Unaffected),
    };
    let compared = counts.fails + counts.replaces + counts.changes + counts.no_new_changes;
    let (affected, upgrade) = (workspaces(all.len() - counts.unaffected), &rehearsal.upgrade);
    let headline = format!("Compared {compared} of {affected} with {upgrade}");
    RehearsalResult { rehearsal, counts, headline, groups: groups(all), limits: LIMITS.into() }
}

fn groups(all: &[RehearsedWorkspace]) -> Vec<RehearsalGroup> {
    let mut members = BTreeMap::<RehearsalKind, BTreeMap<&str, BTreeSet<usize>>>::new();
    for (place, workspace) in all.iter().enumerate() {
        for finding in &workspace.findings {
            members.entry(finding.kind).or_default().entry(&finding.summary).or_default().insert(place);
        }
    }
    let mut groups = Vec::new();
    for (kind, of_kind) in members {
        let mut sorted = Vec::from_iter(of_kind.into_iter().map(|(summary, places)| (Some(summary), places)));
        sorted.sort_by_key(|(_, places)| Reverse(places.len()));
        if sorted.len() > GROUPS_MAX {
            let rest = sorted.drain(GROUPS_MAX..).flat_map(|(_, places)| places).collect();
            sorted.push((None, rest));
        }
        groups.extend(sorted.into_iter().map(|(summary, places)| RehearsalGroup {
            kind,
            summary: summary.map(str::to_owned),
            workspace_count: places.len(),
            examples: places.iter().take(EXAMPLES_MAX).map(|place| all[*place].name.clone()).collect(),
        }));
    }
    groups
}

fn workspaces(count: usize) -> String {
    format!("{count} workspace{}", if count == 1 { "" } else { "s" })
}
