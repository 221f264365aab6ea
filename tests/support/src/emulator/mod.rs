//! Starting an emulator, and calling its API.

pub mod program;
pub mod session;
pub mod template;
