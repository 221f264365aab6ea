//! The urgency of executor tasks. A task keeps its priority through retries and requeues, and never gains any by age.
//! Instead, `sql/claim_urgency.sql` reserves a share of the starts for bulk and background work.
//!
//! Strict priorities would starve that work, and aging would lift a whole backlog at once, which restores arrival order. A
//! running executor is never preempted.

/// A push or pull request that starts more runs than this is bulk work.
pub(crate) const FAN_OUT_RUNS_MAX: usize = 5;
/// After this many tasks have overtaken a unit's oldest bulk or background task, only applies precede that task.
pub(super) const OVERTAKES_MAX: i32 = 3;

/// What an executor is needed for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Work {
    /// Waiting behind a backlog would look like a fault.
    SelfTest,
    /// An apply that a user approved.
    ApprovedApply,
    /// Any other apply. A freeze can collect hundreds, which must not delay an approved fix.
    AutomaticApply,
    /// A plan or an instance operation that a user waits for.
    Interactive,
    /// A large fan-out, or work that no user requested.
    Bulk,
    /// A fleet-wide drift check or an inventory scan.
    Background,
}

impl Work {
    /// Lower is sooner. Priorities are stored, so existing values must not change.
    pub(crate) const fn priority(self) -> i32 {
        match self {
            Self::SelfTest => 0,
            Self::ApprovedApply => 40,
            Self::AutomaticApply => 50,
            Self::Interactive => 100,
            Self::Bulk => 150,
            Self::Background => 300,
        }
    }
}
