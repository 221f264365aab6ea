//! Whether a repair may start, and whether its plan is applied without a user. Every reason is a clause without values.

use std::collections::BTreeSet;

use chrono::{DateTime, Utc};

use super::paths::{AttributePath, is_type_pattern};
use super::{DriftRepair, DriftRepairRule, DriftRepairRun, DriftRepairStop, NewDriftRepairRule};
use crate::delivery::drift::DriftFinding;
use crate::delivery::runs::RunStatus;
use crate::formats::ids::SourceUploadId;
use crate::formats::plans::{DriftType, Restoration, RestoredAttribute};
use crate::formats::text::{is_line, matches_wildcard};

const NAME_CHARS_MAX: usize = 100;
/// Resource types of one rule, and its attribute paths.
const ENTRIES_MAX: usize = 100;
const ENTRY_CHARS_MAX: usize = 200;
const REASONS_MAX: usize = 10;
/// Automatic repairs of one attribute within 24 hours. Finding it drifted again is its second return.
const REPAIRS_MAX: usize = 2;
const NOT_APPLIED: &str = "the cloud matches the state: the differences come from code or inputs that are not \
                           applied, or from a failed apply, and need a normal apply";

/// Everything about a workspace that decides whether it is repaired.
#[derive(Default)]
pub(super) struct Facts {
    pub(super) is_helm: bool,
    /// Why the workspace cannot take a run at once.
    pub(super) obstacle: Option<String>,
    /// Whether the report counts a resource.
    pub(super) has_drift: bool,
    /// Whether it counts a modified or deleted one.
    pub(super) has_outside_change: bool,
    /// Whether the report is stale or lists only some resources.
    pub(super) is_report_doubtful: bool,
    /// Whether the check planned the applied code. It plans the tip of the branch, and what newer commits change is no
    /// part of a repair.
    pub(super) is_same_code: bool,
    pub(super) findings: Vec<DriftFinding>,
    pub(super) applied: Option<Applied>,
    pub(super) last: Option<LastRepair>,
    /// The drift of each repair that a rule started, and that was applied in the last 24 hours and since the last resume.
    pub(super) repaired: Vec<Vec<RestoredAttribute>>,
    pub(super) stop: Option<DriftRepairStop>,
    pub(super) resumed_at: Option<DateTime<Utc>>,
}

/// The code of the last successful apply of the whole workspace.
pub(super) struct Applied {
    pub(super) branch: String,
    /// `None` for an upload.
    pub(super) commit: Option<String>,
    pub(super) upload: Option<SourceUploadId>,
    pub(super) upload_sha256: Option<String>,
    /// Why this code alone may not describe what is deployed.
    pub(super) caveat: Option<&'static str>,
}

pub(super) struct LastRepair {
    pub(super) run: DriftRepairRun,
    /// The drift that it was started for.
    pub(super) drift: Vec<RestoredAttribute>,
    /// Why its plan was not approved automatically.
    pub(super) reasons: Vec<String>,
}

/// The invalid field of a new rule, and why. The selector checks itself.
pub(super) fn check(new: &NewDriftRepairRule) -> Result<(), (&'static str, String)> {
    if !is_line(&new.name, NAME_CHARS_MAX) {
        return Err(("name", format!("must be one line of 1 to {NAME_CHARS_MAX} characters")));
    }
    for (field, entries) in [("resource_types", &new.resource_types), ("attributes", &new.attributes)] {
        if !(1..=ENTRIES_MAX).contains(&entries.len())
            || !entries.iter().all(|one| is_line(one, ENTRY_CHARS_MAX))
        {
            return Err((
                field,
                format!("must have 1 to {ENTRIES_MAX} entries of 1 to {ENTRY_CHARS_MAX} characters"),
            ));
        }
    }
    if let Some(kind) = new.resource_types.iter().find(|kind| !is_type_pattern(kind)) {
        return Err((
            "resource_types",
            format!("{kind} is not a resource type such as aws_sqs_queue or aws_*"),
        ));
    }
    match new.attributes.iter().find(|path| AttributePath::parse(path).is_none()) {
        Some(path) => Err((
            "attributes",
            format!(
                r#"{path} is not a path such as tags, tags.team, tags["example.com/team"] or rule[*].days"#
            ),
        )),
        None => Ok(()),
    }
}

impl Facts {
    /// The repair that has not ended.
    pub(super) fn running(&self) -> Option<&LastRepair> {
        self.last.as_ref().filter(|last| last.run.completed_at.is_none())
    }

    /// The code that a repair would plan now, or why none can start.
    pub(super) fn startable(&self) -> Result<&Applied, &str> {
        if !self.has_drift {
            return Err("the drift report lists nothing that an apply would revert");
        }
        if !self.has_outside_change {
            return Err(NOT_APPLIED);
        }
        let applied = self
            .applied
            .as_ref()
            .ok_or("no applied commit is known, so only a normal apply can revert drift")?;
        self.obstacle.as_deref().map_or(Ok(applied), Err)
    }

    /// The attributes that were changed outside Terraform.
    pub(super) fn drift(&self) -> Vec<RestoredAttribute> {
        let modified = self.findings.iter().filter(|finding| finding.drift_type == DriftType::Modified);
        let attributes = modified.flat_map(|finding| {
            finding.attributes.iter().map(|path| RestoredAttribute {
                address: finding.address.clone(),
                resource_type: finding.kind.clone(),
                path: path.clone(),
            })
        });
        attributes.collect()
    }

    /// Names an attribute whose drift has returned for the second time.
    pub(super) fn returning(&self) -> Option<String> {
        let repairs_of = |now: &RestoredAttribute| {
            self.repaired.iter().filter(|drift| drift.iter().any(|earlier| is_same(earlier, now))).count()
        };
        let RestoredAttribute { address, path, .. } =
            self.drift().into_iter().find(|now| repairs_of(now) >= REPAIRS_MAX)?;
        Some(format!("{path} of {address} drifted again after {REPAIRS_MAX} repairs in 24 hours"))
    }

    /// Whether the last repair did not succeed, and another would only repeat it.
    fn is_held_back(&self) -> bool {
        let Some(LastRepair { run, drift: earlier, .. }) = &self.last else { return false };
        if self.resumed_at >= run.completed_at {
            return false;
        }
        let is_left = |now: &RestoredAttribute| {
            earlier.iter().any(|one| is_same(one, now))
                && self
                    .findings
                    .iter()
                    .any(|one| one.address == now.address && one.detected_at <= run.created_at)
        };
        let drift = self.drift();
        if run.is_empty {
            // Another repair would leave that drift alone too, and can still revert the rest.
            !drift.is_empty() && drift.iter().all(is_left)
        } else {
            run.status != RunStatus::Applied && drift.iter().any(is_left)
        }
    }

    /// Why these rules of the workspace start no repair. Empty if they do.
    pub(super) fn refusals(&self, rules: &[DriftRepairRule]) -> Vec<String> {
        if self.is_helm {
            return vec!["Helm workspaces are not repaired automatically".to_owned()];
        }
        if self.has_drift && !self.has_outside_change {
            return vec![NOT_APPLIED.to_owned()];
        }
        let general = [
            self.stop.as_ref().map(|_| "automatic repair is stopped"),
            self.startable().err(),
            self.applied.as_ref().and_then(|applied| applied.caveat),
            self.applied
                .as_ref()
                .and_then(|applied| applied.upload)
                .map(|_| "uploaded code is never applied automatically"),
            self.is_report_doubtful.then_some("the drift report is stale or incomplete"),
            self.is_held_back().then_some("the last repair of this drift did not revert it"),
        ];
        let mut reasons = Vec::from_iter(general.into_iter().flatten().map(str::to_owned));
        for DriftFinding { address, drift_type, planned_action, attributes, .. } in &self.findings {
            let why = match drift_type {
                DriftType::Deleted => "was deleted",
                DriftType::Modified if planned_action != "update" => "cannot be restored in place",
                DriftType::Modified if attributes.is_empty() => "has drift in attributes that are not known",
                DriftType::Tolerated if self.is_same_code && planned_action == "update" => {
                    "would be updated too, because it depends on a resource that the repair changes, for example \
                     through a data source. No rule can confirm its new value, so a user must review the repair"
                }
                DriftType::Mismatch | DriftType::Tolerated
                    if self.is_same_code && planned_action != "no_op" =>
                {
                    "would change too"
                }
                DriftType::Modified | DriftType::Mismatch | DriftType::Tolerated => continue,
            };
            reasons.push(format!("{address} {why}"));
        }
        reasons.extend(uncovered(rules, &self.drift()));
        reasons.truncate(REASONS_MAX);
        reasons
    }

    /// The repair part of the drift report.
    pub(super) fn view(&self, rules: &[DriftRepairRule]) -> DriftRepair {
        let reasons = match self.running() {
            Some(running) => running.reasons.clone(),
            None if rules.is_empty() || !self.has_drift => Vec::new(),
            None => self.refusals(rules),
        };
        DriftRepair {
            commit_sha: self.applied.as_ref().and_then(|applied| applied.commit.clone()),
            upload_sha256: self.applied.as_ref().and_then(|applied| applied.upload_sha256.clone()),
            unavailable_reason: self.startable().err().map(str::to_owned),
            warning: self.applied.as_ref().and_then(|applied| applied.caveat).map(str::to_owned),
            rules: rules.iter().map(|rule| rule.name.clone()).collect(),
            reasons,
            stopped: self.stop.clone(),
            can_resume: self.stop.is_some() || (!rules.is_empty() && !self.is_helm && self.is_held_back()),
            last_run: self.last.as_ref().map(|last| last.run.clone()),
        }
    }
}

/// Why the plan of a repair that was started for `drift` needs a user. Empty if it only restores what the rules allow.
pub(super) fn objections(
    rules: &[DriftRepairRule],
    drift: &[RestoredAttribute],
    plan: Option<&Restoration>,
) -> Vec<String> {
    let Some(plan) = plan else {
        return vec!["the executor did not report what the plan restores; it may be too old".to_owned()];
    };
    let mut reasons = plan.objections.clone();
    reasons.extend(uncovered(rules, &plan.restored));
    // A newer commit may have adopted that change, so that the check did not count it.
    let unreported =
        plan.restored.iter().filter(|one| drift.iter().all(|found| found.address != one.address));
    let unreported: BTreeSet<&str> = unreported.map(|one| one.address.as_str()).collect();
    reasons.extend(unreported.into_iter().map(|address| format!("{address} was not in the drift report")));
    if reasons.is_empty() && plan.restored.is_empty() {
        reasons.push("the plan restores no attribute".to_owned());
    }
    reasons.truncate(REASONS_MAX);
    reasons
}

/// The names of the rules that allow these attributes, as one text.
pub(super) fn names(rules: &[DriftRepairRule], attributes: &[RestoredAttribute]) -> String {
    let used = attributes.iter().filter_map(|one| allowing(rules, one)).map(|rule| rule.name.as_str());
    Vec::from_iter(used.collect::<BTreeSet<_>>()).join(", ")
}

fn uncovered(rules: &[DriftRepairRule], attributes: &[RestoredAttribute]) -> Vec<String> {
    let mut named: Vec<&RestoredAttribute> = Vec::new();
    for one in attributes.iter().filter(|one| allowing(rules, one).is_none()) {
        if named.len() < REASONS_MAX && !named.iter().any(|earlier| is_same(earlier, one)) {
            named.push(one);
        }
    }
    named.iter().map(|one| format!("no rule allows {} of {}", one.path, one.address)).collect()
}

fn allowing<'a>(rules: &'a [DriftRepairRule], attribute: &RestoredAttribute) -> Option<&'a DriftRepairRule> {
    let path = AttributePath::parse(&attribute.path)?;
    rules.iter().find(|rule| {
        rule.resource_types.iter().any(|pattern| matches_wildcard(pattern, &attribute.resource_type))
            && rule
                .attributes
                .iter()
                .filter_map(|text| AttributePath::parse(text))
                .any(|allowed| allowed.includes(&path))
    })
}

fn is_same(one: &RestoredAttribute, other: &RestoredAttribute) -> bool {
    let paths = || AttributePath::parse(&one.path).zip(AttributePath::parse(&other.path));
    one.address == other.address
        && paths().is_some_and(|(one, other)| one.includes(&other) || other.includes(&one))
}
