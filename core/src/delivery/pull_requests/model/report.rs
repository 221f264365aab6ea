//! What the comment and the commit statuses are rendered from, as plain data.

use chrono::{DateTime, Utc};
use serde::Deserialize;
use serde_json::Value;

use super::{
    Listed, Proposal, ProposalKind, PullRequest, PullRequestWorkspace, RemovalChoice, UnplannedDirectory,
};
use crate::delivery::pull_requests::omissions::Omission;
use crate::delivery::pull_requests::rules;
use crate::delivery::repositories::ApplyMode;
use crate::delivery::runs::decision::{History, Objection};
use crate::delivery::runs::{EndReason, Run};
use crate::formats::effects::Effects;
use crate::formats::ids::{RunId, UserId};
use crate::formats::notices::MERGE_CONFLICT;
use crate::formats::plans::PlanChange;

/// How much of a plan a comment shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Detail {
    /// A public repository: no addresses, error messages or reasons.
    Counts,
    Addresses,
    /// Addresses and redacted attribute values.
    Diffs,
}

/// Everything that the comment and the commit statuses are rendered from.
#[derive(Clone, Debug)]
pub(crate) struct Report {
    pub(crate) unit_slug: String,
    pub(crate) public_url: String,
    /// Its `workspaces` are in `rows`.
    pub(crate) pull: PullRequest,
    /// The commit of the pull request in a GitHub merge queue.
    pub(crate) queue_commit_sha: Option<String>,
    /// False between a merge and the sync that starts its runs.
    pub(crate) is_landed: bool,
    /// Whether it was merged or closed with a head or target that no sync had examined.
    pub(crate) is_unplanned: bool,
    pub(crate) leftovers: Vec<Leftover>,
    /// Whether any opted-in workspace of the repository applies before merging.
    pub(crate) has_before_merge: bool,
    pub(crate) detail: Detail,
    pub(crate) rows: Vec<ReportRow>,
    /// The other listed runs that still matter, each as the `apply` of a row.
    pub(crate) related: Vec<ReportRow>,
    /// What the forge has against an apply before the merge. Read only if that is the next step.
    pub(crate) forge_obstacles: Vec<String>,
    /// Precedes the number in a reference to a pull request.
    pub(crate) reference_sign: char,
    pub(crate) follow_ups: Vec<FollowUp>,
    /// Names the plans that can be approved now; `None` if there are none.
    pub(crate) code: Option<String>,
    /// Replies to the latest commands as login and plain text, oldest first.
    pub(crate) replies: Vec<(String, String)>,
    pub(crate) unplanned: Vec<UnplannedDirectory>,
    pub(crate) import_warnings: Vec<crate::targets::changes::ImportWarning>,
    /// Names of the workspaces that lost their approvals and have none since, each with the reason.
    pub(crate) dropped_approvals: Vec<(String, String)>,
    pub(crate) automation: Automation,
}

/// What the repository has opted in to.
#[derive(Clone, Debug, Default)]
pub(crate) struct Automation {
    /// Set while reviews count as approvals.
    pub(crate) reviews_since: Option<DateTime<Utc>>,
    pub(crate) merges: bool,
    pub(crate) required_checks_only: bool,
    pub(crate) atlantis_commands: bool,
    /// Why the last automatic merge of this head did not happen.
    pub(crate) merge_refusal: Option<String>,
}

impl Report {
    /// A reference that the forge links to another pull request of the repository.
    pub(crate) fn reference(&self, number: i64) -> String {
        format!("{}{number}", self.reference_sign)
    }

    /// Whether a change was applied from the pull request, and waits for a revert.
    pub(crate) fn awaits_revert(&self) -> bool {
        !self.leftovers.is_empty()
            || self.rows.iter().any(|row| matches!(row.revert, Some(Revert::Outstanding(_))))
    }

    /// The Atlantis configuration file, if the pull request makes it invalid.
    pub(crate) fn invalid_file(&self) -> Option<&str> {
        self.unplanned.iter().find(|one| one.is_atlantis_file()).map(|one| one.directory.as_str())
    }

    /// The number of changed directories that need a plan and cannot have one yet.
    pub(crate) fn unchecked(&self) -> usize {
        let needed = self.unplanned.iter().filter(|one| one.ignored_by.is_none());
        needed.map(|one| &one.directory).collect::<std::collections::BTreeSet<_>>().len()
    }
}

/// The result of an apply whose pull request was then closed or unlocked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Revert {
    /// The change is still deployed. The run follows the target branch.
    Outstanding(Option<RunId>),
    /// This run has replaced the change.
    Done(RunId),
}

/// A workspace that a pull request no longer affects, but whose applied change is still deployed.
#[derive(Clone, Debug)]
pub(crate) struct Leftover {
    pub(crate) name: String,
    /// `None` while the pull request holds the workspace.
    pub(crate) revert: Option<Revert>,
}

/// Outputs that a plan deletes, and the workspaces that may read them. Only a removed stack can have no `names`.
#[derive(Clone, Debug)]
pub(crate) struct RemovedOutputs {
    pub(crate) names: Vec<String>,
    pub(crate) dependents: Vec<Dependent>,
}

/// A workspace that depends on another, or may read its outputs.
#[derive(Clone, Debug)]
pub(crate) struct Dependent {
    pub(crate) name: String,
    /// Whether the pull request changes it too.
    pub(crate) is_affected: bool,
}

/// A workspace that is planned again because the pull request changes outputs upstream of it.
#[derive(Clone, Debug)]
pub(crate) struct FollowUp {
    pub(crate) name: String,
    pub(crate) progress: FollowUpProgress,
}

#[derive(Clone, Debug)]
pub(crate) enum FollowUpProgress {
    /// The outputs are not applied yet.
    Expected,
    /// The outputs are applied, and the run is about to be created.
    Queued,
    /// The run that the outputs caused, or the one that took its place.
    Started(Box<Run>),
}

/// An approved run of another change that waits for a time window, a freeze or a pause.
#[derive(Clone, Copy, Debug)]
pub(crate) struct HeldApply {
    pub(crate) run_id: RunId,
    /// The pull request that it applies.
    pub(crate) number: Option<i64>,
    /// Whether the run of this pull request's merge takes its place.
    pub(crate) is_replaced_by_merge: bool,
}

/// One workspace of a report.
#[derive(Clone, Debug)]
pub(crate) struct ReportRow {
    pub(crate) workspace: PullRequestWorkspace,
    /// Whether another workspace of the business unit has its name.
    pub(crate) has_namesake: bool,
    pub(crate) plan: Option<Run>,
    pub(crate) apply: Option<Run>,
    pub(crate) proposal: Option<Proposal>,
    /// Whether the stack is removed, and no user has chosen to destroy or to keep its resources.
    pub(crate) needs_choice: bool,
    /// Whether the plan is the destroy plan of a stack that stays.
    pub(crate) is_preview: bool,
    /// The number of another pull request that holds the workspace, while this one is open or its run waits.
    pub(crate) held_by: Option<i64>,
    /// Set while the pull request is open.
    pub(crate) held_apply: Option<HeldApply>,
    /// What no run applies of a merged pull request's plan.
    pub(crate) omission: Omission,
    /// Whether the current run was refused because the target branch has changed its inputs.
    pub(crate) has_outdated_base: bool,
    /// Whether the plan failed only for lack of outputs that this pull request changes upstream.
    pub(crate) is_deferred: bool,
    pub(crate) removed_outputs: Option<RemovedOutputs>,
    pub(crate) revert: Option<Revert>,
    /// Set in a row of [`Report::related`].
    pub(crate) listed: Option<Listed>,
    /// The pull request's own plan or apply, if the current run does not show its change.
    pub(crate) record: Option<Run>,
    /// The last run of a later change that took over, with the number of its pull request.
    pub(crate) later: Option<(Run, Option<i64>)>,
    /// The other listed applies in the workspace that are running, changed something, failed or were rejected.
    pub(crate) earlier: Vec<Run>,
    /// The code that approves or rejects the plan.
    pub(crate) code: Option<String>,
    /// Why no user can approve the plan now, or why a waiting run cannot start.
    pub(crate) obstacle: Option<Objection>,
    pub(crate) is_retryable: bool,
    /// Whether earlier approvals may still be carried over to the finished plan.
    pub(crate) is_carrying_over: bool,
    /// Whether Plumbline will plan it again without a command.
    pub(crate) is_replanned: bool,
    /// The addresses that a failed apply has changed.
    pub(crate) completed: Vec<String>,
    /// The findings that have stopped its run, if the comment may show values.
    pub(crate) findings: Vec<crate::formats::gates::Finding>,
    pub(crate) attribution: Attribution,
    pub(crate) missing_approvals: Vec<UnmetRule>,
    /// For each approval that no longer counts, the reason.
    pub(crate) uncounted_approvals: Vec<String>,
    /// The summary of the cost step.
    pub(crate) cost: Option<Value>,
    /// The first changes, highest risk first.
    pub(crate) changes: Vec<PlanChange>,
    pub(crate) changes_left_out: usize,
    /// Whether the changes are the early diff of a run that is still planning.
    pub(crate) is_preliminary: bool,
    pub(crate) notices: crate::formats::notices::Notices,
    /// Without types and addresses. `None` if the plan was not examined.
    pub(crate) effects: Option<Effects>,
    /// The earlier decisions that the plan found. `None` without a plan.
    pub(crate) history: Option<History>,
}

/// An approval rule that lacks approvals.
#[derive(Clone, Debug)]
pub(crate) struct UnmetRule {
    pub(crate) name: String,
    pub(crate) counted: i16,
    pub(crate) needed: i16,
    pub(crate) can_be_met: bool,
    /// `None` if the counts say everything.
    pub(crate) explanation: Option<String>,
}

/// The users and the other pull requests behind a plan. The field names are those of `sql/attribution.sql`.
#[derive(Clone, Debug, Default, Deserialize)]
pub(crate) struct Attribution {
    /// Each with the login on the forge, and the display name.
    pub(crate) approvers: Vec<(UserId, Option<String>, Option<String>)>,
    pub(crate) is_auto_applied: bool,
    /// The approved run in whose place the plan was made, and why that run ended.
    pub(crate) replaces: Option<(RunId, String)>,
    /// Merged pull requests whose changes were not applied before the plan, each with whether it was rejected.
    pub(crate) contains: Vec<(i64, bool)>,
    /// Pull requests that were applied between the approved plan and this one.
    pub(crate) between: Vec<i64>,
    /// A pull request that was applied but not merged.
    pub(crate) undoes: Option<i64>,
}

impl ReportRow {
    /// Whether it is settled that all or a part of the merged change is not applied.
    pub(crate) fn is_not_applied(&self) -> bool {
        self.omission.is_certain() && self.has_ended()
    }

    /// Whether a later run was applied in place of its own, and may have left out the merged change.
    pub(crate) fn is_uncertain(&self) -> bool {
        self.omission == Omission::Unknown && self.has_ended()
    }

    fn has_ended(&self) -> bool {
        self.apply.as_ref().is_none_or(|run| run.completed_at.is_some())
    }

    pub(crate) fn new(workspace: PullRequestWorkspace, plan: Option<Run>, apply: Option<Run>) -> Self {
        Self {
            workspace,
            has_namesake: false,
            plan,
            apply,
            proposal: None,
            needs_choice: false,
            is_preview: false,
            held_by: None,
            held_apply: None,
            omission: Omission::Nothing,
            has_outdated_base: false,
            is_deferred: false,
            removed_outputs: None,
            revert: None,
            listed: None,
            record: None,
            later: None,
            earlier: Vec::new(),
            code: None,
            obstacle: None,
            is_retryable: false,
            is_carrying_over: false,
            is_replanned: false,
            completed: Vec::new(),
            findings: Vec::new(),
            attribution: Attribution::default(),
            missing_approvals: Vec::new(),
            uncounted_approvals: Vec::new(),
            cost: None,
            changes: Vec::new(),
            changes_left_out: 0,
            is_preliminary: false,
            notices: Default::default(),
            effects: None,
            history: None,
        }
    }

    pub(crate) fn proposes(&self, kind: ProposalKind) -> bool {
        self.proposal.as_ref().is_some_and(|one| one.is(kind))
    }

    /// Whether the stack is new, and has neither credentials nor shared secrets.
    pub(crate) fn needs_confirmation(&self) -> bool {
        self.proposal.as_ref().is_some_and(|one| one.is(ProposalKind::Added) && one.shown.is_unconfirmed)
    }

    /// Whether the current run has failed in a way that missing credentials can explain.
    pub(crate) fn may_lack_credentials(&self) -> bool {
        self.needs_confirmation()
            && self.current().is_some_and(|run| run.status_reason == Some(EndReason::Error))
            && !(self.is_deferred || self.is_backend_refused() || self.has_notice(MERGE_CONFLICT))
    }

    /// Whether the stack gets another directory, and not only other settings.
    pub(crate) fn is_moved(&self) -> bool {
        self.proposal.iter().flat_map(|one| &one.relocation).any(|to| to.tf_working_dir.is_some())
    }

    /// Whether the current run has a notice with this code.
    pub(crate) fn has_notice(&self, code: &str) -> bool {
        self.notices.notices.iter().any(|notice| notice.code == code)
    }

    /// Whether the stack is removed without a destroy. That includes a removal without a proposal.
    pub(crate) fn is_kept(&self) -> bool {
        self.workspace.is_removed
            && self
                .proposal
                .as_ref()
                .map_or(self.current().is_none(), |one| one.has_choice(RemovalChoice::Keep))
    }

    /// Whether the current run has found a state that no apply would accept.
    pub(crate) fn is_backend_refused(&self) -> bool {
        self.workspace.apply_mode != ApplyMode::PlanOnly && rules::refuses_backend(&self.notices)
    }

    /// Whether the last result of a stack that stays is a failed plan, as when a merge removes its dependency.
    pub(crate) fn has_only_failed_plan(&self) -> bool {
        let has_failed = |plan: &Run| plan.status_reason == Some(EndReason::Error);
        self.apply.is_none() && !self.workspace.is_removed && self.plan.as_ref().is_some_and(has_failed)
    }

    /// Whether the run is for this head. That of a removed stack has the commit from before the removal.
    pub(crate) fn is_for_head(&self, run: &Run, head_sha: &str) -> bool {
        self.workspace.is_removed || run.commit_sha.as_deref().is_none_or(|sha| sha == head_sha)
    }

    /// The run whose status and notices are shown.
    pub(crate) fn current(&self) -> Option<&Run> {
        self.apply.as_ref().or(self.plan.as_ref())
    }

    /// The run whose changes, effects, cost and approvers are shown.
    pub(crate) fn shown(&self) -> Option<&Run> {
        self.record.as_ref().or(self.current())
    }

    pub(crate) fn detail(&self, of_report: Detail) -> Detail {
        if self.listed.as_ref().is_none_or(|one| one.is_local) { of_report } else { Detail::Counts }
    }
}
