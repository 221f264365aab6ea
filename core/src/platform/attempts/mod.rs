//! Executor attempts as features see them: the caller, its lease and stop requests. Launching and authentication are in
//! `orchestration::executors`.

mod model;
mod store;

pub use model::{ExecutorCaller, InstanceCaller, InventoryCaller, RunReader, TaskIdentity};
pub(crate) use store::{is_to_stop, request_stop, still_holds};
