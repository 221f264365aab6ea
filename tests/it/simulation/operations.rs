//! The operations of the simulation. They name no IDs, so a sequence stays valid when operations are removed from it.

use std::fmt;

use serde::Serialize;

use super::cloud::{Flaw, Part};
use super::code::Item;
use super::incidents::Incident;
use super::kinds::WorkspaceKind;
use super::policies::{Kind, Policy, Terms};
use super::stacks::stories::{Act, Sequel};

/// Ann and Ben are operators. Cat and Dan are viewers, who depend on grants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum User {
    Admin,
    Ann,
    Ben,
    Cat,
    Dan,
}

impl User {
    pub const ALL: [Self; 5] = [Self::Admin, Self::Ann, Self::Ben, Self::Cat, Self::Dan];

    /// The user's account on the forge.
    pub fn login(self) -> String {
        format!("{self:?}").to_lowercase()
    }
}

/// The directories of the repository. In `dev`, each depends on the one before it.
pub const STACKS: [&str; 3] = ["net", "db", "app"];

pub const POOLS: [&str; 2] = ["east", "west"];

/// A stack in an environment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Workspace {
    pub is_prod: bool,
    /// An index of [`STACKS`].
    pub stack: usize,
}

impl Workspace {
    pub fn all() -> impl Iterator<Item = Self> {
        [false, true]
            .into_iter()
            .flat_map(|is_prod| (0..STACKS.len()).map(move |stack| Self { is_prod, stack }))
    }

    pub fn environment(self) -> &'static str {
        if self.is_prod { "prod" } else { "dev" }
    }

    pub fn dependent(self) -> Option<Self> {
        Self::all().find(|other| other.upstreams().next() == Some(self))
    }

    /// Direct and indirect upstream workspaces, nearest first.
    pub fn upstreams(self) -> impl Iterator<Item = Self> {
        (0..self.stack).rev().filter(move |_| !self.is_prod).map(move |stack| Self { stack, ..self })
    }
}

impl fmt::Display for Workspace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", STACKS[self.stack], self.environment())
    }
}

/// One step. An action that concerns no user or no workspace ignores that field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Operation {
    pub user: User,
    pub workspace: Workspace,
    pub action: Action,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Push(Item, Extent),
    /// Pushes to the feature branch of the workspace's stack.
    PushBranch(Item, Extent),
    /// Replaces the head of an approved pull request with a commit that has the same changes.
    Rebase,
    OpenPull,
    MergePull,
    /// Merges only if the pull request's newest plan has an approval.
    MergeApproved,
    ClosePull,
    Comment(Word, Selection),
    /// Takes the next step that the comment of a pull request names.
    FollowComment,
    /// Checks that the next steps have left nothing waiting.
    CheckPulls,
    /// Makes the workspaces in `dev` apply before merging.
    ApplyBeforeMerge,
    /// Changes the kind of a workspace that has no runs yet.
    Convert(WorkspaceKind),
    /// Changes a resource outside of Terraform.
    Tamper,
    /// Changes the service with Terraform, outside a run.
    ApplyOnLaptop,

    Start(Command, Source, Extra),
    /// Starts the destroy of a workspace and of its dependent.
    DestroyGroup,
    Decide(Verb),
    /// Takes the offered action that moves a waiting run on.
    Follow,
    Read(View),
    /// Notes the record of the newest finished run.
    Record,
    /// Compares the noted records with the current ones.
    CompareRecords,
    /// Every ended run reaches the end of its retention period.
    Expire,
    /// Discovers the repository, and runs a state check to its end.
    CheckStates,
    /// Rehearses an upgrade of every workspace to its end.
    Rehearse,

    SetVariable,
    SetSecret,
    Lock,
    Unlock,
    Unblock,
    Rename(&'static str),
    ToggleTag,
    PromoteWorkspace {
        confirms_access: bool,
    },
    AcceptNotice,

    Add(Policy),
    /// Edits the newest policy of the same kind.
    Edit(Terms),
    /// Deletes the oldest policy of this kind.
    Delete(Kind),
    ToggleMember(User),
    Set(Switch, bool),
    /// Creates a schedule that approves its own run, and waits until it is due.
    RunSchedule(Command),
    PauseSchedules,
    /// Writes the workspace's current variable to the setup file.
    WriteSetup,
    ApplySetup {
        version: u8,
    },

    Meet(Incident),
    Pool(PoolAction),
    Stack(Act, Sequel),

    /// The worker or an agent launches the next executor.
    Launch,
    /// The workspace's oldest executor takes its next step.
    Execute,
    /// The worker runs the short tasks that are due.
    Work,
    /// The reconciler runs every sweep, one of which replaces outdated plans.
    Sweep,
    /// The reconciler runs only the sweep that stores the evidence of verdicts.
    RefreshEvidence,
    /// The workspace's oldest executor reports its plan with this flaw.
    Report(Flaw),
    FailExecutor,
    KillExecutor,
    /// Running executors die, and then the reconciler runs every sweep.
    Wait {
        hours: u32,
    },
    /// Time passes while no executor runs and the reconciler is down.
    Pass {
        hours: u32,
    },
    /// Waits while a window holds an apply.
    AwaitWindow,
}

/// A setting that is off at first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Switch {
    Freeze,
    /// The scan only warns.
    ScanWarnings,
    PlanOnlyUploads,
    GuessedEnvironment,
}

impl Switch {
    pub const ALL: [Self; 4] =
        [Self::Freeze, Self::ScanWarnings, Self::PlanOnlyUploads, Self::GuessedEnvironment];

    /// `None` for a setting of the business unit.
    pub fn scope(self, workspace: Workspace) -> Option<Workspace> {
        matches!(self, Self::PlanOnlyUploads | Self::GuessedEnvironment).then_some(workspace)
    }
}

/// A fault is skipped unless it hits a host that has work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PoolAction {
    /// Also turns on warm executors.
    CreatePools,
    AssignPool(Option<&'static str>),
    SyncAgents,
    LoseResponse,
    RepeatResponse,
    /// Its executors continue.
    KillAgent,
    KillHost(Moment),
    RevokeToken(Moment),
    ConfirmStopped,
    /// An agent delivers the state of an apply that died with its host.
    DeliverState,
    /// Restarts an agent, or replaces its revoked token.
    RepairHost,
    /// Waits a minute, and repairs and syncs every host.
    RepairPools,
}

/// How far an executor has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Moment {
    Unredeemed,
    Running,
    Applying,
}

/// The stacks that a commit changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extent {
    Alone,
    WithDependent,
    /// One stack, through a file that the server does not know as its input.
    Undetected,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Command {
    Plan,
    Apply,
    Destroy,
    Drift,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    Tracked,
    Branch,
    /// The tracked branch with an uncommitted change.
    Upload(Item),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extra {
    Plain,
    Variable,
    Partial(Part),
    ApproveIfNoChanges,
    SkipIfNoChanges,
    BreakGlass,
    /// As `terraform plan -out` starts it.
    Saved,
}

/// What a user does with a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verb {
    Approve,
    /// Approves only a run whose code, variables or options the user chose.
    ApproveOwn,
    /// Approves with the digest of another plan.
    ApproveOtherPlan,
    BreakGlass,
    Reject,
    /// Rejects an approved run whose apply has not begun.
    Withdraw,
    ApprovePull,
    RejectPull,
    Cancel,
    Release,
    /// Repeats the newest apply or destroy run if that was not applied.
    Retry {
        at_same_commit: bool,
    },
    /// Repeats a run that applied changes. `back` counts from the newest.
    Repeat {
        back: usize,
        at_same_commit: bool,
    },
    PromotePlan,
}

/// The verb of a comment command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Word {
    Plan,
    Approve,
    Apply,
    Reject,
    Retry,
    Cancel,
    Unlock,
}

impl Word {
    pub const ALL: [Self; 7] =
        [Self::Plan, Self::Approve, Self::Apply, Self::Reject, Self::Retry, Self::Cancel, Self::Unlock];

    pub fn text(self) -> String {
        format!("{self:?}").to_lowercase()
    }
}

/// The `-p` options of a comment command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Selection {
    All,
    Name,
    /// The workspace and its dependent.
    List,
    Glob,
}

/// A view of a workspace or of its newest run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum View {
    Run,
    Review,
    Changes,
    Logs,
    PlanJson,
    RunVariables,
    Variables,
    Outputs,
    SensitiveOutputs,
    Drift,
    Permissions,
}

/// What came of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// It had nothing to act on, and does not count as an operation.
    Skipped,
    Refused,
    Done,
}

impl Action {
    /// Whether it only lets the workers and executors make progress.
    pub fn is_progress(self) -> bool {
        matches!(self, Self::Launch | Self::Execute | Self::Work | Self::RefreshEvidence)
    }

    /// Whether it ignores the operation's workspace.
    pub fn is_global(self) -> bool {
        use Action::{Add, Delete, Edit, Launch, ToggleMember, Wait, Work};
        matches!(self, Add(_) | Edit(_) | Delete(_) | ToggleMember(_) | Launch | Work | Wait { .. })
            || matches!(self, Self::Sweep | Self::CheckPulls | Self::ApplyBeforeMerge | Self::RefreshEvidence)
            || matches!(
                self,
                Self::Pass { .. } | Self::AwaitWindow | Self::Set(Switch::Freeze | Switch::ScanWarnings, _)
            )
            || matches!(self, Self::Pool(action) if !matches!(action, PoolAction::AssignPool(_)))
    }
}

impl Operation {
    pub fn by_admin(workspace: Workspace, action: Action) -> Self {
        Self { user: User::Admin, workspace, action }
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { user, workspace, action } = self;
        if let Action::Stack(act, sequel) = action {
            write!(f, "{user:?}: {act:?}, {sequel:?}")
        } else if action.is_global() {
            write!(f, "{action:?}")
        } else {
            write!(f, "{user:?} in {workspace}: {action:?}")
        }
    }
}
