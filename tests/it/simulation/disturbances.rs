//! What can happen to a plan that a rule would approve. The rows state no expected result: the model predicts it.

use super::cloud::{Flaw, Part};
use super::code::Item::{self, Bucket, Comment, Database, Hook, Notice, Service, Widget};
use super::operations::Action::{
    Add, ApplyOnLaptop, ApplySetup, CheckStates, ClosePull, Decide, Delete, DestroyGroup, Edit, Execute,
    FailExecutor, KillExecutor, Launch, Lock, MergePull, OpenPull, Pass, Push, PushBranch, Rehearse, Report,
    RunSchedule, Set, SetVariable, Start, Sweep, Tamper, Wait, WriteSetup,
};
use super::operations::Command::{Apply, Destroy, Drift};
use super::operations::Source::{Branch, Tracked, Upload};
use super::operations::Switch::{Freeze, GuessedEnvironment, PlanOnlyUploads, ScanWarnings};
use super::operations::User::{Ann, Ben, Cat};
use super::operations::{Action, Extent, Extra, Selection, Verb, Word};
use super::policies::{Allow, Demand, Grantee, Kind, Policy, Right, Risk, Selector, Terms, Window};
use super::rounds::Phase::{self, After, Before, Begin, Planning, Queued, Trigger, Vote};
use super::rounds::Step::{self, As, Do, Settle, Upstream};

pub type Disturbance = [(Phase, &'static [Step])];

pub const LAPTOP_HOTFIX: &Disturbance = &[(Before, &[Do(ApplyOnLaptop)]), (Trigger, &[push(Comment)])];
pub const MISSED_WINDOW: &Disturbance = &[(Before, &[window(0, false)]), (Queued, &[Do(Wait { hours: 9 })])];
pub const APPROVED_PULL: &Disturbance =
    &[(Before, PULL), (Before, &[NO_RULE, Do(Decide(Verb::ApprovePull))]), (Trigger, &[Do(MergePull)])];
/// The server does not detect the change, so a user requests its plan.
#[rustfmt::skip]
pub const UNDETECTED_PULL: &Disturbance = &[
    (Before, &[NO_RULE, As(Ann, PushBranch(Service, Extent::Undetected)), Do(OpenPull), Settle]),
    (Before, &[Do(Action::Comment(Word::Plan, Selection::Name)), Settle, Do(Decide(Verb::ApprovePull))]),
    (Trigger, &[Do(MergePull)]),
];
/// Not among [`DISTURBANCES`], because the workspaces keep applying before the merge.
pub const UNLOCKED_PULL: &Disturbance = &[
    (Before, &[Do(Action::ApplyBeforeMerge)]),
    (Trigger, PULL),
    (Vote, &[Do(Action::FollowComment), Settle, Do(Action::Comment(Word::Apply, Selection::All)), Settle]),
    (After, &[Do(Action::Comment(Word::Unlock, Selection::All))]),
];
/// A setup file's variable is deployed, and then a user applies another value.
#[rustfmt::skip]
pub const VARIABLE_HOTFIX: &[Step] = &[
    Do(SetVariable), Do(WriteSetup), Do(ApplySetup { version: 2 }), REDEPLOY, Settle,
    NO_RULE, Do(SetVariable), REDEPLOY, Settle, APPROVE, Settle, add(rule(Allow::Ordinary)),
];

/// Ann pushes a change, and then votes for a plan of Ben's that contains it.
#[rustfmt::skip]
pub const UNAPPLIED_CHANGES: [&Disturbance; 3] = [
    // Her run is cancelled, and he starts another.
    &[(Before, &[NOT_AUTHOR, push(Service), Settle, As(Ann, Decide(Verb::Cancel))]),
      (Trigger, &[As(Ben, apply(Extra::Plain))]), (Vote, &[As(Ann, Decide(Verb::Approve))])],
    // Her apply fails after his push.
    &[(Before, &[NOT_AUTHOR, push(Service), Settle, APPROVE, Do(Launch), Do(Execute), Do(Execute)]),
      (Trigger, &[As(Ben, Push(Item::Cache, Extent::Alone)), Do(Action::Work), Do(FailExecutor)]),
      (Vote, &[As(Ann, Decide(Verb::Approve))])],
    // A push replaces her run after his pull request was planned.
    &[(Before, &[NOT_AUTHOR, push(Service), Settle, As(Ben, PushBranch(Item::Cache, Extent::Alone)), Do(OpenPull), Settle]),
      (Trigger, &[Do(Push(Comment, Extent::Alone)), Do(Action::Work), As(Ann, Decide(Verb::ApprovePull))]),
      (After, &[Do(ClosePull)])],
];

#[rustfmt::skip]
pub const DISTURBANCES: &[&Disturbance] = &[
    // The plan's content, and the rule's terms.
    &[(Before, &[push(Hook)]), (After, &[push(Hook)])],
    &[(Before, &[push(Notice)]), (After, &[push(Notice)])],
    &[(Before, &[push(Widget)])],
    &[(Before, &[Do(Edit(rule(Allow::Limits))), push(Database)]), (After, &[push(Database)])],
    &[(Before, &[Do(Edit(rule(Allow::Waivers))), push(Database), push(Widget)]), (After, &[push(Database)])],
    &[(Planning, &[Do(Edit(Terms::AutoApplyRule { max_risk: Risk::Additive, allow: Allow::Ordinary }))])],
    &[(Planning, &[Do(Report(Flaw::Deferral))])],
    &[(Planning, &[Do(Report(Flaw::NoEffects))])],
    &[(Before, &[Do(Set(ScanWarnings, true))]), (Planning, &[Do(Report(Flaw::Finding))]),
      (Begin, &[Do(Set(ScanWarnings, false))])],
    &[(Trigger, &[push(Comment)])],

    // How the run starts.
    &[(Trigger, &[Do(apply(Extra::Partial(Part::Target(Service))))])],
    &[(Trigger, &[FEATURE, Do(Start(Apply, Branch, Extra::Plain))]), (After, &[REDEPLOY])],
    &[(Trigger, &[Do(Start(Apply, Upload(Service), Extra::Plain))]), (Vote, &[Do(Set(PlanOnlyUploads, true))])],
    &[(Before, &[GRANT]), (Trigger, &[As(Cat, apply(Extra::Plain))]), (Planning, &[Do(Delete(Kind::Grant))])],
    &[(Trigger, &[Do(SetVariable), Do(apply(Extra::Saved))]), (Vote, &[REDEPLOY])],
    &[(Before, &[Do(SetVariable), Do(apply(Extra::Saved)), Settle]),
      (Vote, &[Do(Launch), Do(Execute), Do(Execute), Do(KillExecutor)])],

    // Earlier decisions and changes made elsewhere.
    LAPTOP_HOTFIX,
    &[(Before, VARIABLE_HOTFIX), (Before, &[Do(ApplySetup { version: 2 })])],
    &[(Before, &[Do(ApplyOnLaptop), Do(apply(Extra::Partial(Part::Target(Item::Cache)))), Settle, APPROVE, Settle])],
    &[(Before, &[Do(apply(Extra::Variable)), Settle, APPROVE, Settle])],
    &[(Before, &[Do(apply(Extra::Variable)), Settle, Do(Decide(Verb::Reject))])],
    &[(Before, &[Upstream(apply(Extra::Variable)), Settle, Upstream(Decide(Verb::Approve)), Settle]),
      (After, &[Upstream(apply(Extra::Plain))])],
    &[(Before, &[Do(Tamper)])],
    &[(Before, &[add(Terms::RepairRule), Do(Tamper)]), (Trigger, REPAIR)],

    // The workspace changes during the run.
    &[(Planning, &[Do(SetVariable)])],
    &[(Planning, &[Do(Set(GuessedEnvironment, true))])],
    &[(Planning, &[Do(Lock)])],
    &[(Begin, &[Do(Lock)])],
    &[(Begin, &[Do(ApplyOnLaptop)]), (After, &[REDEPLOY])],
    &[(Trigger, &[Upstream(DestroyGroup), Settle, Upstream(Decide(Verb::Approve)),
      Upstream(Decide(Verb::Cancel)), Do(Decide(Verb::Cancel))])],

    // Votes.
    &[(Before, &[NO_RULE]), (Vote, &[Do(Decide(Verb::ApproveOtherPlan))])],
    &[(Planning, &[demand(Demand { approvers: 2, ..Demand::ONE })])],
    &[(Before, &[GRANT, demand(Demand { needs_team: true, ..Demand::ONE })]),
      (Queued, &[As(Cat, Decide(Verb::Approve))])],
    &[(Before, &[NOT_AUTHOR, As(Ben, Push(Service, Extent::Alone)), Do(Action::Work)]),
      (Vote, &[As(Ann, Decide(Verb::Approve))])],
    &[(Before, &[window(4, false)]), (Queued, &[Do(Decide(Verb::BreakGlass))])],
    &[(Before, &[window(4, false), Do(SetVariable)]), (Trigger, &[Do(apply(Extra::BreakGlass))])],

    // Time.
    MISSED_WINDOW,
    &[(Before, &[GRANT, window(12, true)]), (Vote, &[As(Ann, CheckStates), Do(CheckStates)]),
      (Queued, &[Do(Wait { hours: 11 }), Do(Wait { hours: 24 })])],
    &[(Vote, &[As(Ann, Rehearse), Do(Rehearse)]), (After, &[Settle, Do(Rehearse)])],
    &[(Begin, &[window(4, false)]), (After, &[Do(Delete(Kind::ApprovalRule)), Do(Sweep)])],
    &[(Before, &[NO_RULE]), (Vote, &[Do(Pass { hours: 24 })])],
    &[(Queued, &[Do(Pass { hours: 24 })])],
    &[(Before, &[Do(Set(Freeze, true))]), (Begin, &[Do(Wait { hours: 23 }), Do(Wait { hours: 1 })])],

    // Schedules.
    &[(Before, &[Do(RunSchedule(Destroy)), Settle, push(Service), Settle]), (Trigger, &[Do(RunSchedule(Apply))])],
    &[(Before, &[push(Bucket), Settle, NO_RULE, push(Bucket), Settle]), (Trigger, &[Do(RunSchedule(Apply))])],
    &[(Trigger, &[Do(RunSchedule(Destroy))]), (Queued, &[Do(Pass { hours: 6 })])],
    &[(Trigger, &[Upstream(RunSchedule(Destroy)), Settle, Upstream(Decide(Verb::Cancel))])],

    // Pull requests.
    &[(Trigger, &[FEATURE, Do(OpenPull)]), (Planning, &[Do(Report(Flaw::MockOutputs))]),
      (Vote, &[Do(Decide(Verb::ApprovePull))]), (After, &[Do(ClosePull)])],
    APPROVED_PULL,
    &[(Before, PULL), (Before, &[Do(Decide(Verb::RejectPull))]), (Trigger, &[Do(MergePull)])],
    &[(Before, PULL), (Trigger, &[Do(MergePull)]), (Begin, &[Do(FailExecutor)])],
    &[(Before, PULL), (Trigger, &[push(Item::Cache)]), (After, &[Do(Sweep)])],
    &[(Before, PULL), (Trigger, &[Do(Start(Destroy, Tracked, Extra::Plain)), Settle, Do(MergePull)]),
      (Vote, &[Do(Decide(Verb::Cancel))])],
];

/// What happens between an approval and its apply.
#[rustfmt::skip]
pub const AFTER_APPROVAL: &[&Disturbance] = &[
    &[(Begin, &[NO_RULE])],
    &[(Begin, &[Do(Edit(Terms::AutoApplyRule { max_risk: Risk::Additive, allow: Allow::Ordinary }))])],
    &[(Begin, &[Do(SetVariable)])],
    &[(Queued, &[push(Item::Cache), Do(Action::Work)])],
    STRICTER_RULE,
    &[(Before, &[NO_RULE, GRANT]), (Vote, &[As(Cat, Decide(Verb::Approve))]), (Begin, &[Do(Delete(Kind::Grant))])],
    &[(Before, &[NO_RULE, GRANT]), (Trigger, &[Do(SetVariable), As(Cat, apply(Extra::Plain))]), (Begin, &[Do(Delete(Kind::Grant))])],
    &[(Before, &[NIGHT]), (Queued, &[As(Ann, Decide(Verb::Withdraw))])],
    &[(Before, &[NIGHT]), (Queued, &[Do(Action::SetSecret), Do(Sweep)])],
    &[(Before, &[NIGHT]), (Queued, &[push(Comment), Do(Action::Work), Do(Sweep)])],
    SECOND_CHANGE,
    &[(Before, &[NIGHT]), (Trigger, &[Do(apply(Extra::Variable))]), (Queued, &[push(Comment), Do(Action::Work), Do(Sweep)])],
    &[(Before, &[NIGHT]), (Queued, &[Do(apply(Extra::BreakGlass))])],
    &[(Before, &[Do(Set(Freeze, true))]), (Queued, &[push(Item::Cache), Do(Action::Work), Do(Sweep)])],
    &[(Before, &[Do(Set(Freeze, true))]), (Queued, &[push(Item::Cache), Do(Action::Work), Do(Set(Freeze, false))])],
    &[(Before, &[Do(Set(Freeze, true))]), (Queued, &[push(Item::Cache), Do(Set(Freeze, false)), Do(Launch), Do(Execute)])],
    &[(Trigger, &[Do(RunSchedule(Destroy))]), (Begin, &[Do(Action::PauseSchedules)])],
];
pub const STRICTER_RULE: &Disturbance =
    &[(Before, &[NO_RULE]), (Begin, &[demand(Demand { approvers: 2, ..Demand::ONE })])];
/// No sweep runs before the window opens.
pub const SECOND_CHANGE: &Disturbance =
    &[(Before, &[NIGHT]), (Queued, &[push(Item::Cache), Do(Action::Work), Do(Pass { hours: 4 })])];

pub const NIGHT: Step = window(4, true);
pub const NOT_AUTHOR: Step = demand(Demand { not_author: true, ..Demand::ONE });
pub const APPROVE: Step = Do(Decide(Verb::Approve));
pub const REDEPLOY: Step = Do(apply(Extra::Plain));
pub const NO_RULE: Step = Do(Delete(Kind::AutoApplyRule));
const FEATURE: Step = As(Ann, PushBranch(Service, Extent::Alone));
pub const PULL: &[Step] = &[FEATURE, Do(OpenPull), Settle];
/// A drift check, which starts the repair.
pub const REPAIR: &[Step] = &[
    Do(Start(Drift, Tracked, Extra::Plain)),
    Do(Launch),
    Do(Execute),
    Do(Execute),
    Do(Execute),
    Do(Execute),
];
pub const GRANT: Step = add(Terms::Grant { to: Grantee::Team, rights: &[Right::Apply, Right::Approve] });

pub const fn push(item: Item) -> Step {
    As(Ann, Push(item, Extent::Alone))
}

pub const fn rule(allow: Allow) -> Terms {
    Terms::AutoApplyRule { max_risk: Risk::Destroy, allow }
}

pub const fn apply(extra: Extra) -> Action {
    Start(Apply, Tracked, extra)
}

pub const fn add(terms: Terms) -> Step {
    Do(Add(Policy { selector: Selector::All, terms }))
}

pub const fn demand(demand: Demand) -> Step {
    add(Terms::ApprovalRule(demand))
}

pub const fn window(opening_hour: u32, early_votes: bool) -> Step {
    demand(Demand { window: Some(Window { opening_hour, early_votes }), ..Demand::ONE })
}
