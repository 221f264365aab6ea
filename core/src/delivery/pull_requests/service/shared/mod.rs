//! What several stages use. It imports none of them.

pub(crate) mod requests;
pub(super) mod session;
pub(super) mod snapshot;
