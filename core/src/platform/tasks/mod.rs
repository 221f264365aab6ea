//! The queue. A task is a row; live rows in `tasks`, finished ones in `finished_tasks`.
//!
//! Invariants: a task is enqueued in the transaction of the business row it follows from. Only claimable tasks are
//! due. At most one attempt holds a task: every write after a claim carries the lease token, and zero rows updated
//! means that the lease was lost. `queue_units.running` equals the number of running tasks of the unit and class, and
//! `launch_budget.running` that of all executors' tasks: both change only in the claim, in `sql/leave.sql` and in
//! `sql/finish_short.sql`.
//! Locks are taken in this order: task, queue unit, launch budget. Only the claim begins with the budget, and it waits
//! for nothing after that. An agent locks its pool before it claims.

#[cfg(feature = "store")]
pub mod background;
#[cfg(feature = "store")]
mod background_store;
#[cfg(feature = "store")]
mod enqueue_store;
#[cfg(feature = "store")]
pub mod holds;
#[cfg(feature = "store")]
mod holds_store;
mod kinds;
mod model;
#[cfg(feature = "store")]
pub mod operators;
#[cfg(feature = "store")]
pub mod pools;
#[cfg(feature = "store")]
mod pools_store;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(feature = "store")]
pub mod sweeps;
#[cfg(feature = "store")]
mod sweeps_store;
#[cfg(test)]
mod tests;
pub(crate) mod urgency;
pub(crate) mod waits;
#[cfg(feature = "store")]
mod waits_store;

#[cfg(feature = "store")]
pub(crate) use kinds::Subject;
pub use kinds::TaskKind;
pub(crate) use model::LiveLease;
pub use model::{
    Backoff, ClaimedTask, Enqueued, FailedAttempt, FinishedOutcome, Lease, LeasePhase, NewTask, TaskClass,
    TaskError, TaskStatus, TaskView,
};
pub use rules::{AttemptExecutor, NOT_BEGUN_DELAY, Silent, UNSTARTED_MAX, Verdict, attempts_max};
pub(crate) use rules::{backoff, on_silence};
#[cfg(feature = "store")]
pub use store::TaskFilter;
#[cfg(feature = "store")]
pub(crate) use store::claimed_from_row;
