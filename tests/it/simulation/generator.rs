//! Turns a seed into an endless sequence of operations. It does not see the world, which skips what has nothing to act on.
//!
//! Uniform choices would rarely bring the same few features together, so each seed has a favourite stack, and
//! omits a random part of the changes and faults.

use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};

use super::cloud::{Flaw, Part};
use super::code::Item;
use super::disturbances::rule;
use super::operations::{
    Action, Command, Extent, Extra, Moment, Operation, POOLS, PoolAction, STACKS, Selection, Source, Switch,
    User, Verb, View, Word, Workspace,
};
use super::policies::{Allow, Demand, Grantee, Kind, Policy, Right, Risk, Selector, Terms, Window};

const NAMES: [&str; 2] = ["shop", "core"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Theme {
    Runs,
    /// Pull requests that are applied after the merge.
    AfterMerge,
    BeforeMerge,
}

type Draw = fn(&mut Generator) -> Action;

/// Actions that are nearly always possible must be rare, or no run would reach its apply.
const RARE: u32 = 1;
const OCCASIONAL: u32 = 5;
const FREQUENT: u32 = 40;
const CONSTANT: u32 = 300;

const PROGRESS: &[Draw] = &[|_| Action::Launch, |_| Action::Execute, |_| Action::Work];

const CHANGES: &[Draw] = &[
    |g| Action::PushBranch(g.item(2), g.extent()),
    |g| g.pick(&[Action::OpenPull, Action::MergePull, Action::ClosePull]),
    |g| g.pick(&[Action::Tamper, Action::Start(Command::Drift, Source::Tracked, Extra::Plain)]),
    |_| Action::ApplyOnLaptop,
    |g| Action::Start(Command::Apply, Source::Tracked, g.extra()),
    |g| Action::Start(Command::Apply, Source::Branch, g.extra()),
    |g| Action::Start(Command::Apply, Source::Upload(g.item(2)), g.extra()),
    |g| Action::Start(Command::Plan, g.pick(&[Source::Tracked, Source::Branch]), g.extra()),
    |g| g.pick(&[Action::DestroyGroup, Action::Start(Command::Destroy, Source::Tracked, Extra::Plain)]),
    |g| Action::Decide(Verb::Repeat { back: g.pick(&[0, 1, 2]), at_same_commit: !g.one_in(3) }),
    |g| g.pick(&[Action::SetVariable, Action::SetSecret]),
    |g| Action::PromoteWorkspace { confirms_access: g.one_in(2) },
];

const ADMINISTRATION: &[Draw] = &[
    |g| g.add(Generator::grant),
    |g| g.add(Generator::approval_rule),
    |g| g.add(Generator::auto_apply_rule),
    |g| g.add(|_| Terms::RepairRule),
    |g| Action::Edit(g.pick(&[Generator::grant, Generator::approval_rule, Generator::auto_apply_rule])(g)),
    |g| Action::Delete(g.pick(&Kind::ALL)),
    |g| Action::ToggleMember(g.pick(&[User::Ben, User::Cat, User::Dan])),
    |g| Action::Rename(g.name()),
    |_| Action::ToggleTag,
    |_| Action::Lock,
    |_| Action::CheckStates,
    |g| Action::Set(g.pick(&[Switch::Freeze, Switch::ScanWarnings]), g.one_in(2)),
    |g| Action::Wait { hours: g.pick(&[4, 9, 25, 8 * 24, 40 * 24]) },
];

const FAULTS: &[Draw] = &[
    |_| Action::FailExecutor,
    |_| Action::KillExecutor,
    |g| Action::Report(g.pick(&[Flaw::Finding, Flaw::Deferral, Flaw::NoEffects])),
    |_| Action::Decide(Verb::Cancel),
];

const SIDE_STEPS: &[Draw] = &[
    |g| Action::Push(g.item(5), g.extent()),
    |g| Action::Decide(Verb::Retry { at_same_commit: g.one_in(4) }),
    |g| Action::Decide(g.pick(&[Verb::Reject, Verb::Reject, Verb::Withdraw])),
    |_| Action::Decide(Verb::Release),
    |_| Action::Decide(Verb::BreakGlass),
    |g| Action::Decide(g.pick(&[Verb::ApprovePull, Verb::RejectPull])),
    |g| Action::Read(g.view()),
    |_| Action::Record,
    |_| Action::AcceptNotice,
    |_| Action::Set(Switch::Freeze, false),
];

const REACTIONS: &[Draw] = &[
    |_| Action::Decide(Verb::Approve),
    |_| Action::Decide(Verb::ApproveOwn),
    |_| Action::Decide(Verb::PromotePlan),
    |_| Action::Unlock,
    |_| Action::Unblock,
];

const PULL_REQUESTS: &[(u32, Draw)] = &[
    (RARE, |g| Action::Push(g.item(5), g.extent())),
    (RARE, |g| g.pick(&[Action::MergePull, Action::ClosePull, Action::Lock, Action::Sweep])),
    (RARE, |g| Action::Decide(g.pick(&[Verb::Approve, Verb::Reject, Verb::RejectPull, Verb::Release]))),
    (RARE, |g| g.add(Generator::approval_rule)),
    (OCCASIONAL, |g| Action::Delete(g.pick(&Kind::ALL))),
    (OCCASIONAL, |g| Action::PushBranch(g.item(2), g.extent())),
    (OCCASIONAL, |_| Action::MergeApproved),
    (OCCASIONAL, |_| Action::Decide(Verb::ApprovePull)),
    (FREQUENT, |_| Action::Rebase),
    (FREQUENT, |_| Action::OpenPull),
    (FREQUENT, |_| Action::FollowComment),
    (FREQUENT, |g| g.comment(&Word::ALL)),
    (FREQUENT, |g| g.comment(&[Word::Approve, Word::Unlock])),
    (FREQUENT, |g| g.pick(&[Action::Unlock, Action::Unblock])),
];

/// The chance of each action after any other operation, in percent. Short moments need high chances.
pub const POOL_ACTIONS: [(u32, PoolAction); 14] = [
    (1, PoolAction::AssignPool(None)),
    (3, PoolAction::AssignPool(Some(POOLS[0]))),
    (2, PoolAction::AssignPool(Some(POOLS[1]))),
    (8, PoolAction::SyncAgents),
    (20, PoolAction::LoseResponse),
    (4, PoolAction::RepeatResponse),
    (2, PoolAction::KillAgent),
    (8, PoolAction::KillHost(Moment::Unredeemed)),
    (20, PoolAction::KillHost(Moment::Applying)),
    (8, PoolAction::RevokeToken(Moment::Unredeemed)),
    (40, PoolAction::RevokeToken(Moment::Applying)),
    (30, PoolAction::ConfirmStopped),
    (30, PoolAction::RepairHost),
    (5, PoolAction::DeliverState),
];

pub struct Generator {
    random: StdRng,
    theme: Theme,
    favourite: usize,
    /// The actions that precede the random ones.
    opening: Vec<Action>,
    weighted: Vec<(u32, Draw)>,
}

impl Iterator for Generator {
    type Item = Operation;

    fn next(&mut self) -> Option<Operation> {
        let (_, draw) = *self.weighted.choose_weighted(&mut self.random, |row| row.0).unwrap();
        let action = self.opening.pop().unwrap_or_else(|| draw(self));
        Some(Operation { user: self.user(action), workspace: self.workspace(action), action })
    }
}

impl Generator {
    pub fn new(seed: u64, theme: Theme) -> Self {
        let mut random = StdRng::seed_from_u64(seed);
        let rows = |weight: u32, draws: &'static [Draw]| draws.iter().map(move |draw| (weight, *draw));
        let mut weighted = Vec::from_iter(rows(CONSTANT, PROGRESS));
        if theme == Theme::Runs {
            let optional = rows(OCCASIONAL, CHANGES).chain(rows(OCCASIONAL, FAULTS));
            weighted.extend(optional.filter(|_| random.random_ratio(2, 3)));
            weighted.extend(
                rows(RARE, ADMINISTRATION)
                    .chain(rows(OCCASIONAL, SIDE_STEPS))
                    .chain(rows(FREQUENT, REACTIONS)),
            );
        } else {
            weighted.extend(rows(OCCASIONAL, FAULTS).chain(PULL_REQUESTS.iter().copied()));
        }
        let favourite = if theme == Theme::Runs { random.random_range(0..STACKS.len()) } else { 1 };
        let mut new = Self { random, theme, favourite, opening: Vec::new(), weighted };
        new.opening = match theme {
            Theme::Runs => vec![
                new.add(Self::grant),
                Action::Add(Policy { selector: Selector::All, terms: rule(Allow::Ordinary) }),
            ],
            Theme::AfterMerge => vec![new.add(Self::grant)],
            Theme::BeforeMerge => vec![new.add(Self::auto_apply_rule), Action::ApplyBeforeMerge],
        };
        new
    }

    /// Mostly the favourite stack or its dependent.
    fn workspace(&mut self, action: Action) -> Workspace {
        if self.one_in(if action.is_progress() { 2 } else { 8 }) {
            return Workspace { is_prod: self.one_in(2), stack: self.random.random_range(0..STACKS.len()) };
        }
        let favourite = Workspace { is_prod: false, stack: self.favourite };
        favourite.dependent().filter(|_| self.one_in(3)).unwrap_or(favourite)
    }

    fn user(&mut self, action: Action) -> User {
        use Action::{AcceptNotice, Decide, PromoteWorkspace, Read, Rename, ToggleTag, Unblock};
        let is_for_admins = matches!(
            action,
            Rename(_)
                | ToggleTag
                | PromoteWorkspace { .. }
                | Unblock
                | AcceptNotice
                | Action::CheckStates
                | Decide(Verb::BreakGlass)
        );
        if action.is_global() || (is_for_admins && !self.one_in(10)) {
            User::Admin
        } else if matches!(action, Read(_)) || self.one_in(5) {
            self.pick(&[User::Admin, User::Cat, User::Cat, User::Dan])
        } else {
            self.pick(&[User::Ann, User::Ben])
        }
    }

    fn add(&mut self, terms: fn(&mut Self) -> Terms) -> Action {
        use Selector::{All, Environment, Name, Tag};
        let selectors = [All, All, Environment("dev"), Name(self.name()), Name(STACKS[self.favourite]), Tag];
        Action::Add(Policy { selector: self.pick(&selectors), terms: terms(self) })
    }

    fn comment(&mut self, words: &[Word]) -> Action {
        use Selection::{All, Glob, List, Name};
        Action::Comment(self.pick(words), self.pick(&[All, All, Name, List, Glob]))
    }

    fn grant(&mut self) -> Terms {
        use Right::{Apply, Approve, EditVariables, Plan, ReadState};
        let rights =
            [&[Apply, Approve][..], &[Apply], &[Approve], &[Plan, EditVariables], &[Approve, ReadState]];
        let grantees = [Grantee::Team, Grantee::User(User::Cat), Grantee::User(User::Dan)];
        Terms::Grant { to: self.pick(&grantees), rights: self.pick(&rights) }
    }

    fn approval_rule(&mut self) -> Terms {
        // The model expects that any operator can follow a pull request's comment at any time.
        let may_restrict = self.theme == Theme::Runs;
        let window = Window { opening_hour: self.pick(&[0, 4]), early_votes: self.one_in(2) };
        Terms::ApprovalRule(Demand {
            risk_min: self.pick(&[Risk::NoOp, Risk::Additive, Risk::InPlace, Risk::Destroy]),
            approvers: self.pick(&[1, 1, 2]),
            not_author: self.one_in(2),
            needs_team: may_restrict && self.one_in(4),
            window: (may_restrict && self.one_in(3)).then_some(window),
        })
    }

    fn auto_apply_rule(&mut self) -> Terms {
        let max_risk =
            self.pick(&[Risk::Additive, Risk::InPlace, Risk::InPlace, Risk::Destroy, Risk::Destroy]);
        let named = self.pick(&[Allow::Hooks, Allow::Inputs, Allow::Cautions, Allow::Limits, Allow::Waivers]);
        let allow = if self.one_in(2) { named } else { Allow::Ordinary };
        Terms::AutoApplyRule { max_risk, allow }
    }

    /// One in `rarity` items can keep rules from approving.
    fn item(&mut self, rarity: u32) -> Item {
        use Item::{Cache, Comment, Database, Hook, Notice, Service, Widget};
        if self.one_in(rarity) {
            self.pick(&[Hook, Hook, Hook, Database, Widget, Notice])
        } else {
            self.pick(&[Service, Service, Service, Cache, Cache, Comment])
        }
    }

    fn extent(&mut self) -> Extent {
        if self.one_in(3) { Extent::WithDependent } else { Extent::Alone }
    }

    fn extra(&mut self) -> Extra {
        use Extra::{ApproveIfNoChanges, Partial, Plain, SkipIfNoChanges, Variable};
        let partial = Partial(self.pick(&[
            Part::Target(Item::Service),
            Part::Exclude(Item::Cache),
            Part::Invoke,
            Part::Target(Item::Cache),
        ]));
        self.pick(&[Plain, Plain, Plain, Variable, Variable, partial, ApproveIfNoChanges, SkipIfNoChanges])
    }

    fn view(&mut self) -> View {
        use View::*;
        let of_run = [Run, Review, Changes, Logs, PlanJson, RunVariables];
        self.pick(&[&of_run[..], &[Variables, Outputs, SensitiveOutputs, Drift, Permissions]].concat())
    }

    fn name(&mut self) -> &'static str {
        self.pick(&NAMES)
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.random.random_range(0..choices.len())]
    }

    fn one_in(&mut self, count: u32) -> bool {
        self.random.random_ratio(1, count)
    }
}
