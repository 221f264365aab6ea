//! What can speak against an apply: the code, the wording and the remedy of each objection.

use std::fmt;

use super::outside_changes::OutsideChange;
use super::{Change, Deviation, Login, Revision};
use crate::delivery::approval_rules::windows::ClosedWindow;
use crate::formats::actions::{Action, InstanceAction, Subject};
use crate::formats::effects::{ApplyCommand, Caution};
use crate::formats::gates::{GateResult, Refused, Verdict};
use crate::formats::ids::RunId;
use crate::targets::cloud_accounts::aws::LOGIN_MINUTES_TO_APPROVE;
use crate::targets::workspaces::Locked;

/// Displayed as a clause without the plan's values.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Objection {
    UploadsDisallowed(String),
    MockOutputs,
    Locked(Locked),
    Blocked(String),
    Expired,
    /// The approval is for another plan.
    OtherPlan,
    Stale {
        planned: String,
        now: String,
    },
    SavedPlan(String),
    /// This workspace needs the outputs until its own destroy has ended.
    DependentFirst(String),
    /// A destroy of this catalog instance, as `UNIT/NAME`.
    ProtectedInstance(String),
    GateClosed {
        refused: Refused,
        is_overridable: bool,
    },
    /// The apply could outlive its AWS credentials.
    ShortLogin(Login),
    ApprovalRule(String),
    Window(ClosedWindow),
    MissingApprovals {
        rule: String,
        missing: String,
    },
    /// A gate in warn mode lets a user approve what it would block.
    GateFindings(GateResult),
    Doubt(String),
    Notice(String),
    Unclassified(&'static str),
    Command(ApplyCommand),
    Caution(Caution),
    UnknownProvider(String),
    Undoes(Undoing),
    /// Nothing shows that the state matches the code, so a change made elsewhere would go unnoticed.
    NoBaseline {
        /// The last apply before the workspace's source or target changed.
        retargeted: Option<RunId>,
    },
    Upstream {
        workspace: String,
        run: RunId,
        deviation: Deviation,
    },
    /// Someone may be handling an incident.
    Drift,
    GuessedEnvironment,
    /// The code is not the head of the tracked branch.
    Code(Revision),
    /// The run has a command, variables or options that a push would not give it.
    Request(String),
    StarterLostAccess,
    /// A limit of the approving rule.
    Limit(String),
    /// A fact that is missing.
    Unknown(&'static str),
    HasChanges,
    LosesData,
    /// The plan destroys a removed stack, and no user has chosen that.
    StackRemoved {
        is_kept: bool,
    },
    /// The plan became outdated after its approval.
    Changed(Change),
    /// Why the approver could no longer approve anything here.
    Lapsed(String),
}

/// A user's decision that the plan may reverse.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Undoing {
    Deployment { run: RunId, deviation: Deviation },
    Rejection { run: RunId },
    OutsideChange(Box<OutsideChange>),
}

impl Objection {
    /// Stable, for clients.
    pub(crate) fn code(&self) -> &'static str {
        match self {
            Self::UploadsDisallowed(_) => "uploads_disallowed",
            Self::MockOutputs => "mock_outputs",
            Self::Locked(_) => "locked",
            Self::Blocked(_) => "blocked",
            Self::Expired => "expired",
            Self::OtherPlan => "other_plan",
            Self::Stale { .. } => "stale",
            Self::SavedPlan(_) => "saved_plan",
            Self::DependentFirst(_) => "dependent_first",
            Self::ProtectedInstance(_) => "protected_instance",
            Self::GateClosed { .. } => "gate_closed",
            Self::ShortLogin(_) => "short_login",
            Self::ApprovalRule(_) => "approval_rule",
            Self::Window(_) => "window",
            Self::MissingApprovals { .. } => "missing_approvals",
            Self::GateFindings(_) => "gate_findings",
            Self::Doubt(_) => "doubt",
            Self::Notice(_) => "notice",
            Self::Unclassified(_) => "unclassified",
            Self::Command(_) => "command",
            Self::Caution(_) => "caution",
            Self::UnknownProvider(_) => "unknown_provider",
            Self::Undoes(Undoing::Deployment { .. }) => "undoes_deployment",
            Self::Undoes(Undoing::Rejection { .. }) => "rejected_change",
            Self::Undoes(Undoing::OutsideChange(_)) => "outside_change",
            Self::NoBaseline { .. } => "no_baseline",
            Self::Upstream { .. } => "upstream",
            Self::Drift => "drift",
            Self::GuessedEnvironment => "guessed_environment",
            Self::Code(_) => "code",
            Self::Request(_) => "request",
            Self::StarterLostAccess => "starter_lost_access",
            Self::Limit(_) => "limit",
            Self::Unknown(_) => "unknown",
            Self::HasChanges => "has_changes",
            Self::LosesData => "loses_data",
            Self::StackRemoved { .. } => "stack_removed",
            Self::Changed(_) => "changed",
            Self::Lapsed(_) => "lapsed",
        }
    }

    /// What resolves it, if a command does.
    pub(crate) fn action(&self) -> Option<Action> {
        Some(match self {
            Self::Locked(_) => Action::Unlock,
            Self::Blocked(_) => Action::Unblock,
            Self::ProtectedInstance(path) => {
                let (unit, name) = path.split_once('/')?;
                Action::ChangeInstance {
                    instance: name.into(),
                    business_unit: Some(unit.into()),
                    operations: vec![InstanceAction::Edit],
                    arguments: vec!["--unprotect".into()],
                }
            }
            Self::Notice(code) => Action::AcceptNotice { code: code.clone() },
            Self::GuessedEnvironment => Action::ConfirmEnvironment { is_proposed: false },
            Self::UploadsDisallowed(_) => Action::setting("uploads", "apply"),
            _ => return None,
        })
    }

    /// [`Self::advice`] with the command of [`Self::action`].
    pub(crate) fn remedy(&self, subject: &Subject) -> Option<String> {
        let advice = self.advice()?;
        Some(self.action().map(|action| action.remedy(&advice, subject)).unwrap_or(advice))
    }

    /// What resolves it, other than a user's review.
    pub(crate) fn advice(&self) -> Option<String> {
        let waive = |kind: &str, attribute: Option<&str>| {
            let entry = attribute.map_or_else(|| kind.to_owned(), |path| format!("{kind}:{path}"));
            format!("An auto-apply rule needs `--waive '{entry}'` for this.")
        };
        Some(match self {
            Self::Expired | Self::Stale { .. } | Self::GateClosed { .. } | Self::Doubt(_) => {
                "Cancel this run and start a new one.".into()
            }
            Self::MockOutputs => "Apply the upstream units, and start a new run.".into(),
            Self::Locked(_) => "Unlock the workspace.".into(),
            Self::Blocked(_) => "Check the state, and unblock the workspace.".into(),
            Self::DependentFirst(_) => "Approve or cancel that destroy first.".into(),
            Self::ProtectedInstance(_) => "Its owner can remove the protection.".into(),
            Self::ShortLogin(_) => {
                "Sign in to AWS and run `plumb init` again, or give the account roles with `plumb account aws update`.".into()
            }
            Self::OtherPlan => "Review the plan again.".into(),
            Self::ApprovalRule(_) | Self::MissingApprovals { .. } => {
                "Get the approvals that the rule requires.".into()
            }
            Self::Notice(_) => "An admin can accept it for the workspace.".into(),
            Self::Command(command) => waive(&command.resource_type, command.attribute.as_deref()),
            Self::Caution(caution) => waive(&caution.resource_type, caution.attribute.as_deref()),
            Self::UnknownProvider(kind) => waive(kind, None),
            Self::GuessedEnvironment => "An admin can confirm the workspace's environment.".into(),
            // The clause names the remedy.
            Self::UploadsDisallowed(_) | Self::SavedPlan(_) | Self::Window(_) => return None,
            Self::GateFindings(_) | Self::Unclassified(_) | Self::Undoes(_) | Self::Upstream { .. } => {
                return None;
            }
            Self::Drift | Self::Code(_) | Self::Request(_) | Self::StarterLostAccess => return None,
            Self::Limit(_) | Self::Unknown(_) | Self::HasChanges | Self::LosesData => return None,
            Self::StackRemoved { .. } | Self::Changed(_) | Self::Lapsed(_) => return None,
            Self::NoBaseline { .. } => return None,
        })
    }
}

impl fmt::Display for Objection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UploadsDisallowed(text) | Self::Request(text) | Self::Limit(text) => f.write_str(text),
            Self::Unclassified(text) => f.write_str(text),
            Self::MockOutputs => f.write_str("the plan uses mock outputs"),
            Self::Locked(_) => f.write_str("the workspace is locked"),
            Self::Blocked(_) => f.write_str("the workspace is blocked"),
            Self::Expired => f.write_str("the plan has expired"),
            Self::OtherPlan => f.write_str("the approval is for another plan"),
            Self::Stale { .. } => f.write_str("the state changed after the plan started"),
            Self::SavedPlan(obstacle) => write!(f, "the run is a saved plan, and {obstacle}"),
            Self::ProtectedInstance(name) => write!(f, "it would destroy the protected instance {name}"),
            Self::DependentFirst(name) => {
                write!(f, "the destroy of the dependent workspace {name} has not ended")
            }
            Self::GateClosed { refused, .. } => {
                write!(f, "the {} gate changed after the plan started", refused.gate)
            }
            Self::ShortLogin(Login { account_id, .. }) => {
                write!(
                    f,
                    "the login of AWS account {account_id} has less than {LOGIN_MINUTES_TO_APPROVE} minutes left"
                )
            }
            Self::ApprovalRule(name) => write!(f, "approval rule \"{name}\" applies"),
            Self::Window(closed) => closed.fmt(f),
            Self::MissingApprovals { rule, missing } => write!(f, "approval rule \"{rule}\": {missing}"),
            Self::GateFindings(result) if result.verdict == Verdict::Broken => {
                write!(f, "the {} gate did not complete its check", result.gate)
            }
            Self::GateFindings(result) => write!(f, "the {} gate has {}", result.gate, result.describe()),
            Self::Doubt(code) => write!(f, "the plan is in doubt ({})", code.replace('_', " ")),
            Self::Notice(code) => write!(f, "the plan has a notice to review ({})", code.replace('_', " ")),
            Self::Command(command) => write!(f, "the apply runs a command: {}", command.source),
            Self::Caution(Caution { address, summary, attribute, .. }) => match attribute {
                Some(path) => write!(f, "{address} {summary} ({path})"),
                None => write!(f, "{address} {summary}"),
            },
            Self::UnknownProvider(kind) => write!(f, "Plumbline cannot assess changes to {kind}"),
            Self::Undoes(Undoing::Deployment { run, deviation }) => {
                write!(f, "the plan may undo run {run}, which {deviation}")
            }
            Self::Undoes(Undoing::Rejection { run }) => {
                write!(f, "the plan may repeat a change of run {run}, which a user rejected")
            }
            Self::Undoes(Undoing::OutsideChange(change)) => write!(f, "the plan may undo {change}"),
            Self::NoBaseline { retargeted: None } => f.write_str(
                "no apply or plan without changes has shown yet that the existing state matches the code",
            ),
            Self::NoBaseline { retargeted: Some(_) } => {
                f.write_str("the workspace's source or target changed after its last apply")
            }
            Self::Upstream { workspace, deviation, .. } => {
                write!(f, "a run in upstream workspace {workspace} {deviation}")
            }
            Self::Drift => f.write_str("resources were changed outside of Plumbline"),
            Self::GuessedEnvironment => f.write_str("the workspace's environment is a guess"),
            Self::Code(revision) => f.write_str(match revision {
                Revision::Outdated => "the branch has a newer commit",
                Revision::Head | Revision::Unknown => "the commit may not be the head of the branch",
                Revision::OtherBranch => "the run does not use the tracked branch",
                Revision::PullRequest => "the run applies a pull request",
                Revision::Promotion => "the run is a promotion",
                Revision::Repeated => "the run repeats the commit of an earlier run",
                Revision::Uploaded => "the run uses uploaded code",
            }),
            Self::StarterLostAccess => {
                f.write_str("the user or API key that started the run can no longer apply here")
            }
            Self::Unknown(fact) => write!(f, "it is not known {fact}"),
            Self::HasChanges => f.write_str("the plan has changes"),
            Self::LosesData => f.write_str("the plan destroys data"),
            Self::StackRemoved { is_kept: true } => {
                f.write_str("a user chose to keep the resources of this removed stack")
            }
            Self::StackRemoved { is_kept: false } => {
                f.write_str("the stack was removed, and no user has chosen to destroy its resources")
            }
            Self::Changed(Change::Input(text) | Change::Code(text)) | Self::Lapsed(text) => f.write_str(text),
        }
    }
}

impl fmt::Display for Deviation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::OtherBranch => "applied another branch",
            Self::PullRequest => "applied a pull request that is not merged",
            Self::Upload => "applied uploaded code",
            Self::Variables => "applied one-off variables",
            Self::EarlierCommit => "went back to an earlier commit",
            Self::LaterCommit => "applied a later commit",
            Self::Destroyed => "destroyed resources",
            Self::DestroyedOnSchedule => "destroyed resources on a schedule",
            Self::OtherSettings => "was applied before the workspace's source or target changed",
            Self::FailedHook => "failed a check after its apply",
        })
    }
}
