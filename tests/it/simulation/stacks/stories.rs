//! The operations on the stack, and their sequences. A seed disturbs stories, because uniform choices seldom reach a destroy.

use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};

use self::Act::{
    AddSchedule, ApproveScheduled, AwaitSchedule, Close, Freeze, Merge, Open, Push, Reopen, Say, SetRule,
    Sweep, Switch, TakeBack,
};
use self::Change::{Add, Edit, Move, Remove};
use self::Phrase::{Apply, Approve, BareApply, Confirm, ConfirmLike, Destroy, Keep, Replace};
use crate::simulation::episode::Episode;
use crate::simulation::model::Violation;
use crate::simulation::operations::{Action, Operation, Outcome, User, Workspace};

/// What concerns a pull request acts on the current one. Only a comment is made by the operation's user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Act {
    Prepare {
        applies_before_merge: bool,
    },
    Open(Change),
    /// Makes the previous pull request the current one.
    Switch,
    /// Pushes a commit that reverts the change, or that makes it again.
    TakeBack,
    Close,
    Reopen,
    Merge,
    /// Edits the stack on the tracked branch.
    Push,
    Say(Phrase),
    /// Sets or removes a directory rule that gives credentials.
    SetRule(bool),
    /// The reconciler polls the forge, and archives.
    Sweep,
    /// Creates a schedule that approves its own destroy.
    AddSchedule,
    /// Sweeps when that schedule is due.
    AwaitSchedule,
    /// The admin approves a destroy that its schedule could not approve.
    ApproveScheduled,
    Freeze(bool),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Change {
    Add,
    Edit,
    Move,
    Remove,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phrase {
    Confirm,
    ConfirmLike,
    Destroy,
    Keep,
    Replace,
    Approve,
    Apply,
    BareApply,
}

/// What follows an act.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sequel {
    Settled,
    /// No executor starts yet.
    Queued,
    /// Its deliveries arrive in reverse order, after the next ones.
    Reordered,
    Lost,
}

#[rustfmt::skip]
const MOVE: &[Act] = &[
    Open(Add), Say(Approve), Say(BareApply), Merge,
    Open(Move), Push, Open(Edit), Say(Replace), Switch, Say(Apply), Merge,
];
#[rustfmt::skip]
const DESTROY: &[Act] = &[
    Open(Add), Say(ConfirmLike), Say(Apply), Merge, Say(Approve),
    Open(Remove), Say(Destroy), Say(Approve), Say(BareApply), Merge, Say(Approve), Sweep,
];
#[rustfmt::skip]
const RIVALS: &[Act] = &[
    Open(Add), Say(Confirm), Open(Add), Say(Apply), Switch, Say(Apply), Merge, Say(Approve), Switch, Merge,
];
#[rustfmt::skip]
const KEEP: &[Act] = &[
    SetRule(true), Open(Add), Say(Approve), Merge,
    Open(Remove), Say(Approve), Merge, Say(Keep), Sweep, Open(Add), Say(Approve), Merge,
];
#[rustfmt::skip]
const ABANDON: &[Act] = &[
    Open(Add), TakeBack, TakeBack, Close, Reopen, Say(Apply), Close,
    Say(Destroy), Say(Approve), Sweep, Reopen, Say(Apply),
];
#[rustfmt::skip]
const SCHEDULE_AFTER_KEEP: &[Act] = &[
    SetRule(true), Open(Add), Say(Approve), Merge, AddSchedule,
    Open(Remove), Say(Keep), Merge, AwaitSchedule,
];
/// The choice comes between a schedule's approval and its apply, and is then withdrawn.
#[rustfmt::skip]
const KEEP_DURING_FREEZE: &[Act] = &[
    SetRule(true), Open(Add), Say(Approve), Merge, AddSchedule, Freeze(true), AwaitSchedule,
    Open(Remove), Say(Keep), Freeze(false), Close, AddSchedule, AwaitSchedule,
];
/// The choice comes after the merge, and after a user's approval of the schedule's run.
#[rustfmt::skip]
const LATE_KEEP: &[Act] = &[
    SetRule(true), Open(Add), Say(Approve), Merge, AddSchedule,
    Open(Remove), Merge, AwaitSchedule, Freeze(true), ApproveScheduled, Say(Keep), Freeze(false),
];
pub const SCHEDULES: [&[Act]; 3] = [SCHEDULE_AFTER_KEEP, KEEP_DURING_FREEZE, LATE_KEEP];
/// An odd number, so that consecutive seeds play each in both apply modes.
pub const STORIES: [&[Act]; 5] = [MOVE, DESTROY, RIVALS, KEEP, ABANDON];

impl Episode<'_> {
    pub async fn play_stacks(&mut self, seed: u64) -> Result<(), Violation> {
        let all = [STORIES.as_slice(), &SCHEDULES].concat();
        let (mut random, mut acts) = (StdRng::seed_from_u64(seed), all.concat());
        acts.push(SetRule(false));
        acts.sort();
        acts.dedup();
        self.act(User::Admin, Act::Prepare { applies_before_merge: seed.is_multiple_of(2) }, Sequel::Settled)
            .await?;
        let stories = [STORIES[seed as usize % STORIES.len()], *all.choose(&mut random).unwrap()];
        // The second story starts from whatever the first has left, and is disturbed more often.
        for (story, rarity) in stories.into_iter().zip([8, 2]) {
            for &act in story {
                let mut steps = vec![act];
                if random.random_ratio(1, rarity) {
                    steps.extend(acts.choose(&mut random));
                }
                for act in steps {
                    let fault =
                        *[Sequel::Queued, Sequel::Reordered, Sequel::Lost].choose(&mut random).unwrap();
                    let sequel = if random.random_ratio(1, rarity) { fault } else { Sequel::Settled };
                    let user = *[User::Ben, User::Cat, User::Dan].choose(&mut random).unwrap();
                    if self.act(user, act, sequel).await? == Outcome::Refused {
                        self.act(User::Admin, act, sequel).await?;
                    }
                }
            }
        }
        self.act(User::Admin, Sweep, Sequel::Settled).await.map(drop)
    }

    /// Plays a story without disturbances, as the admin.
    pub async fn play_story(&mut self, story: &[Act]) -> Result<(), Violation> {
        self.act(User::Admin, Act::Prepare { applies_before_merge: false }, Sequel::Settled).await?;
        for &act in story {
            assert_eq!(self.act(User::Admin, act, Sequel::Settled).await?, Outcome::Done, "{act:?}");
        }
        Ok(())
    }

    pub async fn act(&mut self, user: User, act: Act, sequel: Sequel) -> Result<Outcome, Violation> {
        self.perform(Operation { user, workspace: Workspace::default(), action: Action::Stack(act, sequel) })
            .await
    }
}
