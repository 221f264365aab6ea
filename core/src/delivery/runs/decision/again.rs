//! The decision about a plan that is already approved: could its approver still approve it, on today's facts?

use serde::{Deserialize, Serialize};

use super::{Approver, Ballot, Change, Facts, Objection, Revision, Undoing, findings, limits, stops};
use crate::formats::ids::ApiKeyId;
use crate::formats::notices::{PLACEMENT_CHANGED, SHARED_OUTPUTS_CHANGED, VARIABLES_CHANGED};
use crate::platform::access::Actor;
use crate::targets::cloud_accounts::aws::LOGIN_MINUTES_TO_BEGIN;

/// The codes of the notices about inputs that have changed since a plan.
pub(crate) const CHANGED_INPUTS: [&str; 3] = [VARIABLES_CHANGED, SHARED_OUTPUTS_CHANGED, PLACEMENT_CHANGED];

/// What a run stores about its approval, in the column `approval`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Grounds {
    #[serde(flatten)]
    pub(crate) approver: ApproverKind,
    /// The [`occasion`] of each objection that existed at the approval.
    pub(crate) seen: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "by", rename_all = "snake_case")]
pub(crate) enum ApproverKind {
    /// Users, also through a carry-over. `key` is an API key without an owner, which leaves no vote.
    Users {
        key: Option<ApiKeyId>,
    },
    /// The rule or schedule in the column `automatic_approval`.
    Automatic,
    Order {
        checks_losses: bool,
    },
    NoChanges,
}

/// An approval as it stands now.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Standing<'a> {
    /// The original approver with today's votes or limits, or why it can no longer approve anything.
    pub(crate) approver: Result<Approver<'a>, &'a str>,
    /// `None` if the approval did not record them.
    pub(crate) seen: Option<&'a [String]>,
    pub(crate) is_same_plan: bool,
    /// A time window, a freeze or a pause has held the apply.
    pub(crate) was_held: bool,
}

/// A user whose votes meet every rule. What stops this user stops every apply.
pub(crate) const ANY_USER: Ballot<'static> = Ballot {
    actor: &Actor::System,
    traceparent: None,
    comment: None,
    seen: None,
    break_glass: None,
    counted: Some(&[]),
};

impl Grounds {
    pub(super) fn of(facts: &Facts, approver: Approver<'_>) -> Self {
        let approver = match approver {
            Approver::User(Ballot { actor: Actor::Key { id, owner: None, .. }, .. }) => {
                ApproverKind::Users { key: Some(*id) }
            }
            Approver::User(_) | Approver::CarryOver { .. } => ApproverKind::Users { key: None },
            Approver::Rule(_) | Approver::Repair { .. } | Approver::Schedule { .. } => {
                ApproverKind::Automatic
            }
            Approver::Order { checks_losses } => ApproverKind::Order { checks_losses },
            Approver::NoChanges => ApproverKind::NoChanges,
        };
        Self { approver, seen: with_changes(facts).iter().filter_map(occasion).collect() }
    }
}

/// Every objection that keeps an approved apply from beginning. A closed window is none: the apply waits for it.
pub(crate) fn decide_again(facts: &Facts, standing: Standing<'_>) -> Vec<Objection> {
    let Standing { approver, seen, is_same_plan, was_held } = standing;
    let is_new =
        |one: &Objection| seen.zip(occasion(one)).is_some_and(|(seen, occasion)| !seen.contains(&occasion));
    let mut found = Vec::from_iter((!is_same_plan).then_some(Objection::OtherPlan));
    found.extend(with_changes(facts));
    found.extend(match approver {
        Ok(approver) => limits::exceeded(facts, approver),
        Err(why) => vec![Objection::Lapsed(why.to_owned())],
    });
    found.retain(|one| match one {
        Objection::Window(_) => false,
        // A destroy that was approved before the dependent's began is not undone by it.
        Objection::DependentFirst(_) => false,
        Objection::ShortLogin(login) => login.minutes_left < LOGIN_MINUTES_TO_BEGIN,
        // `Changed` describes these more exactly.
        Objection::Code(Revision::Outdated) => false,
        Objection::Doubt(code) if CHANGED_INPUTS.contains(&code.as_str()) => false,
        Objection::Changed(Change::Input(_)) => is_new(one),
        // Two quick merges apply in order.
        Objection::Changed(Change::Code(_)) => was_held && is_new(one),
        _ if stops(one, facts, Approver::User(ANY_USER)) => true,
        _ => approver.is_ok_and(|approver| {
            stops(one, facts, approver) || (matches!(approver, Approver::User(_)) && is_new(one))
        }),
    });
    found
}

fn with_changes(facts: &Facts) -> Vec<Objection> {
    let mut found = findings(facts);
    found.extend(facts.changes.iter().cloned().map(Objection::Changed));
    found
}

/// Identifies an objection that a user can overrule, and that can appear after an approval. The result is stored.
fn occasion(objection: &Objection) -> Option<String> {
    use Objection as O;
    let subject = match objection {
        O::Changed(Change::Input(what) | Change::Code(what)) | O::Doubt(what) => what.clone(),
        O::Undoes(Undoing::Deployment { run, .. } | Undoing::Rejection { run }) | O::Upstream { run, .. } => {
            run.to_string()
        }
        O::NoBaseline { retargeted } => (*retargeted)?.to_string(),
        O::Code(revision) => (*revision == Revision::OtherBranch).then(String::new)?,
        O::StackRemoved { is_kept } => is_kept.to_string(),
        O::StarterLostAccess => String::new(),
        // These stop every user, or the votes are counted against them.
        O::UploadsDisallowed(_) | O::MockOutputs | O::Locked(_) | O::Blocked(_) | O::Expired => return None,
        O::OtherPlan | O::Stale { .. } | O::SavedPlan(_) | O::DependentFirst(_) | O::Lapsed(_) => {
            return None;
        }
        O::GateClosed { .. } | O::ShortLogin(_) | O::ApprovalRule(_) | O::Window(_) => return None,
        O::MissingApprovals { .. } | O::Limit(_) | O::HasChanges | O::LosesData => return None,
        O::ProtectedInstance(_) => return None,
        // These are properties of the plan, or concern only automation.
        O::GateFindings(_) | O::Notice(_) | O::Unclassified(_) | O::Command(_) | O::Caution(_) => {
            return None;
        }
        O::UnknownProvider(_) | O::Undoes(Undoing::OutsideChange(_)) | O::Drift => return None,
        O::GuessedEnvironment | O::Request(_) | O::Unknown(_) => return None,
    };
    Some(format!("{}:{subject}", objection.code()))
}
