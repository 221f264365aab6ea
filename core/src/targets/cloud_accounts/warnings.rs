//! What a change of an account's state storage requires.

use crate::formats::notices::{Notice, STATE_STORAGE_CHANGED};

const STORAGE: &str = "State versions stay where they were written. Keep each bucket or container that has some, and its \
    permissions, and do not let a lifecycle rule expire its objects.";

/// `storage` is the bucket or container that a write sets or clears.
pub fn of_storage<T>(storage: Option<&T>) -> Option<Notice> {
    storage.map(|_| Notice::warning(STATE_STORAGE_CHANGED, STORAGE))
}
