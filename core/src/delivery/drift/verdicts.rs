//! The drift verdict of a workspace, and of many. Pure: the time is part of the evidence.

use chrono::{DateTime, TimeDelta, Utc};

use super::{DriftBasis, DriftExamined, DriftOutcome, DriftVerdict, FleetDriftVerdict};
use crate::formats::ids::WorkspaceId;
use crate::targets::workspaces::DriftStatus;

/// The code of a recent full apply whose inputs have not changed since.
pub(crate) const MATCHED_AT_LAST_APPLY: &str = "matched_at_last_apply";
/// The code of a recent check that found nothing, but could not rule out additions in some attributes.
const PARTLY_CHECKED: &str = "partly_checked";

/// Without scheduled checks, a result ages as if they ran daily.
const PERIOD_DEFAULT: TimeDelta = TimeDelta::days(1);
/// The longest interval. A rarer schedule does not keep a result recent for longer.
const PERIOD_MAX: TimeDelta = TimeDelta::days(30);
const QUEUE_ALLOWANCE: TimeDelta = TimeDelta::hours(1);

/// Why a background check of a workspace cannot start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Obstacle {
    pub(super) code: &'static str,
    pub(super) reason: &'static str,
}

impl Obstacle {
    pub(super) fn parse(word: &str) -> Option<Self> {
        let all = [
            ("archived", "its business unit is archived"),
            ("instance", "the catalog manages it"),
            ("blocked", "it is blocked"),
            ("directory_missing", "its directory is missing"),
            ("not_applied", "it has no applied resources"),
            ("no_code", "it has no repository, and no upload has been applied"),
            ("held", "a pull request holds it"),
            ("busy", "another run is active"),
            ("state_locked", "its state is locked"),
            ("already_running", "a check is already running"),
        ];
        all.into_iter().find(|(code, _)| *code == word).map(|(code, reason)| Self { code, reason })
    }
}

/// What shows that a result no longer describes its workspace.
#[derive(Clone, Copy, Debug, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ChangedInput {
    Deployment,
    State,
    Code,
    Variables,
    Settings,
    SharedOutputs,
    Plan,
}

impl ChangedInput {
    pub(crate) fn clause(self) -> &'static str {
        match self {
            Self::Deployment => "a later apply deployed other code, one-off variables or only some resources",
            Self::State => "the state has changed",
            Self::Code => "the branch has new commits",
            Self::Variables => "the variables have changed",
            Self::Settings => "the settings have changed",
            Self::SharedOutputs => "the outputs that it reads from another workspace have changed",
            Self::Plan => "a later plan has changes",
        }
    }
}

/// Everything that a workspace's verdict depends on.
#[derive(Clone, Debug)]
pub(super) struct Evidence {
    pub(super) workspace_id: WorkspaceId,
    pub(super) now: DateTime<Utc>,
    pub(super) status: DriftStatus,
    /// What was found, as a count and its label.
    pub(super) found: Vec<(i64, &'static str)>,
    /// Unmanaged additions that are not accepted.
    pub(super) additions: i64,
    /// The attributes in which not every addition is recognized.
    pub(super) partly_checked: Vec<String>,
    /// The state has resources that can have additions, and the result is from a release that did not examine them.
    pub(super) predates_additions: bool,
    pub(super) examined: Option<DriftExamined>,
    /// What a later check, apply or edit recorded against the result.
    pub(super) stale_reason: Option<String>,
    pub(super) obstacle: Option<Obstacle>,
    /// A later fleet-wide scan could not check the workspace.
    pub(super) is_skipped: bool,
    /// A later background check ended without a result.
    pub(super) is_unfinished: bool,
    /// Time between scheduled checks; `None` if they are off.
    pub(super) period: Option<TimeDelta>,
    pub(super) changed_input: Option<ChangedInput>,
}

/// The verdict of one workspace.
pub(super) fn evaluate(evidence: &Evidence) -> DriftVerdict {
    let verdict = |outcome, code: &str, summary: String| DriftVerdict {
        outcome,
        code: code.to_owned(),
        summary,
        examined: evidence.examined.clone(),
    };
    let doubt = doubt(evidence);
    let last = evidence.examined.as_ref().map(|examined| (examined.by, age(evidence.now - examined.at)));
    if evidence.status == DriftStatus::Drifted {
        let found = evidence.found.iter().filter(|(count, _)| *count > 0);
        let found = Vec::from_iter(found.map(|(count, label)| format!("{count} {label}"))).join(", ");
        let found = if found.is_empty() { found } else { format!(": {found}") };
        let when = last.map(|(_, age)| format!(" {age}")).unwrap_or_default();
        let doubt = doubt.map(|(_, why)| format!(" The result may be outdated: {why}.")).unwrap_or_default();
        return verdict(DriftOutcome::Problem, "drifted", format!("Drift found{when}{found}.{doubt}"));
    }
    // No further check would settle these attributes, so they qualify the result and do not withhold it.
    let (confirmed, caveat) = match evidence.partly_checked.as_slice() {
        [] => ("no_drift", String::new()),
        [first, others @ ..] => {
            let others = if others.is_empty() { "" } else { " and other attributes" };
            (PARTLY_CHECKED, format!(" Access in {first}{others} was only partly checked."))
        }
    };
    let (code, summary) = match (last.filter(|_| evidence.status == DriftStatus::Clean), doubt) {
        (Some((DriftBasis::Check, age)), None) => {
            return verdict(
                DriftOutcome::Confirmed,
                confirmed,
                format!("No drift in the last check, {age}.{caveat}"),
            );
        }
        (Some((DriftBasis::Apply, age)), None) => {
            (MATCHED_AT_LAST_APPLY, format!("Matched at the last apply, {age}.{caveat}"))
        }
        (Some((_, age)), Some((code, why))) => (code, format!("Not checked: {why}. It last matched {age}.")),
        (None, Some((code, why))) => (code, format!("Not checked: {why}.")),
        (None, None) => match evidence.obstacle {
            Some(obstacle) => ("never_checked", format!("Never checked for drift: {}.", obstacle.reason)),
            None => ("never_checked", "Never checked for drift.".to_owned()),
        },
    };
    verdict(DriftOutcome::NotChecked, code, summary)
}

/// The verdict of a set of workspaces.
pub(super) fn evaluate_fleet(all: &[Evidence]) -> FleetDriftVerdict {
    let verdicts = Vec::from_iter(all.iter().map(evaluate));
    let count = |wanted| verdicts.iter().filter(|verdict| verdict.outcome == wanted).count();
    let (confirmed, problem) = (count(DriftOutcome::Confirmed), count(DriftOutcome::Problem));
    let not_checked = count(DriftOutcome::NotChecked);
    let total = if all.len() == 1 { "1 workspace".to_owned() } else { format!("{} workspaces", all.len()) };
    let caveat = match verdicts.iter().filter(|verdict| verdict.code == PARTLY_CHECKED).count() {
        0 => String::new(),
        partly => format!(" Access was only partly checked in {partly}."),
    };
    let (outcome, summary) = match (problem, not_checked) {
        _ if all.is_empty() => (DriftOutcome::NotChecked, "There are no workspaces to check.".to_owned()),
        (0, 0) => (DriftOutcome::Confirmed, format!("No drift in {total}.{caveat}")),
        (0, _) => (DriftOutcome::NotChecked, format!("No current drift check for {not_checked} of {total}.")),
        (_, 0) => (DriftOutcome::Problem, format!("Drift in {problem} of {total}.")),
        _ => (
            DriftOutcome::Problem,
            format!("Drift in {problem} of {total}, and no current check for {not_checked} more."),
        ),
    };
    let unscheduled = all.iter().filter(|evidence| evidence.period.is_none()).count();
    let schedule_notice = (unscheduled > 0).then(|| {
        format!(
            "Scheduled drift checks are off for {unscheduled} of {total}. To check daily, run \
             `plumb integration set drift interval_hours=24`."
        )
    });
    FleetDriftVerdict { outcome, summary, confirmed, problem, not_checked, unscheduled, schedule_notice }
}

/// Why the latest result is not current, as a code and a clause.
fn doubt(evidence: &Evidence) -> Option<(&'static str, String)> {
    if let Some(reason) = &evidence.stale_reason {
        return Some(("stale", reason.trim_end_matches('.').to_owned()));
    }
    if let Some(obstacle) = evidence.obstacle.filter(|_| evidence.is_skipped) {
        return Some((
            "skipped",
            format!("the latest drift scan skipped the workspace, and {}", obstacle.reason),
        ));
    }
    if evidence.is_unfinished {
        return Some(("stale", "the latest drift check ended without a result".to_owned()));
    }
    if evidence.predates_additions {
        return Some((
            "stale",
            "the result predates the check for access added outside Terraform".to_owned(),
        ));
    }
    if let Some(changed) = evidence.changed_input {
        return Some(("inputs_changed", changed.clause().to_owned()));
    }
    // A block means that the state which was checked may be incomplete.
    if evidence.examined.is_some() && evidence.obstacle.is_some_and(|obstacle| obstacle.code == "blocked") {
        return Some(("stale", "the workspace is blocked".to_owned()));
    }
    // One missed check is tolerated.
    let age_max = evidence.period.unwrap_or(PERIOD_DEFAULT).min(PERIOD_MAX) * 2 + QUEUE_ALLOWANCE;
    if evidence.now - evidence.examined.as_ref()?.at <= age_max {
        return None;
    }
    let why = match (evidence.period, evidence.obstacle) {
        (None, _) => "scheduled drift checks are off".to_owned(),
        (Some(_), Some(obstacle)) => {
            format!("scheduled checks skip the workspace because {}", obstacle.reason)
        }
        (Some(_), None) => "the scheduled drift check is overdue".to_owned(),
    };
    Some(("too_old", why))
}

pub(crate) fn age(elapsed: TimeDelta) -> String {
    match elapsed.num_minutes() {
        ..=1 => "moments ago".to_owned(),
        minutes @ 2..120 => format!("{minutes} minutes ago"),
        120..2_880 => format!("{} hours ago", elapsed.num_hours()),
        _ => format!("{} days ago", elapsed.num_days()),
    }
}
