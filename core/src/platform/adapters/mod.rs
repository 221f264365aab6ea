//! Implementations of the ports that need no cloud SDK.

mod directory_store;
mod git;
mod local_launcher;
mod local_work;
mod wakers;
pub mod web;

pub use directory_store::{DirectoryStore, Grant, GrantError};
pub(crate) use git::{BareClone, Blob, EntryKind, Snapshot};
pub use git::{Branches, Git, GitError, GitLogin};
pub use local_launcher::LocalLauncher;
pub use wakers::{InProcessWaker, NoWaker};
